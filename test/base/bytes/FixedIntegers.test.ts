import { assert, describe } from "@effect/vitest"
import * as fc from "fast-check"
import * as FixedIntegers from "../../../src/base/bytes/FixedIntegers.ts"
import { itHolds } from "../../Properties.ts"

const place = fc.nat(3)

describe("a number among other bytes", () => {
  itHolds("of four bytes is read as it was written, in little-endian order", [
    fc.nat(2 ** 32 - 1),
    place
  ], ([value, at]) => {
    const bytes = new Uint8Array(at + FixedIntegers.WORD_BYTES + 1).fill(7)
    FixedIntegers.writeWord(value, bytes, at)
    assert.strictEqual(FixedIntegers.readWord(bytes, at), value)
    assert.strictEqual(new DataView(bytes.buffer).getUint32(at, true), value)
    assert.strictEqual(bytes.at(-1), 7)
  })

  itHolds("of eight bytes is read as it was written, in little-endian order", [
    fc.maxSafeNat(),
    place
  ], ([value, at]) => {
    const bytes = new Uint8Array(at + FixedIntegers.INTEGER_BYTES + 1).fill(7)
    FixedIntegers.writeInteger(value, bytes, at)
    assert.strictEqual(FixedIntegers.readInteger(bytes, at), value)
    assert.strictEqual(new DataView(bytes.buffer).getBigUint64(at, true), BigInt(value))
    assert.strictEqual(bytes.at(-1), 7)
  })
})
