/**
 * HGETDEL, HGETEX, HSETEX and HSCAN NOVALUES. The installed Redis 7.0 does not have them, so they
 * are compared with the documentation of Redis 8, case by case.
 */
import { describe, expect, it } from "@effect/vitest"
import * as Levels from "../../../../../src/contract/Levels.ts"
import * as Limits from "../../../../../src/kv/Limits.ts"
import type { Shown } from "../../Replica.ts"
import { last, Replica } from "../../Replica.ts"

/** `f` has no TTL, and `g` has 50 seconds. */
const FILLED = [1_000_000, "hset h f 1 g 2", "hexpire h 50 fields 1 g", "set s v"]

describe("HGETDEL, HGETEX and HSETEX", () => {
  it.each<readonly [request: string, reply: Shown, events: string, ttls: ReadonlyArray<number>]>([
    ["hgetdel h fields 3 f x f", ["1", null, null], "hdel", [-2, 50]],
    ["hgetdel h fields 2 g f", ["2", "1"], "hdel del", [-2, -2]],
    ["hgetdel k fields 1 f", [null], "", [-1, 50]],
    ["hgetex h fields 2 g x", ["2", null], "", [-1, 50]],
    ["hgetex h ex 7 fields 2 f x", ["1", null], "hexpire", [7, 50]],
    ["hgetex h px 7000 fields 1 g", ["2"], "hexpire", [-1, 7]],
    ["hgetex h exat 1007 fields 1 f", ["1"], "hexpire", [7, 50]],
    ["hgetex h pxat 1000000 fields 1 f", ["1"], "hdel", [-2, 50]],
    ["hgetex h ex 0 fields 2 f g", ["1", "2"], "hdel del", [-2, -2]],
    ["hgetex h persist fields 2 f g", ["1", "2"], "hpersist", [-1, -1]],
    ["hgetex h persist fields 1 f", ["1"], "", [-1, 50]],
    ["hsetex h fields 1 g 3", 1, "hset", [-1, -1]],
    ["hsetex h keepttl fields 2 f 3 g 3", 1, "hset", [-1, 50]],
    ["hsetex h ex 7 fxx fields 2 f 3 g 3", 1, "hset hexpire", [7, 7]],
    ["hsetex h fxx ex 7 fields 2 f 3 x 3", 0, "", [-1, 50]],
    ["hsetex h fnx fields 2 x 3 g 3", 0, "", [-1, 50]],
    ["hsetex h pxat 1 fields 1 f 3", 1, "hset hdel", [-2, 50]],
    ["hsetex k fnx px 5 fields 1 f 3", 1, "new hset hexpire", [-1, 50]],
    ["hsetex k fxx fields 1 f 3", 0, "", [-1, 50]],
    ["hsetex k ex 0 fields 1 f 3", 1, "new hset hdel del", [-1, 50]]
  ])("%s replies %j, with the events '%s', and leaves the TTLs %j", (request, ...expected) => {
    const { events, reply } = last(...FILLED, request)
    const ttls = last(...FILLED, request, "httl h fields 2 f g").reply
    expect([reply, events.map((each) => each.split(" ")[0]).join(" "), ttls]).toEqual(expected)
  })

  it.each([
    ["hgetdel s fields 1 f", "WRONGTYPE"],
    ["hgetdel h fields 2 f", "must match the number of arguments"],
    ["hgetex h fields 0 f", "must be a positive integer"],
    ["hgetex h pxat 1 1", "argument FIELDS is missing"],
    ["hgetex h ex 1 fields", "argument FIELDS is missing"],
    ["hgetex h ex x fields 1 f", "not an integer"],
    ["hgetex h px -1 fields 1 f", "must be >= 0"],
    [`hgetex h pxat ${2 ** 46} fields 1 f`, "invalid expire time in 'hgetex'"],
    ["hsetex s fields 1 f 1", "WRONGTYPE"],
    ["hsetex h fields 2 f 1", "wrong number of arguments"],
    ["hsetex h fnx ex 1 fields", "wrong number of arguments"],
    ["hsetex h fields 0 f 1", "invalid number of fields"],
    ["hsetex h persist fields 1 f 1", "unknown argument: persist"],
    ["hsetex h fxx fnx fields 1 f 1", "Only one of FXX or FNX"],
    ["hsetex h ex 1 keepttl fields 1 f 1", "Only one of EX, PX"],
    ["hsetex h ex fields 1 f 1", "not an integer"]
  ])("%s is refused: %s", (request, error) => {
    expect(last(...FILLED, request)).toEqual({ reply: expect.stringContaining(error), events: [] })
  })

  it("set, return and delete thousands of fields, with one event each", () => {
    const names = Array.from({ length: 5_000 }, (_, at) => `f${at}`)
    const set = `hsetex h fnx ex 9 fields 5000 ${names.map((name) => `${name} ${name}`).join(" ")}`
    expect(last(set).events).toEqual(["new h", "hset h", "hexpire h"])
    expect(last(set, `hgetdel h fields 5000 ${names.join(" ")}`))
      .toEqual({ reply: names, events: ["hdel h", "del h"] })
  })

  it("change nothing if the reply would be longer than what a write may copy", () => {
    const replica = new Replica(undefined, { ...Limits.standard, copied: { one: 9, others: 9 } })
    replica.run("hset h f 12345")
    expect(replica.run("hgetex h ex 1 fields 2 f f")).toContain("more than 9 bytes")
    expect(replica.run("httl h fields 1 f")).toEqual([-1])
  })
})

describe("HSCAN NOVALUES", () => {
  it("returns only the names", () => {
    expect(last(...FILLED, "hscan h 0 novalues match f").reply).toEqual(["0", ["f"]])
  })

  it("is a syntax error in a log that older members apply, as it is for them", () => {
    const replica = new Replica()
    replica.run("hset h f 1")
    expect(replica.run("hscan h 0 novalues", Levels.DATA_TYPES - 1)).toBe("ERR syntax error")
  })
})
