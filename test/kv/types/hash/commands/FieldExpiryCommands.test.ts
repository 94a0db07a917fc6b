/**
 * The TTLs of the fields of a hash, as documented for Redis 7.4. The installed Redis 7.0 does not
 * have these commands, so they are compared with their documentation, case by case.
 */
import { assert, describe, it } from "@effect/vitest"
import * as fc from "fast-check"
import type { Key } from "../../../../../src/contract/Key.ts"
import * as Machine from "../../../../../src/kv/Machine.ts"
import * as Layout from "../../../../../src/kv/memory/Layout.ts"
import * as Expiry from "../../../../../src/kv/store/Expiry.ts"
import type { Hash } from "../../../../../src/kv/types/hash/Hash.ts"
import { runs } from "../../../../Long.ts"
import { itHolds } from "../../../../Properties.ts"
import type { Shown, Step } from "../../Replica.ts"
import { last, Replica } from "../../Replica.ts"

/** A time in seconds and in milliseconds. */
const NOW = 1_000_000
const FILLED = [NOW, "hset h f 1 g 2"]

const NOT_AN_INTEGER = "ERR value is not an integer or out of range"
const NO_FIELDS = "ERR Mandatory argument FIELDS is missing or not at the right position"
const MISCOUNTED = "ERR The `numfields` parameter must match the number of arguments"

describe("HEXPIRE and its variants", () => {
  it.each<readonly [string, ReadonlyArray<Step>, Shown]>([
    [
      "1 for a field that gets a TTL, and -2 for an absent one",
      ["hexpire h 5 fields 2 f x"],
      [1, -2]
    ],
    ["-2 for each field of an absent key", ["hexpire k 5 fields 2 f g"], [-2, -2]],
    ["2 for a field that they delete, as its time is past", ["hexpireat h 1000 fields 1 f"], [2]],
    ["2 for the duration 0", ["hpexpire h 0 fields 1 f"], [2]],
    ["-2 for a field that was just deleted", ["hexpire h 0 fields 2 f f"], [2, -2]],
    [
      "0 for NX if there is a TTL",
      ["hexpire h 5 fields 1 f", "hexpire h 9 nx fields 2 f g"],
      [0, 1]
    ],
    [
      "0 for XX if there is none",
      ["hexpire h 5 fields 1 f", "hexpire h 9 xx fields 2 f g"],
      [1, 0]
    ],
    [
      "0 for GT if the TTL is as long",
      ["hexpire h 5 fields 1 f", "hexpire h 5 gt fields 1 f"],
      [0]
    ],
    [
      "1 for GT if the TTL is shorter",
      ["hexpire h 5 fields 1 f", "hexpire h 6 GT FIELDS 1 f"],
      [1]
    ],
    ["0 for GT if there is no TTL", ["hexpire h 5 gt fields 1 f"], [0]],
    [
      "0 for LT if the TTL is as short",
      ["hexpire h 5 fields 1 f", "hexpire h 5 lt fields 1 f"],
      [0]
    ],
    ["1 for LT if there is no TTL", ["hexpire h 5 lt fields 1 f"], [1]],
    ["0 for a past time whose condition is not met", ["hpexpire h 0 xx fields 1 f"], [0]],
    [
      "an error for another type",
      ["set s 1", "hexpire s x fields 1 f"],
      "WRONGTYPE Operation " +
      "against a key holding the wrong kind of value"
    ],
    ["an error for a time that is no integer", ["hexpire h 1.5 fields 1 f"], NOT_AN_INTEGER],
    ["an error for a negative time", [
      "hpexpireat h -1 fields 1 f"
    ], "ERR invalid expire time, must be >= 0"],
    ["an error for a time after 2^46 ms", [
      `hpexpireat h ${2 ** 46} fields 1 f`
    ], "ERR invalid expire time in 'hpexpireat' command"],
    ["1 for the last possible time", [`hpexpireat h ${2 ** 46 - 1} fields 1 f`], [1]],
    ["an error for a duration up to a later time", [
      `hpexpire h ${2 ** 46 - NOW} fields 1 f`
    ], "ERR invalid expire time in 'hpexpire' command"],
    ["an error for seconds that do not fit 64 bits", [
      "hexpire h 9223372036854775807 fields 1 f"
    ], "ERR invalid expire time in 'hexpire' command"],
    ["an error without FIELDS", ["hexpire h 5 nx gt fields 1 f"], NO_FIELDS],
    [
      "an error for no fields",
      ["hexpire h 5 fields 0 f"],
      "ERR Parameter `numFields` should be greater than 0"
    ],
    ["an error for a wrong number of fields", ["hexpire h 5 fields 1 f g"], MISCOUNTED],
    ["an error for a condition without fields", ["hexpire h 5 nx fields 1"], MISCOUNTED],
    [
      "an error for too few arguments",
      ["hexpire h 5 fields 1"],
      "ERR wrong number of arguments for 'hexpire' command"
    ]
  ])("reply %s", (_, steps, expected) => {
    assert.deepStrictEqual(last(...FILLED, ...steps).reply, expected)
  })

  it.each<readonly [string, ReadonlyArray<Step>, ReadonlyArray<string>]>([
    ["hexpire once for several fields", ["hexpire h 5 fields 2 f g"], ["hexpire h"]],
    ["hdel for a past time", ["hexpire h 0 fields 1 f"], ["hdel h"]],
    ["del, too, if no field is left", ["hexpire h 0 fields 2 f g"], ["hdel h", "del h"]],
    ["nothing if no field changes", ["hexpire h 5 xx fields 2 f x"], []],
    ["hpersist", ["hexpire h 5 fields 2 f g", "hpersist h fields 2 f g"], ["hpersist h"]],
    ["hexpired when fields expire", ["hpexpire h 5 fields 1 f", NOW + 5], ["hexpired h"]],
    [
      "hexpired and del when the last field expires",
      ["hpexpire h 5 fields 2 f g", NOW + 5],
      ["hexpired h", "del h"]
    ]
  ])("report %s", (_, steps, expected) => {
    assert.deepStrictEqual(last(...FILLED, ...steps).events, expected)
  })
})

describe("HTTL and its variants", () => {
  it.each<readonly [string, Step, Shown]>([
    ["the time left in seconds, rounded up", "httl h fields 3 f g x", [2, -1, -2]],
    ["the time left in milliseconds", "hpttl h fields 1 f", [1_500]],
    ["the expiration in seconds, rounded up", "hexpiretime h fields 1 f", [1_002]],
    ["the expiration in milliseconds", "hpexpiretime h fields 2 f g", [NOW + 1_500, -1]],
    ["-2 for each field of an absent key", "httl k fields 2 f g", [-2, -2]],
    ["an error without FIELDS", "httl h 1 f g", NO_FIELDS],
    [
      "an error for no fields",
      "httl h fields x f",
      "ERR Number of fields must be a positive integer"
    ],
    ["an error for a wrong number of fields", "httl h fields 2 f", MISCOUNTED]
  ])("reply %s", (_, step, expected) => {
    assert.deepStrictEqual(last(...FILLED, "hpexpire h 1500 fields 1 f", step).reply, expected)
  })
})

describe("HPERSIST", () => {
  it.each<readonly [string, Step, Shown]>([
    ["1 if it removes a TTL, -1 if there is none", "hpersist h fields 3 f g x", [1, -1, -2]],
    ["-2 for each field of an absent key", "hpersist k fields 1 f", [-2]],
    ["an error for a wrong number of fields", "hpersist h fields 2 f", MISCOUNTED]
  ])("replies %s", (_, step, expected) => {
    assert.deepStrictEqual(last(...FILLED, "hexpire h 5 fields 1 f", step).reply, expected)
  })
})

describe("the TTL of a field", () => {
  const ttlAfter = (...steps: ReadonlyArray<Step>): Shown =>
    last(...FILLED, "hpexpire h 50 fields 1 f", ...steps, "hpttl h fields 1 f").reply

  it.each<readonly [Step, number]>([
    ["hset h f 3", -1],
    ["hmset h f 3", -1],
    ["hset h g 3", 50],
    ["hsetnx h f 3", 50],
    ["hincrby h f 3", 50],
    ["hincrbyfloat h f 1.5", 50],
    ["hdel h f", -2],
    ["pexpire h 9", 50],
    ["persist h", 50],
    [NOW + 49, 1],
    [NOW + 50, -2]
  ])("after %s is as in Redis", (step, expected) => {
    assert.deepStrictEqual(ttlAfter(step), [expected])
  })

  it.each(["copy h k", "rename h k"])("moves with the hash by %s", (step) => {
    const steps = [...FILLED, "hpexpire h 50 fields 1 f", step]
    assert.deepStrictEqual(last(...steps, "hpttl k fields 2 f g").reply, [50, -1])
    assert.deepStrictEqual(last(...steps, NOW + 50, "hgetall k").reply, ["g", "2"])
  })

  it("is reported as the encoding listpackex, and takes memory", () => {
    assert.strictEqual(last(...FILLED, "object encoding h").reply, "listpack")
    const expiring = [...FILLED, "hexpire h 5 fields 1 f"]
    assert.strictEqual(last(...expiring, "object encoding h").reply, "listpackex")
    assert.isAbove(
      Number(last(...expiring, "memory usage h").reply),
      Number(last(...FILLED, "memory usage h").reply)
    )
  })

  it("changes the revision of the key when the field expires", () => {
    const replica = new Replica()
    for (const step of [...FILLED, "hpexpire h 5 fields 1 f", NOW + 4]) replica.run(step)
    assert.strictEqual(replica.store.revision("h" as Key), 3)
    replica.run(NOW + 5)
    assert.strictEqual(replica.store.revision("h" as Key), 5)
    assert.strictEqual(Machine.dueMillis(replica.store), Infinity)
  })

  it("needs feature level 4", () => {
    assert.match(String(new Replica().run("hexpire h 5 fields 1 f", 3)), /not understood/)
  })
})

describe("expired fields", () => {
  const names = (prefix: string, count: number): ReadonlyArray<string> =>
    Array.from({ length: count }, (_, at) => `${prefix}${at}`)

  const expireAll = (key: string, millis: number, fields: ReadonlyArray<string>): Step =>
    `hpexpireat ${key} ${millis} fields ${fields.length} ${fields.join(" ")}`

  const fill = (key: string, fields: ReadonlyArray<string>): Step =>
    `hset ${key} stays 1 ${fields.map((field) => `${field} 1`).join(" ")}`

  it("are removed a limited number at a time, the earliest first", () => {
    const replica = new Replica()
    const fields = names("f", Expiry.REMOVALS_LIMIT + 5)
    for (const key of ["a", "b"]) replica.run(fill(key, fields))
    replica.run(expireAll("a", 20, fields))
    replica.run(expireAll("b", 10, fields.slice(0, 10)))
    const sizeOf = (key: string) => (replica.store.keys.get(key as Key)!.value as Hash).size
    replica.run(30)
    assert.strictEqual(sizeOf("b"), 1 + fields.length - 10)
    assert.isAbove(sizeOf("a"), 1)
    assert.deepStrictEqual([replica.run("hlen a"), Machine.dueMillis(replica.store)], [1, 20])
    replica.run(31)
    assert.deepStrictEqual([sizeOf("a"), Machine.dueMillis(replica.store)], [1, Infinity])
  })

  it("are removed from fewer hashes at a time if these have many fields", () => {
    const replica = new Replica()
    const keys = names("h", 200)
    for (const key of keys) {
      replica.run(fill(key, names("f", 200)))
      replica.run(expireAll(key, 20, ["f7"]))
    }
    const { store } = replica
    const left = () => keys.filter((key) => store.keys.get(key as Key)!.hasItemTtls).length
    replica.run(20)
    assert.isAbove(left(), 100)
    for (let millis = 21; left() > 0; millis++) replica.run(millis)
    assert.strictEqual(Machine.dueMillis(store), Infinity)
  })

  it("are removed together with their hash if all have expired", () => {
    const fields = names("f", 3 * Expiry.REMOVALS_LIMIT)
    const steps = [`hset a ${fields.join(" 1 ")} 1`, expireAll("a", 20, fields), 20]
    assert.deepStrictEqual(last(...steps).events, ["hexpired a", "del a"])
    assert.strictEqual(last(...steps, "dbsize").reply, 0)
  })

  /** More expired fields than the next steps of the log's time remove. They expire first. */
  const rest = names("r", 2 * Expiry.REMOVALS_LIMIT + 1)
  const many = names("f", 600)
  const filled: ReadonlyArray<Step> = [
    10,
    fill("large", many),
    expireAll("large", 30, many.slice(0, 300)),
    expireAll("large", 1_000, many.slice(300, 400)),
    "hset small f0 1 f1 2 f2 3",
    expireAll("small", 30, ["f0", "f1"])
  ]

  const key = fc.constantFrom("small", "large", "other")
  const field = fc.constantFrom("f0", "f1", "f2", "f299", "f300", "f599", "stays", "absent")
  const line = (...parts: ReadonlyArray<string | fc.Arbitrary<string>>): fc.Arbitrary<Step> =>
    fc.tuple(...parts.map((part) => typeof part === "string" ? fc.constant(part) : part))
      .map((words) => words.join(" "))
  const step: fc.Arbitrary<Step> = fc.oneof(
    { weight: 3, arbitrary: fc.constantFrom(29, 30, 31, 40) },
    { weight: 3, arbitrary: line("hset", key, field, "7", field, "8") },
    { weight: 3, arbitrary: line("hpexpire", key, fc.constantFrom("0", "5"), "fields 1", field) },
    line(fc.constantFrom("hsetnx", "hincrby"), key, field, "7"),
    line("hdel", key, field, field),
    line(fc.constantFrom("hpttl", "hpersist"), key, "fields 2", field, field),
    line(fc.constantFrom("copy", "rename"), key, key),
    line(fc.constantFrom("hget", "hexists", "hstrlen", "hmget"), key, field),
    line(fc.constantFrom("hgetall", "hkeys", "hvals", "hlen", "exists", "type", "del"), key),
    line("hscan", key, "0 count 1000"),
    line("hrandfield", key, "1000")
  )
  const looks = ["small", "large", "other"].flatMap((name) => [
    `hgetall ${name}`,
    `hlen ${name}`,
    `hscan ${name} 0 count 1000`,
    `hrandfield ${name} 1000 withvalues`,
    `exists ${name}`
  ])

  itHolds("are invisible to every command, whether they were removed or not", [
    fc.array(step, { maxLength: 12 })
  ], ([steps]) => {
    const [prompt, late] = [new Replica(), new Replica(Layout.small)]
    for (const each of [5, fill("rest", rest), expireAll("rest", 20, rest)]) late.run(each)
    for (const each of [...filled, ...steps, ...looks, "keys [^r]*"]) {
      assert.deepStrictEqual(late.run(each), prompt.run(each), String(each).slice(0, 80))
    }
    late.store.ownKeys.check()
  }, { fastCheck: { numRuns: runs(25) } })
})
