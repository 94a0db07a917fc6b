/** Requests are shown on a tracing channel and as spans, without their keys and values. */
import { Effect, Tracer } from "effect"
import { AsyncLocalStorage } from "node:async_hooks"
import { tracingChannel } from "node:diagnostics_channel"
import { setImmediate } from "node:timers/promises"
import { inspect } from "node:util"
import { describe, expect, it, onTestFinished } from "vitest"

import { Lease, RaftCache } from "../../src/index.ts"
import { connect, openMemory } from "../../src/promise/index.ts"
import { serve } from "../entrypoints/Connected.ts"

interface Request {
  readonly command: string
  readonly direct: boolean
  readonly error?: { readonly code: string }
}

const caller = new AsyncLocalStorage<string>()

/** Collects the events until the end of the test. `ended` describes the requests. */
const listen = () => {
  const events: Array<{ name: string; request: Request; caller: string | undefined }> = []
  const on = (name: string) => (request: object) =>
    void events.push({ name, request: request as Request, caller: caller.getStore() })
  const handlers = {
    start: on("start"),
    end: on("end"),
    error: on("error"),
    asyncStart: on("asyncStart"),
    asyncEnd: on("asyncEnd")
  }
  const channel = tracingChannel("raftcache:command")
  channel.subscribe(handlers)
  onTestFinished(() => void channel.unsubscribe(handlers))
  const ended = () =>
    events.filter(({ name }) => name === "asyncEnd").map((
      { request: { command, direct, error } }
    ) => [command, direct && "direct", error?.code].filter(Boolean).join(" "))
  return { ended, events }
}

describe("the tracing channel", () => {
  it("names the requests of a client, and holds no key or value", async () => {
    await using cache = await connect(`redis://${await serve()}`)
    const { ended, events } = listen()
    await cache.set("secret", "secret")
    await cache.get("secret")
    await cache.getMany(["secret", "other"])
    await cache.setMany([["a", "secret"], ["b", "secret"]])
    await cache.command(["lpush", "secret", "1"]).catch(() => {})
    await cache.command(["secret"]).catch(() => {})
    await cache.lease.hold("secret", () => {})
    expect(ended())
      .toEqual(["SET", "GET", "MGET", "MULTI", "LPUSH Invalid", "UNKNOWN Invalid", "LEASE"])
    expect(inspect(events, { depth: null })).not.toMatch(/secret/i)
  })

  it("has the events of tracePromise, in the context of each caller", async () => {
    await using cache = await openMemory()
    const { events } = listen()
    await Promise.all([
      caller.run("ann", () => cache.set("a", "text")),
      caller.run("bob", () => cache.increment("a").catch(() => {}))
    ])
    const of = (who: string) => events.filter((each) => each.caller === who).map(({ name }) => name)
    expect(of("ann")).toEqual(["start", "end", "asyncStart", "asyncEnd"])
    expect(of("bob")).toEqual(["start", "end", "error", "asyncStart", "asyncEnd"])
  })

  it("publishes all events within a store that is bound to start", async () => {
    await using cache = await openMemory()
    const { start } = tracingChannel<Request, string>("raftcache:command")
    start.bindStore(caller, ({ command }) => command)
    onTestFinished(() => void start.unbindStore(caller))
    const { events } = listen()
    await caller.run("ann", async () => {
      await cache.set("a", "text")
      await Promise.all([cache.get("a"), cache.increment("a").catch(() => {})])
      expect(caller.getStore()).toBe("ann")
    })
    expect(events).toHaveLength(13)
    expect(events.map((each) => each.caller)).toEqual(events.map(({ request }) => request.command))
  })

  it("marks a read from the memory of the process, and shows it once", async () => {
    await using cache = await connect({ at: await serve(), near: { maxAge: "1 minute" } })
    await cache.set("a", "1")
    const { ended } = listen()
    await cache.get("a")
    await cache.get("a")
    // In a long turn of the event loop, a hit waits for the next one.
    await setImmediate()
    await cache.getOrSet("a", () => "2", { ttl: "1 hour" })
    expect(ended()).toEqual(["GET", "GET direct", "GET direct"])
  })

  it("ends a request whose caller stops waiting", async () => {
    await using cache = await openMemory()
    await cache.lease.acquire("job")
    const { ended } = listen()
    await cache.lease.acquire("job", { signal: AbortSignal.timeout(1) }).catch(() => {})
    expect(ended()).toEqual(["LEASE Interrupted"])
  })
})

interface Span {
  readonly name: string
  readonly parent: { readonly _tag: string; readonly value?: object }
  readonly status: { readonly _tag: string; readonly exit?: { readonly _tag: string } }
}

/** Expects the spans of the programs below. The first is that of the caller. */
const expectSpans = ([outer, ...spans]: ReadonlyArray<Span>): void => {
  expect(spans.map(({ name, status }) => `${name} ${status.exit?._tag}`))
    .toEqual(["SET Success", "GET Success", "INCRBY Failure", "LEASE Success"])
  for (const { parent } of spans) expect(parent.value).toBe(outer)
  expect(inspect(spans, { depth: null })).not.toContain("secret")
}

describe("a request is a span of its caller's trace, if there is one", () => {
  it("and is also published", async () => {
    const spans: Array<Span> = []
    const tracer = Tracer.make({
      span: (options) => {
        const span = new Tracer.NativeSpan(options)
        spans.push(span)
        return span
      }
    })
    const calls = RaftCache.RaftCache.use((cache) =>
      Effect.all([
        cache.set("secret", "secret"),
        cache.get("secret"),
        Effect.ignore(cache.increment("secret")),
        Lease.hold("secret", () => Effect.void)
      ])
    )
    const layer = RaftCache.layerClient(await serve())
    const run = (program: Effect.Effect<unknown, unknown, RaftCache.RaftCache>) =>
      Effect.runPromise(Effect.provide(Effect.withTracer(program, tracer), layer))
    await run(Effect.withSpan(Effect.asVoid(calls), "outer"))
    const { ended } = listen()
    await run(calls)
    expectSpans(spans)
    expect(ended()).toEqual(["SET", "GET", "INCRBY Invalid", "LEASE"])
  })
})
