import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { Deadlines } from "../../../src/node/requests/Deadlines.ts"
import { defaultLimits } from "../../../src/raft/Limits.ts"
import { follower, leader } from "../../raft/Fixtures.ts"
import * as TestCluster from "../TestCluster.ts"

type Cluster = Effect.Success<ReturnType<typeof TestCluster.make>>

const timeouts = { requestTimeoutMillis: 500, electionTimeoutMillis: 6_000, heartbeatMillis: 2_000 }

const requests: Record<string, (cluster: Cluster, id: string) => Effect.Effect<unknown>> = {
  "a write": (cluster, id) => cluster.write(id, TestCluster.set("k", "v")),
  "a read": (cluster, id) => cluster.read(id, "k"),
  "a transfer": (cluster, id) => cluster.transfer(id, undefined),
  "a change of members": (cluster, id) => cluster.changeMembers(id, { remove: ["n2"] })
}

describe("if its peers fall silent, and all its other timers are long, a node", () => {
  for (const [name, request] of Object.entries(requests)) {
    it.effect(`gives up ${name} after the request timeout`, () =>
      Effect.gen(function*() {
        const cluster = yield* TestCluster.make(["n1", "n2"], 1, undefined, timeouts)
        yield* TestClock.adjust(2 * timeouts.electionTimeoutMillis)
        cluster.hub.isolate(yield* TestCluster.elapse(cluster.leader))
        for (const id of cluster.ids) {
          const fiber = yield* Effect.forkChild(request(cluster, id))
          yield* TestClock.adjust(480)
          assert.isUndefined(fiber.pollUnsafe())
          yield* TestClock.adjust(50)
          assert.isDefined(fiber.pollUnsafe())
        }
      }))
  }
})

/** With a timeout of 8 ticks, a probe is sent at tick 4, and answered at `now` with the index 2. */
const isSuspended = (searched: number, now: number) => {
  const deadlines = new Deadlines({ isBusy: true, needsVerdict: true, searched }, 8)
  const core = { step: () => {}, send: () => {}, newRef: () => 1 }
  const asking = { ...follower({ log: [1, 1], commit: 2 }), now: 4 }
  const answered = { ...asking, now, confirmedReads: [{ ref: 1, index: 2 }] }
  for (const state of [asking, answered]) deadlines.advance(state, 1, core)
  return deadlines.isSuspended(answered)
}

it("timeouts stay suspended only while the search for a verdict keeps up", () => {
  assert.deepStrictEqual([isSuspended(1, 8), isSuspended(2, 8)], [false, true])
})

it("they stay so for one timeout from the probe, however late its answer comes", () => {
  assert.deepStrictEqual([isSuspended(2, 11), isSuspended(2, 12)], [true, false])
})

it("a long entry suspends no timeouts on a node that has no leader, or whose disk hangs", () => {
  const deadlines = new Deadlines({ isBusy: true, needsVerdict: false, searched: 0 }, 8)
  const changes = [{}, { leader: undefined }, { writes: [{ seq: 1, last: 1, since: 0 }] }]
  const suspended = changes.map((each) =>
    deadlines.isSuspended({ ...follower(), now: 99, ...each })
  )
  assert.deepStrictEqual(suspended, [true, false, false])
})

it("a long entry does so on a follower that is ahead of its disk, but not on a leader", () => {
  const deadlines = new Deadlines({ isBusy: true, needsVerdict: false, searched: 0 }, 8)
  const limits = { ...defaultLimits, aheadBytes: 100 }
  const hung = { now: 99, writes: [{ seq: 1, last: 1, since: 0 }] }
  const suspended = [follower, leader].map((role) =>
    deadlines.isSuspended({ ...role({ limits }), ...hung })
  )
  assert.deepStrictEqual(suspended, [true, false])
})

it("deadlines count the time that the core of a busy node has left out", () => {
  const deadlines = new Deadlines({ isBusy: false, needsVerdict: false, searched: 0 }, 500)
  deadlines.advance(follower(), 1, {} as never, 19)
  assert.strictEqual(deadlines.now({ now: 1 } as never), 20)
})
