import { assert, describe, it } from "@effect/vitest"
import * as Double from "../../../src/base/bytes/Double.ts"

describe("a double", () => {
  it.each([
    [0.1, 17, "0.10000000000000001"],
    [0.1, 14, "0.1"],
    [1 / 33_554_432, 17, "2.9802322387695312e-08"],
    [1e14, 14, "1e+14"],
    [1e17, 17, "1e+17"],
    [-123_456, 6, "-123456"],
    [999_999.5, 6, "1e+06"],
    [0.0001, 14, "0.0001"],
    [0.00001, 14, "1e-05"],
    [2.5, 1, "2"],
    [3.5, 1, "4"],
    [5e-324, 17, "4.9406564584124654e-324"],
    [0, 17, "0"],
    [-0, 17, "-0"],
    [-Infinity, 17, "-inf"],
    [NaN, 17, "nan"]
  ])("is written as by C: %d with %d digits is %s", (value, precision, text) => {
    assert.strictEqual(Double.general(value, precision), text)
  })

  it("is written with a fixed point and with an exponent as by C", () => {
    assert.strictEqual(Double.fixed(0.125, 2), "0.12")
    assert.strictEqual(Double.fixed(-0.5, 0), "-0")
    assert.strictEqual(Double.fixed(1e23, 0, true), "99999999999999991611392.")
    assert.strictEqual(Double.exponential(1250, 1), "1.2e+03")
    assert.strictEqual(Double.exponential(0, 2), "0.00e+00")
    assert.strictEqual(Double.general(1, 3, true), "1.00")
  })

  it.each([
    ["1.5", 1.5],
    ["-.5e1", -5],
    ["5.", 5],
    ["+INF", Infinity],
    ["-infinity", -Infinity],
    ["0x1.8p1", 3],
    ["0x1p-1074", 5e-324],
    ["0x1.00000000000008", 1],
    ["0x1.0000000000000800000001", 1 + Number.EPSILON],
    ["0e999", 0]
  ])("is parsed as by Redis: %s", (text, value) => {
    assert.strictEqual(Double.parse(text), value)
  })

  it.each(["", " 1", "1 ", "1e", ".", "0x", "nan", "1e999", "1e-999", "0x1p99999", "0b1", "1\0"])(
    "is not %j",
    (text) => assert.isUndefined(Double.parse(text))
  )

  it("is scanned up to the first character that does not belong to it", () => {
    assert.deepStrictEqual(Double.scan("[ 12e+]", 1), { value: 12, end: 4, isOutOfRange: false })
    assert.deepStrictEqual(Double.scan("0xg"), { value: 0, end: 1, isOutOfRange: false })
    assert.deepStrictEqual(Double.scan(" -"), { value: 0, end: 0, isOutOfRange: false })
  })
})
