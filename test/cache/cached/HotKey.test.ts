/** The work for the callers of one key grows only with their number, also if writes are slow. */
import { expect, it, vi } from "@effect/vitest"
import { Clock, Effect, Result } from "effect"
import { Binding } from "../../../src/cache/cached/Binding.ts"
import * as Settings from "../../../src/cache/cached/Settings.ts"
import * as RaftCache from "../../../src/cache/RaftCache.ts"
import * as Requests from "../../../src/cache/requests/Requests.ts"

const CALLERS = 1_000

/** Counts the steps of all loops over sets, such as the waiters of a key. */
const stepsOf = async (work: () => Promise<unknown>): Promise<number> => {
  const iterators = Object.getPrototypeOf(new Set().values())
  const { next } = iterators
  let steps = 0
  iterators.next = function(this: unknown) {
    steps++
    return next.call(this)
  }
  await work().finally(() => iterators.next = next)
  return steps
}

/** A cache whose writes wait for the test, and whose loads never end. */
const slowCache = (staleFor: "1m" | undefined) =>
  Effect.gen(function*() {
    const requests = yield* Requests.ofService
    const { loading: { outages: { slowWrites } }, scheduler: { turns } } = requests
    const held: Array<() => Promise<void>> = []
    const write: typeof requests.backend.access.write = (command, answer) =>
      void held.push(() =>
        new Promise((done) =>
          requests.backend.access.write(command, (outcome) => done(answer(outcome)))
        )
      )
    const settings = Settings.check({ prefix: "p:", ttl: "1h", staleFor, load: () => {} })
    const access = Object.create(requests.backend.access, { write: { value: write } })
    const binding = new Binding(
      { ...requests, backend: { ...requests.backend, access } },
      yield* Clock.Clock,
      Result.getOrThrow(settings)
    )
    const call = {
      mayAbort: true,
      enter: (work: () => unknown) => work(),
      report: () => {},
      load: vi.fn<() => void>()
    }
    const settle = async () => {
      for (let turn = 0; turn < 5; turn++) await new Promise<void>((done) => turns.later(done))
    }
    return {
      load: call.load,
      settle,
      ask: async () => {
        const leaves = Array.from(
          { length: CALLERS },
          () => binding.get([1], call as never, () => {})!
        )
        await vi.waitUntil(() => held.length > 0, { interval: 1, timeout: 30_000 })
        await settle()
        return leaves
      },
      waitASecond: () => {
        for (let tick = 0; tick <= 20; tick++) slowWrites.tick()
        return settle()
      },
      answer: () => held[0]!().then(settle)
    }
  })

const scenario = (
  name: string,
  staleFor: "1m" | undefined,
  test: (cache: Effect.Success<ReturnType<typeof slowCache>>) => Promise<number>
) =>
  it.live(`${name} take linear time`, () =>
    Effect.gen(function*() {
      const cache = yield* slowCache(staleFor)
      expect(yield* Effect.promise(() => test(cache))).toBeLessThan(50 * CALLERS)
      expect(cache.load).toHaveBeenCalled()
    }).pipe(Effect.provide(RaftCache.layerMemory)))

scenario("callers that are abortable", "1m", async ({ ask, waitASecond }) => {
  await ask()
  return stepsOf(() => waitASecond().then(waitASecond))
})

scenario("callers that abort while a spare claim is kept", undefined, async (cache) => {
  const early = await cache.ask()
  await cache.waitASecond()
  const late = await cache.ask()
  await cache.answer()
  return stepsOf(() => {
    for (const leave of [...late, ...early]) leave()
    return cache.settle()
  })
})
