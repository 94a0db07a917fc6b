/** The races between a loader and the invalidations that its process has yet to deliver. */
import { Clock, Effect, Exit, Latch, Result } from "effect"
import { expect, it, vi } from "vitest"
import { Binding } from "../../../src/cache/cached/Binding.ts"
import { Unsent } from "../../../src/cache/cached/loader/Unsent.ts"
import * as Settings from "../../../src/cache/cached/Settings.ts"
import * as RaftCache from "../../../src/cache/RaftCache.ts"
import * as Encoding from "../../../src/cache/requests/Encoding.ts"
import * as Requests from "../../../src/cache/requests/Requests.ts"
import type { Key } from "../../../src/contract/Key.ts"

const soon = <A>(found: () => A) => vi.waitUntil(found, { interval: 1, timeout: 30_000 })

/** A cache whose loads, answers to reads, and repeated invalidations wait for the test. */
const setUp = Effect.gen(function*() {
  const requests = yield* Requests.ofService
  const loads: Array<(value: string) => void> = []
  const held = { isOn: false, answers: [] as Array<() => void> }
  const delivery = Latch.makeUnsafe()
  const unsent = new Unsent({
    fork: Effect.runFork,
    send: () => delivery.whenOpen(requests.write(Encoding.call("del", "p:1")))
  })
  const settings = Result.getOrThrow(Settings.check({ prefix: "p:", ttl: "1h", load: () => {} }))
  const misses = vi.fn<(measure: string) => void>()
  const binding = new Binding(
    {
      ...requests,
      loading: { ...requests.loading, unsent },
      readNow: () => undefined,
      readThen: (query, reads, answer) =>
        requests.readThen(
          query,
          reads,
          (result) => held.isOn ? held.answers.push(() => answer(result)) : answer(result)
        )
    },
    yield* Clock.Clock,
    { ...settings, failsIfUnavailable: true },
    () => (measure) => measure === "misses" && misses(measure)
  )
  const get = () =>
    new Promise((resolve) =>
      binding.get([1], {
        isRefresh: false,
        reads: undefined,
        timeoutMillis: undefined,
        parent: undefined,
        observer: undefined,
        enter: (work) => work(),
        report: () => {},
        load: (_ids, _load, answer) => loads.push((value) => answer(Exit.succeed([value])))
      }, (exit) => resolve(Exit.isSuccess(exit) && exit.value[0]))
    )
  return {
    get,
    held,
    missed: (count: number) => soon(() => misses.mock.calls.length === count),
    load: (value: string) => soon(() => loads.shift()).then((answer) => answer(value)),
    begun: () => soon(() => loads[0]),
    fail: () => unsent.add({ _tag: "Keys", keys: ["p:1" as Key] }, () => {}),
    deliver: () => (delivery.openUnsafe(), soon(() => unsent.deliveries > 0))
  }
})

const scenario = (
  name: string,
  test: (made: Effect.Success<typeof setUp>) => Promise<void>
) =>
  it(`${name}`, () =>
    Effect.runPromise(Effect.provide(
      Effect.flatMap(setUp, (made) => Effect.promise(() => test(made))),
      RaftCache.layerMemory
    )))

scenario(
  "a value that is stored after a failed invalidation does not serve later callers",
  async (made) => {
    const earlier = made.get()
    await made.begun()
    made.fail()
    const later = made.get()
    await made.missed(2)
    await made.load("old")
    void made.load("new").catch(() => {})
    expect([await earlier, await later]).toEqual(["old", "new"])
  }
)

scenario(
  "a lookup is repeated if the invalidation is delivered while its answer is under way",
  async (made) => {
    await Promise.all([made.get(), made.load("old")])
    made.fail()
    made.held.isOn = true
    const later = made.get()
    const answer = await soon(() => made.held.answers.shift())
    made.held.isOn = false
    await made.deliver()
    answer()
    void made.load("new").catch(() => {})
    expect(await later).toBe("new")
  }
)
