/** What the comparison with Redis does not reach: long lists, costs and feature levels. */
import { describe, expect, it } from "@effect/vitest"
import * as Levels from "../../../../src/contract/Levels.ts"
import { NOT_UNDERSTOOD } from "../../../../src/contract/replies/ErrorTexts.ts"
import { many, readInSteps, workOf } from "../Reading.ts"
import { last, Replica } from "../Replica.ts"

const elements = many(12_000, (at) => at % 3 === 0 ? "x" : `e${at}`)

const filled = (): Replica => {
  const replica = new Replica()
  replica.run(`RPUSH l ${elements.join(" ")}`)
  return replica
}

describe("a long list", () => {
  it.each([
    ["0", () => false],
    ["3000", (at: number) => at >= 9_000],
    ["-3000", (at: number) => at < 3_000]
  ])("loses the right elements to LREM with the count %s", (count, stays) => {
    const replica = filled()
    const left = elements.filter((element, at) => element !== "x" || stays(at))
    expect(replica.run(`LREM l ${count} x`)).toBe(elements.length - left.length)
    expect(replica.run("LRANGE l 0 -1")).toEqual(left)
    expect(replica.events).toEqual(["new l", "rpush l", "lrem l"])
  })

  it("is searched from both ends", () => {
    const replica = filled()
    expect(replica.run("LPOS l x RANK 3000 COUNT 2")).toEqual([8_997, 9_000])
    expect(replica.run("LPOS l e1 RANK -1")).toBe(1)
    expect(replica.run("LPOS l e1 RANK -1 MAXLEN 11998")).toBe(null)
    expect(replica.run("LINSERT l AFTER e11998 y")).toBe(12_001)
    expect(replica.run("LRANGE l -3 -1")).toEqual(["e11998", "y", "e11999"])
  })

  it("is popped whole, the last element first", () => {
    const replica = filled()
    expect(replica.run("RPOP l 20000")).toEqual(elements.toReversed())
    expect(replica.events.slice(-2)).toEqual(["rpop l", "del l"])
  })

  it.each(["LRANGE l 0 -1", "LPOS l x COUNT 0", "LPOS l e11999"])(
    "is read by %s in steps, as it was at the start",
    (line) => {
      const replica = filled()
      const { reply } = readInSteps(replica, line)
      const disturbed = readInSteps(replica, line, () => replica.run("LPOP l 100"))
      expect(disturbed.pauses).toBeGreaterThan(1)
      expect(disturbed.reply).toBe(reply)
    }
  )

  it.each(["LRANGE l 0 0", "LTRIM l 1 1", "LPOP l 2", "LINDEX l 5", "LPOS l x MAXLEN 9"])(
    "makes %s cost little",
    (line) => expect(workOf(filled(), line)).toBeLessThan(200)
  )
})

describe("a list", () => {
  it("keeps its TTL when its only element is moved to itself", () =>
    expect(last(1, "RPUSH l a", "EXPIRE l 9", "RPOPLPUSH l l", "TTL l").reply).toBe(9))

  it("does not exist below its feature level", () =>
    expect(new Replica().run("RPUSH l a", Levels.DATA_TYPES - 1)).toBe(NOT_UNDERSTOOD))
})
