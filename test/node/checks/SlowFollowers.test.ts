import { assert, describe, it } from "@effect/vitest"
import { SlowFollowers } from "../../../src/node/checks/SlowFollowers.ts"

const WRITTEN = 100

interface Second {
  /** The bytes that the follower takes. */
  readonly takes: number
  readonly stream?: object
  readonly hasAll?: true
  readonly isDown?: true
  readonly secondsBehind?: number
  readonly taking?: object
}

/** The rate with which the follower is reported after these phases of five seconds, if it is. */
const reported = (...phases: ReadonlyArray<Second>): number | undefined => {
  let [totalBytes, millis, connected] = [0, 0, ["n2"]]
  const followers = new SlowFollowers({
    monotonicMillis: () => millis += 1_000,
    connected: () => connected
  })
  const seconds = [phases[0]!, ...phases.flatMap((each) => Array<Second>(5).fill(each))]
  for (
    const [commit, { hasAll, isDown, secondsBehind = 1, stream, takes, taking }] of seconds
      .entries()
  ) {
    connected = isDown ? [] : ["n2"]
    const intake = { totalBytes: totalBytes += takes, at: 0 }
    followers.turn({
      now: commit + 1,
      commit,
      role: "Leader",
      log: { last: commit, unloaded: 0, sizeAt: () => WRITTEN },
      snapshots: { taking },
      progress: {
        n2: { next: hasAll ? commit + 1 : 0, match: commit - secondsBehind, intake, stream }
      }
    } as never)
  }
  return followers.found()[0]?.taken
}

const transfer = (acknowledged = 1) => ({ snapshot: {}, acknowledged })

describe("a follower that is behind", () => {
  const slow = { takes: 50 }

  it("is reported when it has lost ground for ten seconds", () => {
    assert.deepStrictEqual([reported(slow), reported(slow, slow)], [undefined, 50])
  })

  it("is not reported while it gains ground, unless its transfer had to begin again", () => {
    const gaining = { takes: 150, stream: transfer() }
    assert.isUndefined(reported(gaining, gaining))
    assert.strictEqual(reported(gaining, { ...gaining, stream: transfer() }), 150)
    assert.isUndefined(reported(gaining, { takes: 300, stream: transfer() }))
  })

  it("is reported if it only keeps its distance, and that is over ten seconds", () => {
    const [near, far] = [{ takes: WRITTEN }, { takes: WRITTEN, secondsBehind: 11 }]
    assert.deepStrictEqual([reported(near, near), reported(far, far)], [undefined, WRITTEN])
  })

  it("is not blamed for the time in which the leader writes its snapshot", () => {
    const waiting = { takes: 0, stream: transfer(0), taking: {} }
    assert.isUndefined(reported(waiting, waiting))
    assert.isUndefined(reported(waiting, { takes: 150, stream: transfer() }))
  })

  it("is no longer reported when it has caught up, or is down", () => {
    assert.isUndefined(reported(slow, slow, { ...slow, hasAll: true }, { ...slow, hasAll: true }))
    assert.isUndefined(reported(slow, slow, { takes: 0, isDown: true }))
  })
})
