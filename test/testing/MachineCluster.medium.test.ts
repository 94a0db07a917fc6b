import { assert, describe, expect, it } from "@effect/vitest"
import { Effect, Layer, Schedule, Schema } from "effect"
import * as RaftCache from "../../src/cache/RaftCache.ts"
import * as StateMachine from "../../src/effect/StateMachine.ts"
import * as ClusterTest from "../../src/testing/effect/ClusterTest.ts"

/** Tickets: who asks with the same id again gets the same number. */
const definition: StateMachine.Definition<
  "tickets",
  ReadonlyArray<string>,
  string,
  number,
  string
> = {
  name: "tickets",
  command: Schema.String,
  initial: [],
  apply: (ids, id) => {
    const next = ids.includes(id) ? ids : [...ids, id]
    return [next, next.indexOf(id) + 1]
  },
  part: Schema.String,
  snapshot: (ids) => ids,
  restore: (ids) => [...ids]
}
const Tickets = StateMachine.make(definition)

/** Repeats a ticket's request until it is answered, as an application may. */
const draw = (id: string) => Effect.retry(Tickets.submit(id), Schedule.spaced("50 millis"))

const all = Effect.retry(Tickets.read((ids) => ids), Schedule.spaced("50 millis"))

describe("a cluster that replicates a state machine of the application", () => {
  it("keeps what was acknowledged when the leader crashes", () =>
    ClusterTest.run(
      { machine: Tickets, seeds: 3 },
      Effect.gen(function*() {
        const leader = yield* ClusterTest.leader
        const other = leader === "n1" ? "n2" : "n1"
        assert.strictEqual(yield* ClusterTest.on(leader, draw("a")), 1)
        yield* ClusterTest.crash(leader)
        assert.strictEqual(yield* ClusterTest.on(other, draw("b")), 2)
        yield* ClusterTest.restart(leader)
        assert.deepStrictEqual(yield* ClusterTest.on(leader, all), ["a", "b"])
      })
    ))

  it("fails the test if apply changes the state that it is given", () => {
    const Impure = StateMachine.make({
      ...definition,
      apply: (ids, id) => [ids, (ids as Array<string>).push(id)]
    })
    return expect(ClusterTest.run({ machine: Impure }, ClusterTest.on("n1", Impure.submit("a"))))
      .rejects.toThrow("apply changes the state that it is given")
  })

  it("runs an application that uses it, under the faults of the seed", () => {
    const application = Layer.effectDiscard(
      Effect.forkScoped(
        Effect.forEach(["x", "y", "z"], (id) => Effect.delay(draw(id), "1 second"))
      )
    )
    return ClusterTest.run(
      { machine: Tickets, application, faults: true, seeds: 3 },
      Effect.gen(function*() {
        yield* Effect.sleep("10 seconds")
        yield* ClusterTest.heal
        const ids = yield* Effect.retry(
          ClusterTest.on("n1", Effect.filterOrFail(all, (ids) => ids.length === 3)),
          Schedule.spaced("1 second")
        )
        assert.sameMembers([...ids], ["x", "y", "z"])
      })
    )
  })

  it("fails the test if the state machine breaks a rule", async () => {
    const random = StateMachine.make({ ...definition, apply: (ids) => [ids, Math.random()] })
    const test = ClusterTest.run(
      { machine: random },
      ClusterTest.on("n1", Effect.ignore(random.submit("a")))
    )
    const error = await test.then(() => assert.fail("it passed"), (error: Error) => error)
    assert.include(error.message, "apply uses Math.random")
  })

  it("names the cache if a program needs it", async () => {
    const test = ClusterTest.run(
      { machine: Tickets },
      ClusterTest.on("n1", Effect.flatMap(RaftCache.RaftCache, (cache) => cache.get("key")))
    )
    const error = await test.then(() => assert.fail("it passed"), (error: Error) => error)
    assert.include(error.message, "raftcache/RaftCache")
  })
})
