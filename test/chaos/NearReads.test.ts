import { describe, expect, it } from "vitest"
import type { Call } from "./NearReads.ts"
import { violations } from "./NearReads.ts"

const call =
  (isWrite: boolean) => (client: number, key: string, count: number, sentAt: number): Call => ({
    client,
    key,
    isWrite,
    count,
    sentAt,
    answeredAt: sentAt + 1
  })
const [write, read] = [call(true), call(false)]

describe("the judge of near caches, after client 1 has written a", () => {
  it.for<[string, Array<Call>, Array<string>]>([
    ["accepts an old value within the bound", [read(2, "a", 0, 100)], []],
    ["finds an old value after the bound", [read(2, "a", 0, 102)], ["age"]],
    ["finds a missing write of the reader", [read(1, "a", 0, 2)], ["own writes"]],
    ["finds a step back", [read(2, "a", 1, 2), read(2, "a", 0, 4)], ["monotonic"]],
    ["accepts any order of concurrent reads", [read(2, "a", 1, 2), read(2, "a", 0, 2.5)], []],
    [
      "finds a step back from one key to another",
      [write(1, "b", 1, 2), read(2, "b", 1, 4), read(2, "a", 0, 6)],
      ["monotonic"]
    ]
  ])("%s", ([, calls, broken]) => {
    const found = violations([write(1, "a", 1, 0), ...calls], 100)
    expect(found.map(({ promise }) => promise)).toEqual(broken)
  })
})
