import { assert, describe, it } from "@effect/vitest"
import * as fc from "fast-check"
import * as Latin1 from "../../../src/base/bytes/Latin1.ts"
import * as Command from "../../../src/contract/Command.ts"
import type * as Key from "../../../src/contract/Key.ts"
import * as EncodedReply from "../../../src/contract/replies/EncodedReply.ts"
import * as CommandTable from "../../../src/kv/CommandTable.ts"
import * as FeatureLevel from "../../../src/raft/FeatureLevel.ts"
import type { Draw, Machine, Request } from "../../../src/sim/Application.ts"
import { application } from "../../../src/sim/cache/CacheApplication.ts"
import { modelled } from "../../../src/sim/cache/DescribedRequests.ts"
import * as EntryModel from "../../../src/sim/cache/EntryModel.ts"
import * as Chooser from "../../../src/sim/engine/Chooser.ts"
import { EPOCH_MILLIS } from "../../../src/sim/engine/SimClock.ts"
import { command } from "../../kv/arbitraries.ts"
import { runs } from "../../Long.ts"
import { itHolds } from "../../Properties.ts"

const drawFrom = (seed: number): Draw => {
  const strategy = Chooser.random(seed)
  return (arity) => strategy.choose("event", arity)
}

const requests = (seed: number, count: number): ReadonlyArray<Request> => {
  const draw = drawFrom(seed)
  return Array.from({ length: count }, (_, id) => application.request(id, draw))
}

/** The commands that a leader proposes itself, mostly its clock. */
const leaders = (millis: number, draw: Draw): Request => {
  const command: Command.Command = draw(8) < 7
    ? { _tag: "Time", millis }
    : { _tag: "Memory", limitBytes: draw(3) * 3_000, evicted: [] }
  return { kind: "write", bytes: Command.encode(command) }
}

/** Another replica that was restored from a snapshot of this one. */
const copyOf = (machine: Machine, index: number): Machine => {
  const copy = application.machine()
  const { add, done } = copy.restore(index)
  for (const part of machine.snapshot(index, FeatureLevel.NEWEST)) add(part)
  done()
  return copy
}

const text = (bytes: Uint8Array): string => Latin1.decode(bytes, 0, bytes.length)

const bytesOf = (...words: ReadonlyArray<string | Uint8Array>): Uint8Array =>
  Command.encodeCall(Command.words(...words))

const write = (...words: ReadonlyArray<string | Uint8Array>): Request => ({
  kind: "write",
  bytes: bytesOf(...words)
})

const query = (...words: ReadonlyArray<string>): Request => ({
  kind: "read",
  bytes: bytesOf(...words)
})

const looks = [
  query("get", "a"),
  query("mget", "a", "b", "a"),
  query("exists", "a", "a", "b"),
  query("revision", "b"),
  query("hget", "a", "f"),
  query("hlen", "a"),
  query("dbsize"),
  query("nonsense")
]

const value = Latin1.encode("v17")

describe("the model of the cache", () => {
  itHolds("returns the same replies and notifications as the store", [
    fc.array(
      fc.oneof(
        { weight: 9, arbitrary: command().map(Command.encode) },
        { weight: 1, arbitrary: fc.uint8Array({ maxLength: 20 }) }
      ),
      { maxLength: 60 }
    ),
    fc.constantFrom(FeatureLevel.FIRST, FeatureLevel.NEWEST)
  ], ([commands, level]) => {
    const [machine, model] = [application.machine(), application.model()]
    commands.forEach((bytes, index) => {
      const expected = model.apply(bytes, index + 1, level)
      assert.deepStrictEqual(machine.apply(bytes, index + 1, level), expected)
      assert.strictEqual(model.events?.(), machine.events?.())
      for (const { bytes } of looks) {
        assert.deepStrictEqual(model.read(bytes), machine.read(bytes))
      }
    })
  }, { fastCheck: { numRuns: 300 } })

  itHolds(
    "returns the same as the store for client requests, with expirations, little memory and " +
      "after a snapshot",
    [fc.integer(), fc.constantFrom(FeatureLevel.FIRST, FeatureLevel.NEWEST)],
    ([seed, featureLevel]) => {
      const model = application.model()
      let machine = application.machine()
      const draw = drawFrom(seed)
      for (let index = 1; index <= 400; index++) {
        if (index % 100 === 0) machine = copyOf(machine, index)
        const { bytes, kind } = index % 5 === 0
          ? leaders(EPOCH_MILLIS + index * 20, draw)
          : application.request(index, draw)
        const [actual, expected] = [machine, model].map((one) =>
          kind === "read" ? one.read(bytes) : one.apply(bytes, index, featureLevel)
        )
        assert.deepStrictEqual(actual, expected, application.describe({ kind, bytes }))
        if (kind === "write") assert.strictEqual(model.events?.(), machine.events?.())
      }
    },
    {
      fastCheck: {
        numRuns: Number(process.env["RAFTCACHE_MODEL_RUNS"] ?? runs(30)),
        // Transactions with commands that the feature level is too low for: they cost nothing.
        examples: [[-467543206, FeatureLevel.FIRST]]
      }
    }
  )

  it.each(["-25", "-1234", "-"])("agrees on the number that BITFIELD makes of %s", (number) => {
    const [machine, model] = [application.machine(), application.model()]
    // Turns "-" into ".".
    const commands = [`set c ${number}`, "bitfield c set u8 0 46", "incrbyfloat c 1.25", "get c"]
    for (const [at, command] of commands.entries()) {
      const bytes = Command.encodeCall(Command.words(...command.split(" ")))
      const [actual, expected] = [machine, model].map((one) =>
        one.apply(bytes, at + 1, FeatureLevel.NEWEST)
      )
      assert.deepStrictEqual(actual, expected, command)
    }
  })

  it("agrees on what a string costs that is edited, used by another command and edited again", () => {
    const [machine, model] = [application.machine(), application.model()]
    const long = "a".repeat(EntryModel.limits.copied.one - 1)
    const others = requests(5, runs(5_000)).map(({ bytes }) => Command.decode(bytes)!)
    others.forEach((other, at) => {
      if (other._tag !== "Call") return
      const { keys: [first], name } = CommandTable.find(other.words)!
      const key = first === 0 ? "k1" : text(other.words[first]!)
      // The model answers these only for a key that is absent, and outside of a transaction.
      if (key === "absent" || name === "randomkey") return
      const edit = Command.words("setrange", key, "0", "b")
      const entries = [
        Command.encodeCall(Command.words("set", key, long)),
        Command.encode({ _tag: "Transaction", watched: [], calls: [edit, other.words, edit] })
      ]
      entries.forEach((bytes, part) => {
        const [actual, expected] = [machine, model].map((one) =>
          one.apply(bytes, 2 * at + part + 1, FeatureLevel.NEWEST)
        )
        assert.deepStrictEqual(actual, expected, application.describe({ kind: "write", bytes }))
      })
    })
  })

  itHolds("has equal digests exactly for equal contents", [
    fc.array(command(), { maxLength: 20 }),
    fc.array(command(), { maxLength: 20 })
  ], ([some, others]) => {
    const digests = (commands: ReadonlyArray<Command.Command>): ReadonlyArray<string> =>
      [application.machine(), application.model()].map((machine) => {
        commands.forEach((one, index) =>
          machine.apply(Command.encode(one), index + 1, FeatureLevel.NEWEST)
        )
        return machine.digest()
      })
    const [a, b] = [digests(some), digests(others)]
    assert.strictEqual(a[0] === b[0], a[1] === b[1])
  })

  it("has a digest that depends on keys, values and revisions, but not on their order", () => {
    const digest = (...sets: ReadonlyArray<readonly [name: string, revision: number]>): string => {
      const model = application.model()
      for (const [name, revision] of sets) model.apply(bytesOf("set", name, value), revision)
      return model.digest()
    }
    assert.strictEqual(digest(["x", 1], ["y", 2]), digest(["y", 2], ["x", 1]))
    assert.notStrictEqual(digest(["x", 1]), digest(["x", 2]))
  })
})

/** The words of a request. For a transaction, "exec" and the number of watched keys. */
const wordsOf = ({ bytes }: Request): ReadonlyArray<string> => {
  const command = Command.decode(bytes)!
  if (command._tag === "Transaction") return ["exec", String(command.watched.length)]
  return command._tag === "Call" ? command.words.map(text) : [command._tag]
}

describe("the store", () => {
  const types: Readonly<Record<EncodedReply.Decoded["_tag"], string>> = {
    Nil: "nil",
    Ok: "OK",
    Integer: "integer",
    Bulk: "string",
    Text: "status",
    List: "array",
    Error: "error"
  }

  it("replies to each command what its description says", () => {
    const machine = application.machine()
    requests(3, runs(20_000)).forEach(({ bytes, kind }, index) => {
      const call = Command.decode(bytes)!
      if (call._tag !== "Call") return
      const encoded = kind === "read" ? machine.read(bytes) : machine.apply(bytes, index + 1, 9)
      const type = encoded[0] === EncodedReply.MAP ? "map" : types[EncodedReply.read(encoded)._tag]
      const { name, reply } = CommandTable.find(call.words)!
      assert.include(["error", ...reply.split(" | ")], type, name)
    })
  })
})

describe("the requests of simulated clients", () => {
  itHolds("are valid commands, and nine of ten writes are unique", [fc.integer()], ([seed]) => {
    const writes = new Set<string>()
    let count = 0
    for (const request of requests(seed, 1_000)) {
      const decoded = Command.decode(request.bytes)
      assert.isDefined(decoded)
      assert.deepStrictEqual(Command.encode(decoded!), request.bytes)
      if (request.kind === "read") continue
      writes.add(text(request.bytes))
      count++
    }
    assert.isAbove(writes.size / count, 0.9)
  }, { fastCheck: { numRuns: runs(30) } })

  itHolds("are the same for the same random choices", [fc.integer()], ([seed]) => {
    assert.deepStrictEqual(requests(seed, 50), requests(seed, 50))
  }, { fastCheck: { numRuns: 10 } })

  it("are simple SETs of the first key if every choice is 0", () => {
    const plain = [0, 1, 2].map((id) => application.describe(application.request(id, () => 0)))
    assert.deepStrictEqual(plain, [`set k1 "v0"`, `set k1 "v1"`, `set k1 "v2"`])
  })

  it("include all data commands, and about 40% reads", () => {
    const all = requests(1, 20_000)
    const counts = new Map<string, number>()
    const count = (what: string) => counts.set(what, (counts.get(what) ?? 0) + 1)
    for (const request of all) {
      const [name, ...words] = wordsOf(request)
      count(name === "object" || name === "memory" ? `${name}|${words[0]}` : name!)
      if (name === "exec") count(`exec ${words[0]}`)
      if (name !== "set") continue
      for (const option of words.slice(2)) if (/^[a-z]+$/.test(option)) count(`set ${option}`)
      if (words[1]!.length > 2_000) count("large")
      if (words[1]!.endsWith("\0")) count("zeros")
    }
    const options = "nx xx get px ex pxat exat keepttl ifeq ifne".split(" ").map((each) =>
      `set ${each}`
    )
    for (const what of [...options, "exec 0", "exec 1", "large", "zeros", "ratelimit"]) {
      assert.isAbove(counts.get(what) ?? 0, 2, what)
    }
    const known = modelled.map(({ name }) => name)
    assert.deepStrictEqual(
      known.filter((name) => counts.get(name) === undefined),
      ["object|idletime", "object|freq"],
      "what only the node itself knows"
    )
    assert.isBelow(counts.get("flushall")!, 200)
    const readCount = all.filter(({ kind }) => kind === "read").length
    assert.closeTo(readCount / all.length, 0.37, 0.02)
  })

  it("affect each other: conditions hold or fail, counters are overwritten", () => {
    const machine = application.machine()
    const seen = new Set<string>()
    requests(2, 5_000).forEach((request, index) => {
      if (request.kind === "read") return
      const answer = EncodedReply.read(machine.apply(request.bytes, index + 1))
      seen.add(`${wordsOf(request)[0]} ${answer._tag}`)
    })
    for (
      const met of [
        "set Ok",
        "set Nil",
        "set Bulk",
        "incrby Integer",
        "incrby Error",
        "cas Ok",
        "cas Integer",
        "del Integer",
        "hset Integer",
        "hset Error",
        "exec List",
        "exec Nil",
        "pexpire Integer"
      ]
    ) assert.include([...seen], met)
  })
})

describe("the description of a request", () => {
  const large = new Uint8Array(600).fill(0x61)

  it.each<readonly [string, Request]>([
    [`set k1 "v17" px 50`, write("set", "k1", value, "px", "50")],
    [
      `mset k1 "v17" k1 "aaaaaaaaaaaaaaaaaaaaaaaa..." of 600 bytes`,
      write("mset", "k1", value, "k1", large)
    ],
    ["flushall", write("flushall")],
    ["time 12 ms", { kind: "write", bytes: Command.encode({ _tag: "Time", millis: 12 }) }],
    ["if k1 is 3 exec get k1; incrby k2 4", {
      kind: "write",
      bytes: Command.encode({
        _tag: "Transaction",
        watched: [{ key: "k1" as Key.Key, revision: 3 }],
        calls: [Command.words("get", "k1"), Command.words("incrby", "k2", "4")]
      })
    }],
    ["a command of 2 bytes in an unknown format", {
      kind: "write",
      bytes: Uint8Array.of(99, 1)
    }],
    ["mget k1 k2", query("mget", "k1", "k2")]
  ])("is %s", (expected, request) => {
    assert.strictEqual(application.describe(request), expected)
  })

  it.each<readonly [string, Uint8Array]>([
    ["(nil)", EncodedReply.nil],
    ["OK", EncodedReply.ok],
    ["12", EncodedReply.integer(12)],
    [`"v17"`, EncodedReply.bulk(value)],
    [`"·a"`, EncodedReply.bulk(Uint8Array.of(0, 0x61))],
    ["(error) ERR no", EncodedReply.error("ERR no")],
    [`["v17", (nil)]`, EncodedReply.array([EncodedReply.bulk(value), EncodedReply.nil])]
  ])("or of its reply is %s", (expected, answer) => {
    assert.strictEqual(application.describeAnswer(answer), expected)
  })
})
