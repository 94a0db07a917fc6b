/** Each `get` of a loading cache is one event and one span, without its ids and values. */
import { Effect, Fiber, Tracer } from "effect"
import { AsyncLocalStorage } from "node:async_hooks"
import { tracingChannel } from "node:diagnostics_channel"
import { readFileSync } from "node:fs"
import { inspect } from "node:util"
import { compileFunction } from "node:vm"
import { describe, expect, it, onTestFinished, vi } from "vitest"
import { RaftCache } from "../../src/index.ts"
import { connect, openMemory } from "../../src/promise/index.ts"
import { serve } from "../entrypoints/Connected.ts"

interface Get {
  readonly prefix: string
  readonly outcome?: string
  readonly loadMillis?: number
  readonly error?: { readonly code: string }
}

const channel = tracingChannel<Get, string>("raftcache:cached")

const OPTIONS = { prefix: "row:", ttl: "1h", onError: () => {} } as const

const subscribe = (name: string, handlers: object): void => {
  tracingChannel(name).subscribe(handlers as never)
  onTestFinished(() => void tracingChannel(name).unsubscribe(handlers as never))
}

/** `take` describes the calls that have ended since its last call. */
const listen = () => {
  const events: Array<[string, Get]> = []
  const names = ["start", "end", "error", "asyncStart", "asyncEnd"]
  subscribe(
    "raftcache:cached",
    Object.fromEntries(names.map((name) => [name, (get: Get) => events.push([name, get])]))
  )
  let taken = 0
  const take = () => {
    const ended = events.slice(taken).filter(([name]) => name === "asyncEnd")
    taken = events.length
    return ended.map(([, { error, loadMillis, outcome }]) =>
      [outcome, loadMillis !== undefined && "timed", error?.code].filter(Boolean).join(" ")
    )
  }
  return { events, take }
}

describe.each(["embedded", "a client"])("the channel raftcache:cached, %s", (kind) => {
  const start = async () => {
    const clock = { nowMillis: 1_000 }
    const now = () => clock.nowMillis
    const cache = await (kind === "embedded" ? openMemory({ now }) : connect(await serve(now)))
    onTestFinished(cache.close)
    const load = vi.fn<(id: string) => Promise<string>>(async () => "secret")
    const rows = cache.cached({ ...OPTIONS, staleFor: "1d", load })
    return { ...listen(), cache, clock, load, rows }
  }

  it("has one event for each get, with its outcome", async () => {
    const { cache, clock, events, rows, take } = await start()
    await Promise.all([rows.get("secret"), rows.get("secret")])
    expect(take()).toEqual(["miss timed", "waited timed"])
    await rows.get("secret")
    await cache.set("row:taken", "1")
    await rows.get("taken")
    await rows.getMany(["new", "secret"])
    await rows.refresh("secret")
    await cache.cachedCalls(OPTIONS).get("call", () => "secret")
    clock.nowMillis += 7_200_000
    await rows.get("secret")
    expect(take()).toEqual(["hit", "bypassed timed", "miss timed", "miss timed", "stale"])
    expect(new Set(events.map(([, { prefix }]) => prefix))).toEqual(new Set(["row:"]))
    expect(inspect(events, { depth: null })).not.toContain("secret")
  })

  it("shows the reload that refreshWait waits for", async () => {
    const { cache, clock, load, take } = await start()
    const rows = cache.cached({ ...OPTIONS, staleFor: "1d", refreshWait: "1h", load })
    await rows.getMany(["a", "b"])
    clock.nowMillis += 7_200_000
    await rows.get("a")
    load.mockRejectedValue(new Error("down"))
    await rows.get("b")
    expect(take()).toEqual(["miss timed", "miss timed", "stale timed"])
  })

  it("has only the code of an error", async () => {
    const { cache, events, load, rows, take } = await start()
    const fail = () => {
      throw Object.assign(new Error("secret"), { _tag: "secret", code: "secret" })
    }
    load.mockImplementationOnce(fail)
    await rows.get("secret").catch(() => {})
    expect(events.map(([name]) => name))
      .toEqual(["start", "end", "error", "asyncStart", "asyncEnd"])
    await rows.get({ secret: 1 } as never).catch(() => {})
    await cache.cached({ ...OPTIONS, key: fail, load }).getMany(["secret"]).catch(() => {})
    const caller = new AbortController()
    load.mockImplementationOnce(() => (caller.abort("secret"), new Promise(() => {})))
    await rows.get("secret", { signal: caller.signal }).catch(() => {})
    expect(take()).toEqual(["miss timed Failed", "Invalid", "Failed", "Interrupted"])
    expect(inspect(events, { depth: null })).not.toContain("secret")
  })

  it("runs the load within a store that is bound to start, but not the caller", async () => {
    const { load, rows } = await start()
    const store = new AsyncLocalStorage<string>()
    channel.start.bindStore(store, ({ prefix }) => prefix)
    onTestFinished(() => void channel.start.unbindStore(store))
    load.mockImplementation(async () => store.getStore()!)
    expect(await store.run("ann", async () => [await rows.get("a"), store.getStore()]))
      .toEqual(["row:", "ann"])
  })
})

it("an event covers the wait for the load of another process", async () => {
  const at = await serve()
  await using one = await connect(at)
  await using other = await connect(at)
  const [begun, loaded] = [Promise.withResolvers<void>(), Promise.withResolvers<string>()]
  const options = { ...OPTIONS, maxWait: "1h", ifUnavailable: "fail" } as const
  const first = one.cached({ ...options, load: () => (begun.resolve(), loaded.promise) }).get(1)
  await begun.promise
  const { take } = listen()
  const second = other.cached({ ...options, load: String }).get(1)
  await vi.waitUntil(async () => /misses_total\{.*\} 1/.test(await other.metrics()), 30_000)
  expect(take()).toEqual([])
  loaded.resolve("theirs")
  expect([await first, await second, take()]).toEqual(["theirs", "theirs", ["waited"]])
})

describe.each(["embedded", "a client"])("the span raftcache.get, %s", (kind) => {
  const spansOf = async (program: Effect.Effect<unknown, unknown, RaftCache.RaftCache>) => {
    const spans: Array<Tracer.NativeSpan> = []
    const span = (options: ConstructorParameters<typeof Tracer.NativeSpan>[0]) =>
      spans[spans.push(new Tracer.NativeSpan(options)) - 1]!
    const layer = kind === "embedded" ? RaftCache.layerMemory : RaftCache.layerClient(await serve())
    await Effect.runPromise(
      Effect.provide(Effect.withTracer(program, Tracer.make({ span })), layer)
    )
    return { gets: spans.filter(({ name }) => name === "raftcache.get"), spans }
  }

  const load = (id: string) =>
    id === "fails" ? Effect.fail("secret") : id === "hangs" ? Effect.never : Effect.succeed(id)

  it("has the outcome, and is the parent of the load and of the requests", async () => {
    const rows = RaftCache.cached({ ...OPTIONS, load })
    const { gets, spans: [outer, ...spans] } = await spansOf(Effect.withSpan(
      Effect.gen(function*() {
        yield* rows.get("secret")
        yield* rows.get("secret")
        yield* Effect.ignore(rows.get("fails"))
        yield* Fiber.interrupt(
          yield* Effect.forkChild(rows.get("hangs"), { startImmediately: true })
        )
      }),
      "outer"
    ))
    const prefix = { "raftcache.prefix": "row:" }
    const miss = { "raftcache.outcome": "miss", "raftcache.load_millis": expect.any(Number) }
    expect(gets.map(({ attributes }) => Object.fromEntries(attributes))).toEqual([
      { ...prefix, ...miss },
      { ...prefix, "raftcache.outcome": "hit" },
      { ...prefix, ...miss },
      prefix
    ])
    expect(gets.map(({ status }) => status._tag === "Ended" && status.exit._tag))
      .toEqual(["Success", "Success", "Failure", "Failure"])
    const childrenOf = (of: unknown) =>
      spans.filter(({ parent }) => parent._tag === "Some" && parent.value === of)
    expect(childrenOf(outer)).toEqual(gets)
    expect(childrenOf(gets[0]).map(({ name }) => name))
      .toEqual(expect.arrayContaining(["raftcache.load", "SET"]))
    expect(inspect(gets, { depth: null })).not.toContain("secret")
  })

  it("needs a trace, unlike the event", async () => {
    const { take } = listen()
    const get = RaftCache.cachedCalls(OPTIONS).get("a", Effect.succeed(1))
    expect((await spansOf(Effect.andThen(get, get))).gets).toEqual([])
    expect(take()).toEqual(["miss timed", "hit"])
  })
})

it("the examples of docs/reference/monitoring.md report to a tracer of OpenTelemetry", async () => {
  const page = readFileSync(new URL("../../docs/reference/monitoring.md", import.meta.url), "utf8")
  const code = Array.from(page.matchAll(/^```js\n(.*?)^```/gms), ([, text]) => text).join("")
  const ended: Array<object> = []
  const startSpan = (name: string, { attributes = {} } = {}) => {
    const span = { name, ...attributes }
    const set = (fields: object) => Object.assign(span, fields)
    return { setAttributes: set, setStatus: set, end: () => ended.push(span) }
  }
  const imported = {
    SpanKind: {},
    SpanStatusCode: {},
    trace: { getTracer: () => ({ startSpan }) },
    tracingChannel: (name: string) => ({ subscribe: (all: object) => subscribe(name, all) })
  }
  compileFunction(code.replaceAll(/^import .*/gm, ""), Object.keys(imported))(
    ...Object.values(imported)
  )
  await using cache = await openMemory()
  await cache.cached({ ...OPTIONS, load: () => Promise.reject(new Error()) }).get(1).catch(() => {})
  await cache.set("a", "1")
  expect(ended.slice(-2)).toMatchObject([
    {
      name: "raftcache.get",
      message: "Failed",
      "raftcache.prefix": "row:",
      "raftcache.outcome": "miss",
      "raftcache.load_millis": expect.any(Number)
    },
    { name: "SET" }
  ])
})
