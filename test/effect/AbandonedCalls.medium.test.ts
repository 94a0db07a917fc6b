/**
 * A call of Effect that fails or is interrupted must hold nothing, although its scope stays
 * open. The scope of a layer lasts as long as the process, which would renew a lease for ever.
 */
import { Effect, Exit, Layer, ManagedRuntime, Scope } from "effect"
import { Redis } from "effect/persistence/Redis"
import { afterEach, expect, it, onTestFinished, vi } from "vitest"
import { Subscribers } from "../../src/access/replica/Subscribers.ts"
import { LeaseKeeper } from "../../src/cache/locks/LeaseKeeper.ts"
import { layerRedis, Lease, Messages, RaftCache } from "../../src/index.ts"
import { Leases } from "../../src/kv/leases/Leases.ts"
import { serve } from "../entrypoints/Connected.ts"
import { turn } from "../Turn.ts"

type Work = () => Promise<string>

/** Makes an effect that asks for the lease or the claim "a". */
type Call = (work: Work, options: { readonly maxWait?: number }) => Program

type Program = Effect.Effect<unknown, unknown, RaftCache.RaftCache | Scope.Scope | Redis>

/** Resolves to whether the effect has succeeded. Only then is its scope closed. */
type Run = (effect: Program, signal?: AbortSignal) => Promise<boolean>

/** Nothing ends by itself during a test. */
const ttl = 3_600_000

/** Starts a client of the server `at`, or else a node in memory. */
const start = async (at?: string): Promise<Run> => {
  const cache: Layer.Layer<RaftCache.RaftCache, unknown> = at
    ? RaftCache.layerClient({ at })
    : RaftCache.layerMemory
  const managed = ManagedRuntime.make(Layer.provideMerge(layerRedis, cache))
  onTestFinished(() => managed.dispose())
  const run = Effect.runPromiseExitWith(await managed.context())
  return async (effect, signal) => {
    const scope = Scope.makeUnsafe()
    const exit = await run(Scope.provide(effect, scope), { signal })
    return Exit.isSuccess(exit) && (await run(Scope.close(scope, exit)), true)
  }
}

const write = RaftCache.setMany([["other", ""]])

const calls: Readonly<Record<string, Call>> = {
  acquire: (_, options) => Lease.acquire("a", { ttl, ...options }),
  acquireIfFree: () =>
    Effect.flatMap(Lease.acquireIfFree("a", { ttl }), (it) => Effect.fromOption(it)),
  acquireIfAbandoned: () =>
    Effect.flatMap(Lease.acquireIfAbandoned("a", { ttl }), (it) => Effect.fromOption(it)),
  hold: (work, options) => Lease.hold("a", () => Effect.promise(work), { ttl, ...options }),
  singleton: (work) => Lease.singleton("a", () => Effect.promise(work), { ttl }),
  getOrSet: (work, { maxWait = ttl }) =>
    RaftCache.getOrSet("a", Effect.promise(work), { ttl, maxWait }),
  cached: (work, { maxWait = ttl }) =>
    RaftCache.cached({
      prefix: "c:",
      ttl,
      maxWait,
      load: () => Effect.promise(work)
    }).get("a")
}

const subscribers: Readonly<Record<string, (channel: string) => Program>> = {
  subscribe: (channel) => Messages.channel(channel).subscribe,
  "subscribe of layerRedis": (channel) => Redis.use((redis) => redis.subscribe(channel))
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
    const listen = vi.spyOn(Subscribers.prototype, "listen")
    const interruption = new AbortController()
    const interrupted = run(subscribe("abandoned"), interruption.signal)
    interruption.abort()
    expect([await interrupted, await run(subscribe("later"))]).toEqual([false, true])
    expect(listen.mock.calls.map(([channel]) => Buffer.from(channel as Uint8Array).toString()))
      .toEqual(["later"])
  }
)
