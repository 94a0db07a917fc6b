import { assert, describe, it } from "@effect/vitest"
import * as fc from "fast-check"
import * as Elementary from "../../../src/base/bytes/Elementary.ts"

const functions = { ...Elementary }

const SPECIAL = [0, -0, 1, -1, 2, -2, 0.5, -3, 1e300, 5e-324, Infinity, -Infinity, NaN]

const number = fc.oneof(fc.double(), fc.integer({ min: -5e6, max: 5e6 }).map((n) => n / 1e6))

/** `Math` is within a few units of the last digit, and exact for zeros, infinities and NaN. */
const assertNear = (ours: number, theirs: number, call: string): void => {
  const slack = 4 * Number.EPSILON * Math.abs(theirs) + Number.MIN_VALUE
  const isNear = theirs !== 0 && Number.isFinite(theirs) && Math.abs(ours - theirs) <= slack
  assert(isNear || Object.is(ours, theirs), `${call} is ${ours}, not ${theirs}`)
}

describe("the elementary functions", () => {
  it.each(
    [
      ...["exp", "log", "log10", "sin", "cos", "tan"] as const,
      ...["asin", "acos", "atan", "sinh", "cosh", "tanh"] as const
    ]
  )("agree with Math but for the last digit: %s", async (name) => {
    for (const x of [...SPECIAL, ...await fc.sample(number, { numRuns: 60 })]) {
      assertNear(functions[name](x), Math[name](x), `${name}(${x})`)
    }
  })

  it.each(["pow", "atan2"] as const)("agree with Math but for the last digit: %s", async (name) => {
    const special = SPECIAL.flatMap((x) => SPECIAL.map((y) => [x, y] as const))
    for (
      const [x, y] of [...special, ...await fc.sample(fc.tuple(number, number), { numRuns: 100 })]
    ) {
      const isOneInC = name === "pow" && (x === 1 || (x === -1 && Math.abs(y) === Infinity))
      assertNear(functions[name](x, y), isOneInC ? 1 : Math[name](x, y), `${name}(${x}, ${y})`)
    }
  })

  it("give the nearest number for each power of ten, and its exponent back", () => {
    for (let exponent = -307; exponent <= 308; exponent++) {
      assert.strictEqual(Elementary.pow(10, exponent), Number(`1e${exponent}`))
      assert.strictEqual(Elementary.log10(Number(`1e${exponent}`)), exponent)
    }
  })

  it("are exact where a number can hold the result", () => {
    assert.strictEqual(Elementary.pow(81, 0.25), 3)
    assert.strictEqual(Elementary.pow(-1.5, 3), -3.375)
    assert.strictEqual(Elementary.pow(4, -537), 5e-324)
  })

  it("give the nearest number to the well-known constants", () => {
    assert.strictEqual(Elementary.exp(1), Math.E)
    assert.strictEqual(Elementary.log(10), Math.LN10)
    assert.strictEqual(Elementary.acos(-1), Math.PI)
    assert.strictEqual(Elementary.sin(Math.PI), 1.2246467991473532e-16)
    assert.strictEqual(Elementary.sin(1e22), -0.8522008497671888)
  })
})
