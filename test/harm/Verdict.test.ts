import { describe, expect, it } from "vitest"
// @ts-expect-error: the scripts have no declarations.
import { judge } from "./Verdict.mjs"

const times = (count: number, value: number) => Array<number>(count).fill(value)
const ZEROS = times(10, 0)

describe("the verdict on a figure", () => {
  it.each([
    ["more in every run", "failed calls", times(10, 10), times(10, 35), "worse"],
    ["less in every run", "failed calls", times(10, 35), times(10, 10), "better"],
    ["one more in every run", "lost messages", ZEROS, times(10, 1), "worse"],
    ["more in most runs", "repeated effects", ZEROS, [0, ...times(9, 1)], "worse"],
    ["more, by very different amounts", "lost messages", ZEROS, [50, ...times(9, 1)], "worse"],
    ["one lost write in one run", "lost writes", ZEROS, [1, ...times(9, 0)], "worse"],
    ["one wrong value in one run", "wrong values", ZEROS, [1, ...times(9, 0)], "worse"],
    ["a tenth more", "loads", times(10, 100), times(10, 110), undefined],
    ["twice a few milliseconds", "slowest call s", times(10, 0.002), times(10, 0.004), undefined],
    [
      "the bad one of two outcomes a little more often",
      "slowest call s",
      [...times(7, 0), ...times(3, 5)],
      [...times(3, 0), ...times(7, 5)],
      undefined
    ]
  ])("%s", (_, figure, before, after, word) => {
    expect(judge({ row: "no fault | BullMQ", figure, before, after }, [])?.word).toBe(word)
  })

  it.each([
    ["no fault | BullMQ", "loads", 20, { word: "accepted", reason: "why" }],
    ["no fault | BullMQ", "loads", 21, { word: "worse" }],
    ["no fault | BullMQ", "failed calls", 20, { word: "worse" }],
    ["no fault | connect: lock", "loads", 20, { word: "worse" }]
  ])(
    "accepts a price only for its rows, figure and size: %s, %s, %i",
    (row, figure, mean, verdict) => {
      const prices = [{ rows: /BullMQ/, figure: "loads", upTo: 20, reason: "why" }]
      expect(judge({ row, figure, before: ZEROS, after: times(10, mean) }, prices)).toEqual(verdict)
    }
  )
})
