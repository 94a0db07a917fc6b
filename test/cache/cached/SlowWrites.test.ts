import { expect, it } from "vitest"
import { SlowWrites } from "../../../src/cache/cached/loader/SlowWrites.ts"

it("a long wait is notified once per limit, from a slow write until a fast one", () => {
  const writes = new SlowWrites(2)
  let calls = 0
  const callsIn = (ticks: number) => {
    for (calls = 0; ticks > 0; ticks--) writes.tick()
    return calls
  }
  const cancel = writes.watch(() => calls++)
  expect(callsIn(9)).toBe(0)
  const answered = writes.sent()
  expect([callsIn(2), callsIn(1), callsIn(6)]).toEqual([0, 1, 2])
  answered()
  expect(callsIn(6)).toBe(2)
  writes.sent()()
  expect(callsIn(6)).toBe(0)
  writes.sent()
  cancel()
  expect(callsIn(6)).toBe(0)
})
