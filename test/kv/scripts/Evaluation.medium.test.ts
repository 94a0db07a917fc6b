/** What Redis cannot confirm about scripts: their limits, and that replicas agree. */
import { describe, expect, it } from "@effect/vitest"
import { sha1 } from "../../../src/base/bytes/Sha1.ts"
import { STEP_BYTES } from "../../../src/base/Steps.ts"
import * as Command from "../../../src/contract/Command.ts"
import * as Key from "../../../src/contract/Key.ts"
import * as Levels from "../../../src/contract/Levels.ts"
import { NOT_UNDERSTOOD, OUT_OF_MEMORY } from "../../../src/contract/replies/ErrorTexts.ts"
import { COMPILED_BYTES, defaultTermsAt } from "../../../src/kv/commands/ScriptBudget.ts"
import * as Footprint from "../../../src/kv/Footprint.ts"
import * as Limits from "../../../src/kv/Limits.ts"
import { FIRST_STEP_BYTES, NO_SCRIPT } from "../../../src/kv/scripts/Evaluation.ts"
import { DEPTH_LIMIT } from "../../../src/kv/scripts/ValueToReply.ts"
import * as ScriptTable from "../../../src/kv/store/ScriptTable.ts"
import { digest } from "../../../src/kv/store/StoreDigest.ts"
import { ScriptReplica } from "./ScriptReplica.ts"

const WORK_BYTES = 1024 * 1024
const STOPPED = /^ERR the script was stopped .* the limit of 1048576 bytes of work/

const limitedAt = (featureLevel: number): ScriptReplica => {
  const replica = new ScriptReplica()
  replica.featureLevel = featureLevel
  replica.settings = { workBytes: WORK_BYTES, rights: new Uint8Array() }
  return replica
}

describe("an endless script that reaches its limit of work", () => {
  const ENDLESS = "redis.call('set', 'a', 1)\nwhile true do pcall(type, 1) end"

  it("has changed nothing", () => {
    const replica = limitedAt(Levels.TRIALS)
    expect(replica.eval(ENDLESS)).toMatch(/has changed nothing: .* raise --script-work-limit$/)
    expect(replica.send("EXISTS", "a")).toBe(0)
  })

  it("keeps its writes at an earlier feature level", () => {
    const replica = limitedAt(Levels.TRIALS - 1)
    expect(replica.eval(ENDLESS)).toMatch(/stopped at the limit .* on @user_script:2\.$/)
    expect(replica.send("GET", "a")).toBe("1")
  })
})

describe.each([Levels.TRIALS - 1, Levels.TRIALS])("the limit of work at level %i", (level) => {
  const limited = () => limitedAt(level)

  it("lets a script of a hundred calls end without a pause", () => {
    const replica = limited()
    const script = "for at = 1, 100 do redis.call('incr', 'a') end"
    replica.send("SCRIPT", "LOAD", script)
    replica.eval(script)
    expect(replica.store.lastWorkBytes).toBeGreaterThan(STEP_BYTES)
    expect(replica.pauses).toBe(0)
  })

  it("stops an endless script, which pauses meanwhile", () => {
    const replica = limited()
    expect(replica.eval("while true do pcall(type, 1) end")).toMatch(STOPPED)
    expect(replica.pauses).toBeGreaterThanOrEqual((WORK_BYTES - FIRST_STEP_BYTES) / STEP_BYTES)
    expect(replica.store.lastWorkBytes).toBe(WORK_BYTES)
    replica.send("GET", "a")
    expect(replica.store.lastWorkBytes).toBe(0)
  })

  it("is shared by the scripts of a transaction, and spares its other commands", () => {
    const replica = limited()
    const third = ["EVAL", "for i = 1, 100000 do end return 1", "0"]
    expect(replica.exec(third, third, third, ["EVAL", "return 1", "0"], ["INCR", "a"]))
      .toEqual([1, 1, expect.stringMatching(STOPPED), expect.stringMatching(STOPPED), 1])
    expect(replica.send(...third)).toBe(1)
  })

  it("makes a transaction of short scripts pause", () => {
    const replica = new ScriptReplica()
    replica.exec(...Array.from({ length: 100 }, () => ["EVAL", "for i = 1, 5000 do end", "0"]))
    expect(replica.pauses).toBeGreaterThanOrEqual(100 * 5000 * 4 / STEP_BYTES - 1)
  })

  it("holds for one entry only", () => {
    const replica = limited()
    const script = "for i = 1, 300000 do end return 1"
    expect(replica.eval(script)).toMatch(STOPPED)
    replica.settings = undefined
    expect(replica.eval(script)).toBe(1)
  })

  it.each([
    ["a reply that repeats a table", "local t = {} for i = 1, 50 do t = {t, t} end return t"],
    ["a reply that repeats a string", "local s = ARGV[1] return {s, s, s, s, s, s}"],
    ["the replies of calls", "for i = 1, 6 do redis.call('get', 'long') end"],
    ["the arguments of calls", "for i = 1, 6 do redis.call('set', i, ARGV[1]) end"],
    ["the cost of calls", "for i = 1, 30 do redis.call('bitcount', 'long') end"]
  ])("counts %s", (_, script) => {
    const replica = limited()
    const long = "x".repeat(50_000)
    replica.send("SET", "long", long)
    expect(replica.eval(script, long)).toMatch(STOPPED)
  })

  it.each([
    ["'keys'", "'set', name, 1"],
    ["'scan', 0, 'match'", "'set', name, 1"],
    ["'hscan', 'k', 0, 'match'", "'hset', 'k', name, 1"],
    ["'sscan', 'k', 0, 'match'", "'sadd', 'k', name"],
    ["'zscan', 'k', 0, 'match'", "'zadd', 'k', 1, name"]
  ])("counts the comparisons of a pattern in %s", (read, write) => {
    const replica = limited()
    replica.eval(`for i = 1, 5 do local name = ('a'):rep(1000) .. i redis.call(${write}) end`)
    const script = `for i = 1, 10 do redis.call(${read}, ARGV[1]) end return 1`
    expect(replica.eval(script, "*b")).toBe(1)
    expect(replica.eval(script, `*${"a".repeat(100)}b`)).toMatch(STOPPED)
  })

  it.each(["'hvals', 'k'", "'hscan', 'k', 0, 'match', 'x'", "'hrandfield', 'k', 0"])(
    "counts the long names of a hash in %s, once each and while they exist",
    (read) => {
      const replica = limited()
      const name = "a".repeat(WORK_BYTES / 8)
      const script = `for i = 1, ARGV[1] do redis.call(${read}) end return 1`
      replica.send("HSET", "k", name, "1", name, "2", "short", "3")
      for (const each of [replica, replica.reloaded()]) {
        expect(each.eval(script, "7")).toBe(1)
        expect(each.eval(script, "8")).toMatch(STOPPED)
      }
      replica.send("HDEL", "k", name)
      expect(replica.eval(script, "8")).toBe(1)
    }
  )

  it("is reached alike whether or not a replica has compiled the script", () => {
    const warm = limited()
    const script = "while true do redis.call('incr', 'a') end"
    warm.send("SCRIPT", "LOAD", script)
    const cold = warm.reloaded()
    for (const replica of [warm, cold]) replica.send("EVALSHA", sha1(script), "0")
    expect(digest(cold.store)).toBe(digest(warm.store))
  })

  it("counts compiling for each call, once a transaction's scripts exceed the cache", () => {
    const replica = limited()
    replica.settings = defaultTermsAt(Levels.TRIALS - 1)
    const fitting = COMPILED_BYTES / ScriptTable.TEXT_LIMIT_BYTES
    const calls = Array.from({ length: fitting + 1 }, (_, at) => {
      const text = `return ${at}`.padEnd(ScriptTable.TEXT_LIMIT_BYTES - ScriptTable.OVERHEAD_BYTES)
      return ["EVALSHA", replica.send("SCRIPT", "LOAD", text) as string, "0"]
    })
    const lastOfRounds = (scripts: number) => {
      const requests = Array.from({ length: 20 }, () => calls.slice(0, scripts)).flat()
      return (replica.exec(...requests) as Array<unknown>).at(-1)
    }
    expect(lastOfRounds(fitting + 1)).toMatch(/^ERR the script was stopped .* the limit/)
    expect(lastOfRounds(fitting)).toBe(fitting - 1)
  })

  it("is in an entry only from the feature level of scripts on", () => {
    const replica = limited()
    replica.featureLevel = Levels.DATA_TYPES - 1
    expect(replica.send("SET", "a", "1")).toBe(NOT_UNDERSTOOD)
  })
})

describe("the reply of a script", () => {
  it("has a limited depth", () => {
    const nested = "local t = {} for i = 2, ARGV[1] + 0 do t = {t} end return t"
    const replica = new ScriptReplica()
    expect(replica.eval(nested, `${DEPTH_LIMIT}`)).toBeInstanceOf(Array)
    expect(replica.eval(nested, `${DEPTH_LIMIT + 1}`)).toMatch(/^ERR .* levels of tables/)
  })

  it("is an error for a table without a message, which crashes Redis 7.0", () => {
    expect(new ScriptReplica().eval("error({})")).toMatch(/^ERR unknown error script: /)
  })

  it("keeps a string that is edited in place afterwards, as the script does", () => {
    const replica = new ScriptReplica()
    const script = `redis.call('setrange', 'a', 100000, 'x')
      local before = redis.call('get', 'a')
      redis.call('setrange', 'a', 100000, 'y')
      return before`
    const [, kept] = replica.exec(
      ["DEL", "a"],
      ["EVAL", script, "0"],
      ["SETRANGE", "a", "100000", "z"]
    ) as [number, string]
    expect(kept.slice(-2)).toBe("\0x")
  })
})

describe("a call of a script", () => {
  it("sees the time of the log", () => {
    const replica = new ScriptReplica()
    replica.apply({ _tag: "Time", millis: 12_345 })
    expect(replica.eval("return redis.call('time')")).toEqual(["12", "345000"])
  })

  it("publishes and notifies", () => {
    const replica = new ScriptReplica()
    const events: Array<unknown> = []
    replica.store.listeners.add({
      published: ({ payload }) => events.push(payload.length),
      notified: (_, event) => events.push(event)
    })
    expect(replica.eval("redis.call('set', 'a', 1) return redis.call('publish', 'c', 'abc')")).toBe(
      0
    )
    expect(events).toEqual(["new", "set", 3])
  })

  it("draws anew each time", () => {
    const replica = new ScriptReplica()
    replica.send("HSET", "h", ...Array.from({ length: 200 }, (_, at) => `${at}`))
    const draws = "local t = {} for i = 1, 9 do t[i] = redis.call('hrandfield', 'h') end return t"
    expect(new Set(replica.eval(draws) as Array<string>).size).toBeGreaterThan(4)
  })

  it("is refused if a key or a value is too long", () => {
    const replica = new ScriptReplica()
    const set = (key: string, value: string) =>
      replica.eval("return redis.pcall('set', ARGV[1], ARGV[2] .. 'x')", key, value)
    expect(set("k".repeat(Key.LIMIT_BYTES + 1), "")).toMatch(/^ERR the key is longer/)
    expect(set("k", "v".repeat(Command.VALUE_LIMIT_BYTES))).toMatch(/^ERR an argument is longer/)
    expect(replica.store.keys.size).toBe(0)
  })

  it("sees the same order of fields on replicas that an older version has left unlike", () => {
    const one = new ScriptReplica()
    one.featureLevel = Levels.LASTING_ORDER - 1
    const fields = Array.from({ length: 513 }, (_, at) => `f${at}`)
    one.send("HSET", "h", ...fields.flatMap((field) => [field, "v"]))
    one.send("HDEL", "h", ...fields.slice(3))
    const replicas = [one, one.reloaded()]
    for (const replica of replicas) {
      replica.featureLevel = Levels.LASTING_ORDER - 1
      replica.send("HSET", "h", "a", "1", "b", "2", "c", "3")
      replica.featureLevel = Levels.DATA_TYPES
    }
    const orders = (...words: ReadonlyArray<string>) =>
      new Set(replicas.map((replica) => String(replica.send(...words)))).size
    expect(orders("HKEYS", "h")).toBe(2)
    for (const call of ["'hkeys', 'h'", "'hvals', 'h'", "'hgetall', 'h'", "'hrandfield', 'h', 4"]) {
      expect(orders("EVAL", `return redis.call(${call})`, "0")).toBe(1)
    }
  })

  it("may change any key, as far as reads can know", () => {
    expect(Footprint.of(Command.encodeCall(Command.words("EVAL", "", "1", "a")))).toBeUndefined()
  })
})

describe("a full store", () => {
  const SET = "return redis.pcall('set', 'b', 1)"

  it.each([
    [SET, OUT_OF_MEMORY],
    [`redis.call('del', 'absent') ${SET}`, "OK"],
    ["return redis.call('get', 'a')", "1"],
    ["#!lua\nreturn 1", OUT_OF_MEMORY],
    ["#!lua flags=no-writes\nreturn 1", 1],
    [`#!lua flags=allow-oom\n${SET}`, "OK"]
  ])("answers %j with %j", (script, reply) => {
    const replica = new ScriptReplica()
    replica.send("SET", "a", "1")
    replica.apply({ _tag: "Memory", limitBytes: 1, evicted: [] })
    expect(replica.eval(script)).toBe(reply)
  })
})

describe("the table of scripts", () => {
  const numbered = (number: number) => `return ${number}`
  const knows = (replica: ScriptReplica, ...scripts: ReadonlyArray<string>) =>
    replica.send("SCRIPT", "EXISTS", ...scripts.map(sha1))

  it("forgets the least recently used script of EVAL, also after a snapshot", () => {
    const first = new ScriptReplica()
    first.send("SCRIPT", "LOAD", "return 'loaded'")
    for (let at = 0; at < Limits.standard.recentScripts; at++) first.eval(numbered(at))
    expect(first.send("EVALSHA_RO", sha1(numbered(0)), "0")).toBe(0)
    for (const replica of [first.reloaded(), first]) {
      replica.eval("return 'new'")
      expect(knows(replica, "return 'loaded'", ...[0, 1, 2].map(numbered))).toEqual([1, 1, 0, 1])
    }
  })

  it("is a part of the digest, survives FLUSHALL, and is emptied by SCRIPT FLUSH", () => {
    const replica = new ScriptReplica()
    const empty = digest(replica.store)
    replica.eval("return 1")
    replica.send("FLUSHALL")
    expect(digest(replica.store)).not.toBe(empty)
    replica.send("SCRIPT", "FLUSH")
    expect(digest(replica.store)).toBe(empty)
    expect(replica.send("EVALSHA", sha1("return 1"), "0")).toBe(NO_SCRIPT)
  })

  it("refuses a text that is too long", () => {
    expect(new ScriptReplica().eval(" ".repeat(ScriptTable.TEXT_LIMIT_BYTES + 1)))
      .toMatch(/^ERR the script is longer than/)
  })

  it("refuses SCRIPT LOAD when it is full of loaded scripts, and still runs EVAL", () => {
    const replica = new ScriptReplica()
    replica.eval("return 0")
    const text = " ".repeat(ScriptTable.TEXT_LIMIT_BYTES - ScriptTable.OVERHEAD_BYTES)
    const count = ScriptTable.LIMIT_BYTES / ScriptTable.TEXT_LIMIT_BYTES
    for (let at = 0; at < count; at++) expect(replica.store.scripts.load(`${at}`, text)).toBe(true)
    expect(replica.send("SCRIPT", "LOAD", "return 1")).toMatch(/^ERR the loaded scripts leave no/)
    expect(replica.eval("return 1")).toBe(1)
    expect(knows(replica, "return 0", "return 1")).toEqual([0, 0])
  })
})
