/** What the comparison with Redis does not reach: large sets, orders, chance and costs. */
import { describe, expect, it } from "@effect/vitest"
import { INTSET_LIMIT } from "../../../../src/kv/types/set/Sets.ts"
import { placeOf } from "../../../../src/kv/values/HashOrderedMap.ts"
import { many, readInSteps, workOf } from "../Reading.ts"
import type { Shown } from "../Replica.ts"
import { last, Replica } from "../Replica.ts"

const multiples = (factor: number) => many(6_000 / factor, (at) => `m${factor * at}`)
const [one, two, three] = [multiples(1), multiples(2), multiples(3)]

const filled = (): Replica => {
  const replica = new Replica()
  for (const [key, members] of Object.entries({ one, two, three })) {
    replica.run(`SADD ${key} ${members.join(" ")}`)
  }
  return replica
}

const sorted = (members: Shown): string => (members as Array<string>).toSorted().join()

describe("large sets", () => {
  it.each([
    ["INTER", "one two three", (at: number) => at % 6 === 0],
    ["UNION", "three absent two", (at: number) => at % 2 === 0 || at % 3 === 0],
    ["DIFF", "one two three", (at: number) => at % 2 !== 0 && at % 3 !== 0],
    ["DIFF", "three two", (at: number) => at % 2 !== 0 && at % 3 === 0]
  ])("are combined by S%s %s, which changes none of them", (name, keys, isIn) => {
    const replica = filled()
    const expected = one.filter((_, at) => isIn(at))
    expect(sorted(replica.run(`S${name} ${keys}`))).toBe(sorted(expected))
    expect(replica.run(`S${name}STORE result ${keys}`)).toBe(expected.length)
    expect(sorted(replica.run("SMEMBERS result"))).toBe(sorted(expected))
    for (const [key, members] of Object.entries({ one, two, three })) {
      expect(sorted(replica.run(`SMEMBERS ${key}`))).toBe(sorted(members))
    }
  })

  it.each([
    "SMEMBERS two",
    "SUNION two three",
    "SINTERCARD 2 three two",
    "SRANDMEMBER two -1000",
    `SMISMEMBER two ${three.join(" ")}`
  ].map((line) => [line.slice(0, 24), line]))(
    "are read by %s in steps, as they were at the start",
    (_, line) => {
      const replica = filled()
      const { reply } = readInSteps(replica, line)
      const disturbed = readInSteps(replica, line, () => replica.run("SPOP two 50"))
      expect(disturbed.pauses).toBeGreaterThan(1)
      expect(disturbed.reply).toBe(reply)
    }
  )

  it("give each member to SPOP once, and distinct ones to SRANDMEMBER", () => {
    const replica = filled()
    for (const count of [50, 5_999]) {
      expect(new Set(replica.run(`SRANDMEMBER one ${count}`) as Array<string>).size).toBe(count)
    }
    const popped = ["SPOP one 4500", "SPOP one", "SPOP one 9999"].map((line) => replica.run(line))
    expect(sorted(popped.flat())).toBe(sorted(one))
    expect(replica.events.slice(-4)).toEqual(["spop one", "spop one", "spop one", "del one"])
  })

  it("show a scan every member that stays, once", () => {
    const replica = filled()
    const found: Array<string> = []
    let cursor = "0"
    do {
      const [next, page] = replica.run(`SSCAN two ${cursor} MATCH m* COUNT 99`) as [string, []]
      replica.run(`SADD two ${many(30, (at) => `new${cursor}-${at}`).join(" ")}`)
      found.push(...page)
      cursor = next
    } while (cursor !== "0")
    expect(sorted(found)).toBe(sorted(two))
  })

  it("cost little to intersect with a small set, or to subtract from it", () => {
    const replica = filled()
    replica.run("SADD small m1")
    expect(workOf(replica, "SINTERSTORE result one small")).toBeLessThan(1_000)
    expect(workOf(replica, "SDIFFSTORE result small one")).toBeLessThan(1_000)
  })
})

describe("a set", () => {
  it("keeps members with the same hash apart, and returns them in one page of a scan", () => {
    const twins = ["costarring", "liquid"]
    expect(placeOf(twins[0]!)).toBe(placeOf(twins[1]!))
    expect(last(`SADD s ${twins.join(" ")}`, "SSCAN s 0 COUNT 1").reply).toEqual(["0", twins])
  })

  it("of few integers is returned in their order", () => {
    const integers = ["-9223372036854775808", ...many(INTSET_LIMIT - 1, (at) => `${at - 20}`)]
    const add = `SADD s ${integers.toReversed().join(" ")}`
    expect(last(add, "SMEMBERS s").reply).toEqual(integers)
    expect(last(add, "OBJECT ENCODING s").reply).toBe("intset")
    expect(last(add, "SADD s 9999", "OBJECT ENCODING s").reply).toBe("hashtable")
  })

  it("refuses to be drawn from endlessly", () =>
    expect(last("SADD s a", "SRANDMEMBER s -9223372036854775807").reply)
      .toBe("ERR value is out of range"))
})
