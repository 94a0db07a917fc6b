/** What lets the time of the oracle `answered-in-time` begin anew. */
import { expect, it } from "vitest"
import type { Steps } from "../../../src/base/Steps.ts"
import * as ReplicaWatch from "../../../src/sim/cluster/ReplicaWatch.ts"

/** Applies an entry that is on trial in the steps that are `true`. Returns the steps that count. */
const countedIn = (...steps: Array<boolean>): Array<boolean> => {
  let isOnTrial = false
  function* entry(): Steps {
    for (isOnTrial of steps) yield
  }
  const machine = {
    apply: (_: unknown, __: number, ___: number, take: (left: Steps) => void) => take(entry()),
    trials: { current: () => isOnTrial ? {} : undefined }
  }
  const replica = { machine, trialsSeen: 0 }
  const { apply } = ReplicaWatch.make(0, replica as never, 1, {} as never, { hit() {} } as never)
  const left = apply(new Uint8Array(), 1, 1, true) as Iterator<undefined>
  return steps.map(() => {
    const before = replica.trialsSeen
    left.next()
    return replica.trialsSeen > before
  })
}

it("requests may wait for each step that a transaction takes after the trial of its script", () => {
  expect(countedIn(false, true, false, false)).toEqual([false, false, true, true])
})

it("the steps of an entry without a trial excuse no late answer", () => {
  expect(countedIn(false, false)).toEqual([false, false])
})
