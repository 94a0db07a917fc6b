/** The fast functions of geo commands, compared with the exact ones of scripts. */
import { describe, expect, it } from "@effect/vitest"
import * as Elementary from "../../../src/base/bytes/Elementary.ts"
import * as Trigonometry from "../../../src/base/bytes/Trigonometry.ts"
import { runs } from "../../Long.ts"
import { Rng } from "../../raft/Rng.ts"

const rng = new Rng(1)

/** From 0 to 1, many of them near either end. */
const fractions = Array.from({ length: runs(2_000) }, () => {
  const small = rng.below(2 ** 30) / (2 ** 30 - 1) / 2 ** rng.pick([0, 0, 5, 10, 20, 40])
  return rng.chance(0.7) ? small : 1 - small
})

describe("a result is rounded correctly", () => {
  it.each([
    ["sin", -Math.PI, Trigonometry.sin, Elementary.sin],
    ["cos", Math.PI / 2, Trigonometry.cos, Elementary.cos],
    ["cos", 7, Trigonometry.cos, Elementary.cos],
    ["asin", 1, Trigonometry.asin, Elementary.asin]
  ])("by %s, from 0 to %d", (_, end, fast, exact) => {
    const all = [0, 1, 1 - 2 ** -53, ...fractions].map((fraction) => fraction * end + 0)
    expect(all.map(fast)).toEqual(all.map(exact))
  })
})
