import { expect, it } from "vitest"
import * as PseudoRandom from "../../../src/base/PseudoRandom.ts"
import type { Use } from "../../../src/cache/transactions/Conflicts.ts"
import { Conflicts } from "../../../src/cache/transactions/Conflicts.ts"
import type { Key } from "../../../src/contract/Key.ts"

type Uses = Record<string, Use>

const conflict = (one: Uses, other: Uses): boolean =>
  Object.entries(one).some(([key, use]) => key in other && (use !== other[key] || use === "Both"))

const join = (conflicts: Conflicts, uses: Uses) => {
  const retry = { uses, begun: 0, leave: () => {} }
  retry.leave = conflicts.join(Object.entries(uses) as Array<[Key, Use]>, () => retry.begun++)
  return retry
}

it.each<[Uses, Uses, boolean]>([
  [{ a: "Both" }, { b: "Both" }, false],
  [{ a: "Both", rate: "Read" }, { b: "Both", rate: "Read" }, false],
  [{ a: "Both", last: "Write" }, { b: "Both", last: "Write" }, false],
  [{ a: "Both", sum: "Both" }, { b: "Both", sum: "Both" }, true],
  [{ a: "Read" }, { a: "Write" }, true],
  [{ a: "Write" }, { a: "Read" }, true]
])("after a retry that uses %j, one that uses %j waits: %s", (first, second, waits) => {
  const conflicts = new Conflicts()
  const [earlier, later] = [join(conflicts, first), join(conflicts, second)]
  expect([earlier.begun, later.begun]).toEqual([1, waits ? 0 : 1])
  earlier.leave()
  expect(later.begun).toBe(1)
})

it("no retry runs beside one that it conflicts with, and the oldest always runs", () => {
  const [conflicts, draw] = [new Conflicts(), PseudoRandom.from(1)]
  const retries: Array<ReturnType<typeof join>> = []
  const drawUse = () => ["abcd"[draw(4)], (["Read", "Write", "Both"] as const)[draw(3)]]
  for (let step = 0; step < 5_000; step++) {
    if (draw(12) < retries.length) retries.splice(draw(retries.length), 1)[0]!.leave()
    else retries.push(join(conflicts, Object.fromEntries([drawUse(), drawUse()])))
    const isWrong = retries.some(({ begun, uses }, at) =>
      at === 0
        ? begun !== 1
        : begun > 0 && retries.slice(0, at).some((earlier) => conflict(earlier.uses, uses))
    )
    expect(isWrong).toBe(false)
  }
})
