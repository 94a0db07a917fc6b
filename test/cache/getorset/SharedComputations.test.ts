import { describe, expect, it } from "@effect/vitest"
import { Clock, Deferred, Effect, Fiber, Option } from "effect"
import { TestClock } from "effect/testing"
import { Refreshes } from "../../../src/cache/cached/loader/Refreshes.ts"
import type { Work } from "../../../src/cache/getorset/SharedComputations.ts"
import { SharedComputations } from "../../../src/cache/getorset/SharedComputations.ts"
import type { LeaseKeeper } from "../../../src/cache/locks/LeaseKeeper.ts"
import type { Refusal } from "../../../src/cache/locks/LeaseRequest.ts"
import type { Key } from "../../../src/contract/Key.ts"

/** 40 callers, in a cluster where each look takes 10 ms and no claim is granted. */
const callers = (isApplied: boolean, isStoredAt = Infinity) =>
  Effect.gen(function*() {
    const granted = yield* Deferred.make<number, Refusal>()
    const keeper = { take: () => ({ granted, isApplied }), release: () => {} }
    const computations = new SharedComputations(
      keeper as unknown as LeaseKeeper,
      yield* Effect.scope,
      new Refreshes()
    )
    const of = (text: string) => ({ value: text, text, isFresh: true })
    const work: Work<string, never, never> = {
      key: "k" as Key,
      maxWaitMillis: 5_000,
      timeoutMillis: 200,
      decode: String,
      compute: () => Effect.succeed(of("computed")),
      look: () =>
        Effect.map(
          Effect.delay(Clock.currentTimeMillis, 10),
          (now) => now < isStoredAt ? Option.none() : Option.some(of("stored"))
        )
    }
    const all = yield* Effect.forkChild(
      Effect.all(Array.from({ length: 40 }, () => computations.get(work)), {
        concurrency: "unbounded"
      })
    )
    const resultsAfter = (millis: number) =>
      Effect.gen(function*() {
        yield* TestClock.adjust(millis)
        return all.pollUnsafe() === undefined ? [] : [...new Set(yield* Fiber.join(all))]
      })
    return resultsAfter
  })

describe("callers of one key", () => {
  it.effect("wait for one timeout if the request for the claim gets no answer", () =>
    Effect.gen(function*() {
      expect(yield* (yield* callers(false))(300)).toEqual(["computed"])
    }))

  it.effect("wait beyond the timeout while another process holds the claim", () =>
    Effect.gen(function*() {
      expect(yield* (yield* callers(true))(4_000)).toEqual([])
    }))

  it.effect("need one look together if the value has arrived meanwhile", () =>
    Effect.gen(function*() {
      expect(yield* (yield* callers(true, 15))(30)).toEqual(["stored"])
    }))
})

it.effect("a caller that is overdue takes a result that has expired before it could look", () =>
  Effect.gen(function*() {
    const grants: Array<Deferred.Deferred<number, Refusal>> = []
    const take = () => {
      grants.push(Deferred.makeUnsafe())
      return { granted: grants.at(-1) }
    }
    const keeper = { take, release: () => {} } as unknown as LeaseKeeper
    const computations = new SharedComputations(keeper, yield* Effect.scope, new Refreshes())
    let count = 0
    const work: Work<string, never, never> = {
      key: "k" as Key,
      maxWaitMillis: 50,
      decode: String,
      compute: () =>
        Effect.delay(Effect.sync(() => ({ value: `${++count}`, text: `${count}` })), 100),
      look: () => Effect.succeedNone
    }
    const all = yield* Effect.forkChild(
      Effect.all([computations.get(work), computations.get(work)], { concurrency: "unbounded" })
    )
    for (const at of [0, 1]) {
      yield* TestClock.adjust(1)
      yield* Deferred.succeed(grants[at]!, at)
      yield* TestClock.adjust(200)
    }
    expect(yield* Fiber.join(all)).toEqual(["1", "1"])
  }))
