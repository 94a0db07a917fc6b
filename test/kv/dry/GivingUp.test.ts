/** Which requests end in a dry run, and which must enter the log. */
import { assert, describe, it } from "@effect/vitest"
import { onTestFinished, vi } from "vitest"
import { sha1 } from "../../../src/base/bytes/Sha1.ts"
import * as Command from "../../../src/contract/Command.ts"
import type { Key } from "../../../src/contract/Key.ts"
import { claimOf } from "../../../src/contract/LeaseNames.ts"
import * as EncodedReply from "../../../src/contract/replies/EncodedReply.ts"
import { LISTED } from "../../../src/kv/commands/DryCommands.ts"
import * as CommandTable from "../../../src/kv/CommandTable.ts"
import * as DryRun from "../../../src/kv/DryRun.ts"
import * as Limits from "../../../src/kv/Limits.ts"
import * as Layout from "../../../src/kv/memory/Layout.ts"
import { LIMIT_BYTES, sizeOf } from "../../../src/kv/store/ScriptTable.ts"
import { Store } from "../../../src/kv/store/Store.ts"
import { digest } from "../../../src/kv/store/StoreDigest.ts"
import { HashOrderedMap } from "../../../src/kv/values/HashOrderedMap.ts"
import { Tree } from "../../../src/kv/values/Tree.ts"
import { NEWEST } from "../../../src/raft/FeatureLevel.ts"
import { ScriptReplica } from "../scripts/ScriptReplica.ts"
import { many } from "../types/Reading.ts"
import type { Shown } from "../types/Replica.ts"
import { shown } from "../types/Replica.ts"

const GIVEN_UP = Symbol("given up")

const CALLING = "return redis.pcall(unpack(ARGV))"

class Replica extends ScriptReplica {
  conditions: DryRun.Conditions = {
    featureLevel: NEWEST,
    nowMillis: 1_000,
    hasLeadersTime: () => true,
    draw: 0
  }

  constructor(...lines: ReadonlyArray<string>) {
    super(new Store(Limits.standard, Layout.small))
    this.apply({ _tag: "Time", millis: 1_000 })
    this.send("script", "load", CALLING)
    for (const line of lines) this.send(...line.split(" "))
  }

  dryCommand(command: Command.Command): Shown | typeof GIVEN_UP {
    const result = DryRun.run(this.store, Command.encode(command), this.conditions)
    result?.count()
    return result === undefined ? GIVEN_UP : shown(EncodedReply.read(result.answer))
  }

  dry(...words: ReadonlyArray<string>): Shown | typeof GIVEN_UP {
    return this.dryCommand({
      _tag: "Call",
      words: Command.words(...words),
      settings: this.settings
    })
  }

  /** Runs a script dry that the replica knows. */
  dryScript(script: string, ...args: ReadonlyArray<string>): Shown | typeof GIVEN_UP {
    this.send("script", "load", script)
    return this.dry("eval", script, "0", ...args)
  }

  /** The outcomes of the request by itself, and in a script. */
  both(line: string): ReadonlyArray<Shown | typeof GIVEN_UP> {
    return [this.dry(...line.split(" ")), this.dry("eval", CALLING, "0", ...line.split(" "))]
  }
}

const NEITHER = [GIVEN_UP, GIVEN_UP] as const

describe("a random choice", () => {
  const choices = [
    "math.random(1)",
    "pcall(math.random, 1) and 1",
    "#redis.call('srandmember', 's')",
    "#redis.call('hrandfield', 'h')",
    "#redis.call('zrandmember', 'z')",
    "#redis.call('randomkey')"
  ]
  const start = () => new Replica("sadd s a", "hset h f v", "zadd z 1 a")
  const readOnly = (body: string) => `#!lua flags=no-writes\n${body}`

  it("ends the dry run of a script that may write", () => {
    for (const choice of choices) {
      assert.strictEqual(start().dryScript(`return ${choice}`), GIVEN_UP, choice)
    }
  })

  it("is made in the dry run of a script that cannot write", () => {
    for (const choice of choices) {
      assert.strictEqual(start().dryScript(readOnly(`return ${choice}`)), 1, choice)
    }
  })

  it("is made in the log once a run has been given up after one", () => {
    const replica = start()
    const script = readOnly("if math.random() > 0.5 then return redis.call('time') end return 0")
    const outcomes = many(40, (at) => String(at)).map((at) => {
      replica.conditions = { ...replica.conditions, draw: Number(at) }
      return replica.dryScript(script)
    })
    assert.include(outcomes, 0)
    assert.notInclude(outcomes.slice(outcomes.indexOf(GIVEN_UP)), 0)
    assert.strictEqual(replica.dryScript(readOnly("return math.random(1)")), 1)
  })
})

describe("a dry run", () => {
  it("copies no collection, and leaves none for the next write to copy", () => {
    const items = (form: string) => many(600, (at) => form.replaceAll("#", `${at}`)).join(" ")
    const replica = new Replica(
      `hset h ${items("f# v")}`,
      `sadd s ${items("m#")}`,
      `zadd z ${items("# m#")}`,
      "xgroup create x g 0 mkstream"
    )
    const copies = [vi.spyOn(HashOrderedMap.prototype, "copy"), vi.spyOn(Tree.prototype, "copy")]
    onTestFinished(() => copies.forEach((spy) => spy.mockRestore()))
    const lines = [
      "hdel h none",
      "hgetdel h fields 1 none",
      "hgetex h ex 9 fields 1 none",
      "hpersist h fields 1 f1",
      "sadd s m1",
      "zrem z none",
      "xack x g 1-1"
    ]
    for (const line of lines) assert.notInclude(replica.both(line), GIVEN_UP, line)
    assert.deepStrictEqual(replica.both("hdel h none f1"), NEITHER)
    assert.deepStrictEqual(copies.map(({ mock }) => mock.calls.length), [0, 0])
  })

  it("is given up for each command that is neither listed nor a read", () => {
    const replica = new Replica()
    const others = CommandTable.all.filter(({ kind, name }) => kind !== "Read" && !LISTED.has(name))
    for (const { arity, flags, name } of others) {
      const words = name.split("|")
      while (words.length < Math.abs(arity)) words.push("1")
      const [alone, inScript] = replica.both(words.join(" "))
      assert.strictEqual(alone, GIVEN_UP, name)
      if (!flags.includes("noscript")) assert.strictEqual(inScript, GIVEN_UP, name)
    }
  })

  it("is given up for a command that an old time could keep from writing, and for PUBLISH", () => {
    const replica = new Replica("set k v px 9000", "xgroup create s g 0 mkstream")
    const lines = [
      "expire k 5 gt",
      "ratelimit r window 5 1000 0",
      "xclaim s g c 9 1",
      "publish c m"
    ]
    for (const line of lines) assert.deepStrictEqual(replica.both(line), NEITHER, line)
    assert.strictEqual(replica.dryScript(CALLING, "time"), GIVEN_UP)
  })

  it("is given up for an entry that is no single request", () => {
    const replica = new Replica("set k v")
    const before = digest(replica.store)
    const commands: ReadonlyArray<Command.Command> = [
      { _tag: "Time", millis: 2_000 },
      { _tag: "Memory", limitBytes: 1, evicted: [] },
      { _tag: "Transaction", watched: [], calls: [Command.words("del", "k")] }
    ]
    for (const command of commands) assert.strictEqual(replica.dryCommand(command), GIVEN_UP)
    assert.strictEqual(digest(replica.store), before)
  })

  it("ends for a transaction only if its condition fails", () => {
    const replica = new Replica("set k v")
    const key = "k" as Command.Watched["key"]
    const outcomes = [0, replica.store.revision(key)].map((revision) =>
      replica.dryCommand({ _tag: "Transaction", watched: [{ key, revision }], calls: [] })
    )
    assert.deepStrictEqual(outcomes.map((each) => each === GIVEN_UP), [false, true])
  })

  it("ends for HGETEX without an option", () => {
    const replica = new Replica("hset h f v")
    assert.deepStrictEqual(replica.both("hgetex h fields 2 f g"), [["v", null], ["v", null]])
    assert.deepStrictEqual(replica.both("hgetex h ex 9 fields 1 f"), NEITHER)
  })

  it("is given up for a write that only has events, although this node has no listener", () => {
    assert.deepStrictEqual(new Replica().both("set k v nx pxat 1"), NEITHER)
  })

  it("is given up for DEL of a missing key, which must end its claim", () => {
    const replica = new Replica()
    assert.deepStrictEqual(replica.both("del k"), [0, 0])
    const terms = { process: 1, number: 1, node: "n1", ttlMillis: 100, permits: 1 }
    replica.apply({ _tag: "TakeLease", name: claimOf("k" as Key), mode: "IfFree", ...terms })
    assert.deepStrictEqual(replica.both("del k"), NEITHER)
    assert.isFalse(replica.store.leases.isEmpty)
  })

  it("is given up if the store is full", () => {
    const replica = new Replica("set k v")
    replica.apply({ _tag: "Memory", limitBytes: 1, evicted: [] })
    assert.deepStrictEqual(replica.both("lpop l"), NEITHER)
  })

  it("is given up if the store exceeds a new maxmemory that is not in the log yet", () => {
    const replica = new Replica("set k v")
    replica.store.memory = { ...replica.store.memory, limitBytes: 1 }
    assert.deepStrictEqual(replica.both("lpop l"), NEITHER)
  })

  it("is given up if the store has not reached the feature level of the next entry", () => {
    const replica = new Replica()
    replica.featureLevel = NEWEST - 1
    replica.send("set", "k", "v")
    assert.deepStrictEqual(replica.both("lpop l"), NEITHER)
  })

  it("is given up while an entry is partly applied", () => {
    const replica = new Replica()
    replica.store.isChanging = true
    assert.deepStrictEqual(replica.both("lpop l"), NEITHER)
  })

  it("is given up for a command that shows a time, unless the node has the leader's", () => {
    const replica = new Replica("hset h f v", "xgroup create s g 0 mkstream")
    const lines = ["ttl h", "pttl h", "httl h fields 1 f", "hpttl h fields 1 f"]
    lines.push("xpending s g", "xautoclaim s g c 0 0", "xinfo consumers s g")
    for (const line of lines) assert.notInclude(replica.both(line), GIVEN_UP, line)
    replica.conditions = { ...replica.conditions, hasLeadersTime: () => false }
    for (const line of lines) assert.deepStrictEqual(replica.both(line), NEITHER, line)
    assert.deepStrictEqual(replica.both("lpop l"), [null, null])
  })

  it("is given up if it meets an overdue key, but not beside one", () => {
    const replica = new Replica("set k v px 5", "rpush l k")
    replica.conditions = { ...replica.conditions, nowMillis: 1_005 }
    for (const line of ["set k v xx", "del k", "sort l by nosort get *"]) {
      assert.deepStrictEqual(replica.both(line), NEITHER, line)
    }
    assert.strictEqual(replica.dryScript(CALLING, "dbsize"), GIVEN_UP)
    assert.deepStrictEqual(replica.both("lpop none"), [null, null])
  })

  it("counts nothing of a read on a frozen view if it is given up later", () => {
    const replica = new Replica("pfadd k a")
    const reading = "redis.call('pfcount', 'k', 'k', 'k', 'k', 'none')"
    const { lookups } = replica.store
    assert.strictEqual(replica.dryScript(`${reading} redis.call('del', 'k')`), GIVEN_UP)
    assert.deepStrictEqual([lookups.hits, lookups.misses], [0, 0])
    assert.strictEqual(replica.dryScript(`return ${reading}`), 1)
    assert.deepStrictEqual([lookups.hits, lookups.misses], [4, 1])
  })
})

describe("a dry run is short:", () => {
  it("an endless script is given up after a few hundred calls", () => {
    const replica = new Replica()
    let calls = 0
    replica.conditions = { ...replica.conditions, hasLeadersTime: () => ++calls < 10_000 }
    assert.strictEqual(replica.dryScript("while true do redis.call('ttl', 'k') end"), GIVEN_UP)
    assert.isBelow(calls, 500)
    assert.strictEqual(replica.dryScript("for _ = 1, 1e6 do end"), GIVEN_UP)
    assert.strictEqual(replica.dryScript("for _ = 1, 1e3 do end"), null)
  })

  it("a script that is given up within a long read leaves no view open", () => {
    const replica = new Replica(`mset ${many(600, (at) => `k${at} v`).join(" ")}`)
    const script = "for _ = 1, ARGV[1] do end while true do redis.call('keys', 'none') end"
    for (let turns = 0; turns < 20_000; turns += 1_999) {
      assert.strictEqual(replica.dryScript(script, String(turns)), GIVEN_UP)
      assert.strictEqual(replica.store.ownKeys.openViews, 0)
    }
  })

  it("a costly command is given up before it runs", () => {
    const replica = new Replica(`rpush l ${many(20_000, String).join(" ")}`, "rpush short a")
    assert.deepStrictEqual(replica.both("lrem l 0 none"), NEITHER)
    assert.deepStrictEqual(replica.both("lrem short 0 none"), [0, 0])
    // This one would end at the first item, but its cost is that of the whole list.
    assert.strictEqual(replica.dryScript(CALLING, "lpos", "l", "0"), GIVEN_UP)
  })

  it("a long request is given up", () => {
    const replica = new Replica("set k v")
    assert.strictEqual(replica.dry("setnx", "k", "x".repeat(300_000)), GIVEN_UP)
    assert.strictEqual(replica.dry("del", ...many(1_000, String)), GIVEN_UP)
  })

  it("a script is given up before it allocates 1 MiB", () => {
    const replica = new Replica()
    const script = "return #string.rep('x', ARGV[1])"
    assert.strictEqual(replica.dryScript(script, "1000"), 1_000)
    assert.strictEqual(replica.dryScript(script, String(2 ** 20)), GIVEN_UP)
  })

  it("a script that reaches the limit of work is given up, and gets no error", () => {
    const replica = new Replica()
    const script = "return #string.rep('x', 500000)"
    replica.settings = { workBytes: 2 ** 20, rights: new Uint8Array() }
    assert.strictEqual(replica.dryScript(script), GIVEN_UP)
    assert.include(replica.eval(script) as string, "the script was stopped")
  })
})

describe("the table of scripts", () => {
  it("gets an unknown script through the log, which also replies NOSCRIPT", () => {
    const replica = new Replica()
    const requests = [["eval", "return 7", "0"], ["evalsha", sha1("return 7"), "0"]]
    for (const request of requests) assert.strictEqual(replica.dry(...request), GIVEN_UP)
    assert.isFalse(replica.store.scripts.has(sha1("return 7")))
    replica.eval("return 7")
    for (const request of requests) assert.strictEqual(replica.dry(...request), 7)
  })

  const IN_USE = "return 7"

  /**
   * After each new script, the one in use is run, through the log if its dry run is given up.
   * Returns the fewest further scripts that would make the table forget it, at any of these times.
   */
  const leastRoom = (lengthBytes: number, room: number) => {
    const replica = new Replica()
    const { scripts } = replica.store
    let [least, entries] = [Infinity, 0]
    replica.eval(IN_USE)
    const filler = "-".repeat(lengthBytes)
    for (let count = 0; count < 3 * room; count++) {
      scripts.remember(`new ${count}`, filler)
      if (replica.dry("evalsha", sha1(IN_USE), "0") === GIVEN_UP) {
        assert.strictEqual(replica.send("evalsha", sha1(IN_USE), "0"), 7)
        entries++
      }
      const rows = scripts.rows()
      const newer = rows.length - 1 - rows.findIndex(([, text]) => text === IN_USE)
      least = Math.min(least, room - newer)
    }
    return { least, entries }
  }

  it("keeps a script in use for at least half as many new scripts as an entry does", () => {
    const room = Limits.standard.recentScripts
    const { entries, least } = leastRoom(10, room)
    assert.isAtLeast(least, room / 2)
    assert.isAtMost(entries, 6)
  })

  it("keeps a script in use for at least half as many new bytes as an entry does", () => {
    const lengthBytes = 200_000
    const room = Math.ceil(LIMIT_BYTES / sizeOf("-".repeat(lengthBytes)))
    const { entries, least } = leastRoom(lengthBytes, room)
    assert.isAtLeast(least, room / 2)
    assert.isAtMost(entries, 6)
  })
})
