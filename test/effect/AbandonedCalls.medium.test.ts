/**
 * A call of Effect 3 or 4 that fails or is interrupted must hold nothing, although its scope stays
 * open. The scope of a layer lasts as long as the process, which would renew a lease for ever.
 */
import * as E3 from "effect"
import * as E4 from "effect"
import { Redis } from "effect/persistence/Redis"
import { afterEach, describe, expect, it, onTestFinished, vi } from "vitest"
import { LeaseKeeper } from "../../src/access/leases/LeaseKeeper.js"
import * as Audience from "../../src/access/node/Audience.js"
import * as V4 from "../../src/index.js"
import * as V3 from "../../src/index.js"
import { Leases } from "../../src/kv/leases/Leases.js"
import { serve } from "../entrances/Connected.js"
import { turn } from "../Turn.js"

type Work = () => Promise<string>

/** Makes an effect that asks for the lease or the claim "a". */
type Call<Effect> = (work: Work, options: { readonly maxWait?: number }) => Effect

type Effect3 = E3.Effect.Effect<unknown, unknown, V3.RaftCache.RaftCache | E3.Scope.Scope>
type Effect4 = E4.Effect.Effect<unknown, unknown, V4.RaftCache.RaftCache | E4.Scope.Scope | Redis>

/** Resolves to whether the effect has succeeded. Only then is its scope closed. */
type Run<Effect> = (effect: Effect, signal?: AbortSignal) => Promise<boolean>

interface Api<Effect> {
  /** Starts a client of the server `at`, or else a node in memory. */
  readonly start: (at?: string) => Promise<Run<Effect>>
  readonly write: Effect
  readonly calls: Readonly<Record<string, Call<Effect>>>
  readonly subscribers: Readonly<Record<string, (channel: string) => Effect>>
}

/** Nothing ends by itself during a test. */
const ttl = 3_600_000

const effect3: Api<Effect3> = {
  start: async (at) => {
    const { Effect, Exit, ManagedRuntime, Runtime, Scope } = E3
    const managed = ManagedRuntime.make(
      at ? V3.RaftCache.layerClient({ at }) : V3.RaftCache.layerMemory
    )
    onTestFinished(() => managed.dispose())
    const run = Runtime.runPromiseExit(await managed.runtime())
    return async (effect, signal) => {
      const scope = Effect.runSync(Scope.make())
      const exit = await run(Scope.extend(effect, scope), signal && { signal })
      return Exit.isSuccess(exit) && (await run(Scope.close(scope, exit)), true)
    }
  },
  write: V3.RaftCache.setMany([["other", ""]]),
  calls: {
    acquire: (_, options) => V3.Lease.acquire("a", { ttl, ...options }),
    acquireIfFree: () => E3.Effect.flatten(V3.Lease.acquireIfFree("a", { ttl })),
    acquireIfAbandoned: () => E3.Effect.flatten(V3.Lease.acquireIfAbandoned("a", { ttl })),
    hold: (work, options) => V3.Lease.hold("a", () => E3.Effect.promise(work), { ttl, ...options }),
    singleton: (work) => V3.Lease.singleton("a", () => E3.Effect.promise(work), { ttl }),
    getOrSet: (work, { maxWait = ttl }) =>
      V3.RaftCache.getOrSet("a", E3.Effect.promise(work), { ttl, maxWait }),
    cached: (work, { maxWait = ttl }) =>
      V3.RaftCache.cached({
        prefix: "c:",
        ttl,
        maxWait,
        load: () => E3.Effect.promise(work)
      }).get("a")
  },
  subscribers: { subscribe: (channel) => V3.Messages.channel(channel).subscribe }
}

const effect4: Api<Effect4> = {
  start: async (at) => {
    const { Effect, Exit, Layer, ManagedRuntime, Scope } = E4
    const cache: E4.Layer.Layer<V4.RaftCache.RaftCache, unknown> = at
      ? V4.RaftCache.layerClient({ at })
      : V4.RaftCache.layerMemory
    const managed = ManagedRuntime.make(Layer.provideMerge(V4.layerRedis, cache))
    onTestFinished(() => managed.dispose())
    const run = Effect.runPromiseExitWith(await managed.context())
    return async (effect, signal) => {
      const scope = Scope.makeUnsafe()
      const exit = await run(Scope.provide(effect, scope), { signal })
      return Exit.isSuccess(exit) && (await run(Scope.close(scope, exit)), true)
    }
  },
  write: V4.RaftCache.setMany([["other", ""]]),
  calls: {
    acquire: (_, options) => V4.Lease.acquire("a", { ttl, ...options }),
    acquireIfFree: () =>
      E4.Effect.flatMap(V4.Lease.acquireIfFree("a", { ttl }), (it) => E4.Effect.fromOption(it)),
    hold: (work, options) => V4.Lease.hold("a", () => E4.Effect.promise(work), { ttl, ...options }),
    singleton: (work) => V4.Lease.singleton("a", () => E4.Effect.promise(work), { ttl }),
    getOrSet: (work, { maxWait = ttl }) =>
      V4.RaftCache.getOrSet("a", E4.Effect.promise(work), { ttl, maxWait }),
    cached: (work, { maxWait = ttl }) =>
      V4.RaftCache.cached({
        prefix: "c:",
        ttl,
        maxWait,
        load: () => E4.Effect.promise(work)
      }).get("a")
  },
  subscribers: {
    subscribe: (channel) => V4.Messages.channel(channel).subscribe,
    "subscribe of layerRedis": (channel) => Redis.use((redis) => redis.subscribe(channel))
  }
}

const until = async (holds: () => boolean): Promise<void> => {
  while (!holds()) await turn()
}

const { prepare } = LeaseKeeper.prototype

/** Changes the next request of any process for a lease or a claim. */
const onRequest = (change: (prepare: LeaseKeeper["prepare"]) => LeaseKeeper["prepare"]) =>
  vi.spyOn(LeaseKeeper.prototype, "prepare").mockImplementationOnce(
    function(this: LeaseKeeper, ...given) {
      return change(prepare.bind(this))(...given)
    }
  )

interface Scene {
  /** Makes the call, and returns when it has ended. By default its work fails. */
  readonly call: (options?: { maxWait?: number }, work?: Work) => Promise<boolean>
  readonly interrupt: () => void
  /** Lets another process hold the lease or the claim until the call has ended. */
  readonly occupy: () => Promise<void>
  /** Never succeeds. Fails when the call has ended. */
  readonly pending: Promise<never>
  readonly counts: () => Leases["counts"]
}

const atGrant = (microtasks: number) => ({ call, interrupt }: Scene) => {
  const later = (left: number): void =>
    left === 0 ? interrupt() : queueMicrotask(() => later(left - 1))
  onRequest((prepare) => (wanted, listener) =>
    prepare(wanted, {
      ...listener,
      granted: (token) => (later(microtasks), listener.granted(token))
    })
  )
  return call()
}

/** The ways in which a call ends, and the calls that cannot end so. */
const endings: ReadonlyArray<readonly [string, (scene: Scene) => Promise<unknown>, RegExp?]> = [
  ["it gives up on another holder", async ({ call, occupy }) => {
    await occupy()
    expect(await call({ maxWait: 20 })).toBe(false)
  }, /singleton/],
  ["the cluster refuses it", async ({ call }) => {
    vi.mocked(Leases.prototype.take).mockReturnValueOnce("Full")
    expect(await call()).toBe(false)
  }],
  ["the outcome of its request is unknown", async ({ call, occupy }) => {
    await occupy()
    onRequest((prepare) => (...given) => {
      const prepared = prepare(...given)
      return { ...prepared, answered: () => prepared.answered({ _tag: "UnknownOutcome" }) }
    })
    expect(await call()).toBe(false)
  }, /singleton/],
  ["its work fails", async ({ call }) => expect(await call()).toBe(false), /acquire/],
  ["it is interrupted while it sends its request", async ({ call, interrupt }) => {
    onRequest((prepare) => (...given) => (queueMicrotask(interrupt), prepare(...given)))
    expect(await call()).toBe(false)
  }],
  ["it is interrupted while it waits", async ({ call, counts, interrupt, occupy }) => {
    await occupy()
    await Promise.all([call(), until(() => counts().waiting === 1).then(interrupt)])
  }, /acquireIf/],
  [
    "it is interrupted while it works",
    ({ call, interrupt, pending }) => call({}, () => (queueMicrotask(interrupt), pending)),
    /acquire/
  ],
  ...[0, 1, 2, 4, 8].map((microtasks) =>
    [`it is interrupted ${microtasks} microtasks after the grant`, atGrant(microtasks)] as const
  )
]

afterEach(() => void vi.restoreAllMocks())

const FREE = { leases: 0, claims: 0, waiting: 0 }

const check = <Effect>({ calls, start, subscribers, write }: Api<Effect>): void => {
  for (const [name, make] of Object.entries(calls)) {
    const possible = endings.filter(([, , impossible]) => !impossible?.test(name))
    it.for(possible)(`${name} holds nothing after %s`, async ([, end]) => {
      const [take, at] = [vi.spyOn(Leases.prototype, "take"), await serve()]
      const [own, other] = [await start(at), await start(at)]
      await other(calls["acquire"]!(async () => "", {}))
      const counts = () => (take.mock.contexts[0] as Leases).counts
      const [interruption, ended] = [new AbortController(), new AbortController()]
      const pending = new Promise<never>((_, reject) =>
        ended.signal.addEventListener("abort", reject)
      )
      let occupied: unknown = pending.catch(() => {})
      await end({
        call: (options = {}, work = () => Promise.reject(new Error("failed"))) =>
          own(make(work, options), interruption.signal),
        interrupt: () => interruption.abort(),
        occupy: () =>
          new Promise((resolve) => {
            const hold = name.startsWith("acquire") ? calls["hold"]! : make
            occupied = other(hold(() => (resolve(), pending), {}))
          }),
        pending,
        counts
      })
      ended.abort()
      await occupied
      // The writes of a process are applied in order. Only `cached` releases in the background.
      await Promise.all([own(write), other(write)])
      if (name === "cached") await until(() => Object.values(counts()).every((it) => it === 0))
      expect(counts()).toEqual(FREE)
      expect(await own(make(async () => "value", {}))).toBe(true)
    })
  }

  it.for(Object.entries(subscribers))(
    "%s leaves no subscription if it is interrupted",
    async ([, subscribe]) => {
      const run = await start()
      const listen = vi.spyOn(Audience, "listen")
      const interruption = new AbortController()
      const interrupted = run(subscribe("abandoned"), interruption.signal)
      interruption.abort()
      expect([await interrupted, await run(subscribe("later"))]).toEqual([false, true])
      expect(listen.mock.calls.map(([, channel]) => Buffer.from(channel as Uint8Array).toString()))
        .toEqual(["later"])
    }
  )
}

describe("Effect 3", () => {
  check(effect3)
})
describe("Effect 4", () => {
  check(effect4)
})
