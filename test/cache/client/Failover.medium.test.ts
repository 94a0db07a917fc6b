import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Fiber, Latch, Layer, Option, References, Result, Stream } from "effect"
import { join } from "node:path"
import * as Keys from "../../../src/cache/keys/Keys.ts"
import * as Messages from "../../../src/cache/messages/Messages.ts"
import * as RaftCache from "../../../src/cache/RaftCache.ts"
import { freePort } from "../../live/tcp/RawPeer.ts"
import { temporaryFolder } from "../../live/TemporaryFolder.ts"

/** Three nodes in this process. Those in `cut` are separated from the others. */
const start = (cut: ReadonlySet<string>) =>
  Effect.gen(function*() {
    const folder = yield* temporaryFolder
    const peers: Array<RaftCache.Member> = []
    for (const id of ["n1", "n2", "n3"]) {
      peers.push({ id, host: "127.0.0.1", port: yield* freePort })
    }
    return yield* Effect.forEach(peers, ({ id }) => {
      const gate = { isOpen: (peer: string) => !cut.has(id) && !cut.has(peer) }
      const node = RaftCache.layer({ id, peers, data: join(folder, id) }, { gate })
      return Effect.map(Layer.build(node), Context.get(RaftCache.RaftCache))
    }, { concurrency: "unbounded" })
  })

const names = ["a", "b", "c", "d"]

/** Moves 1 from one account to another. The sum of all accounts stays the same. */
const move = (from: string, to: string) =>
  RaftCache.transaction((tx) => {
    const balance = (name: string) => Number(Option.getOrThrow(tx.get(name)))
    tx.set(from, String(balance(from) - 1))
    tx.set(to, String(balance(to) + 1))
    return Result.void
  })

describe("the embedded API on three nodes", () => {
  it.live(
    "goes on when the leader is cut off, and loses or repeats nothing",
    () =>
      Effect.gen(function*() {
        const cut = new Set<string>()
        const caches = yield* start(cut)
        const on = (cache: RaftCache.Service) => Effect.provideService(RaftCache.RaftCache, cache)
        yield* RaftCache.setMany(names.map((name) => [name, "100"] as const)).pipe(on(caches[0]!))
        const { leader } = yield* caches[0]!.status
        const others = caches.filter((_, at) => `n${at + 1}` !== leader)
        const news = Messages.channel("news")
        const received = yield* news.subscribe.pipe(on(others[0]!))
        const changesOn = (cache: RaftCache.Service, after: Keys.Position | 0) =>
          Keys.changes("", { after }).pipe(
            Stream.takeUntil(({ _tag }) => _tag === "Synced"),
            Stream.runCollect,
            on(cache)
          )
        const synced = (yield* changesOn(others[0]!, 0)).at(-1)
        if (synced?._tag !== "Synced") return assert.fail("the changes have no end")

        yield* Effect.forEach(
          Array.from({ length: 40 }, (_, at) => at),
          (at) =>
            Effect.all([
              // The leader is cut off while the other requests are under way.
              Effect.sync(() => at === 12 && cut.add(leader!)),
              move(names[at % 4]!, names[(at + 1) % 4]!),
              Effect.flatMap(RaftCache.RaftCache, (cache) => cache.increment("moves"))
            ]).pipe(on(others[at % 2]!)),
          { concurrency: 8 }
        )
        yield* news.publish("done").pipe(on(others[1]!))

        const read = RaftCache.getMany([...names, "moves"])
        const values = (yield* read.pipe(on(others[0]!))).map((value) =>
          Number(Option.getOrThrow(value))
        )
        assert.strictEqual(values.pop(), 40)
        assert.strictEqual(values.reduce((sum, value) => sum + value), 400)
        assert.deepStrictEqual(
          yield* Stream.runCollect(Stream.take(received, 1)),
          ["done"]
        )
        const former = caches.find((cache) => !others.includes(cache))!
        const refused = yield* RaftCache.ready.pipe(
          RaftCache.withRequestOptions({ timeout: "200 millis" }),
          on(former),
          Effect.flip
        )
        assert.strictEqual(refused._tag, "Unavailable")
        cut.clear()
        assert.strictEqual(yield* Keys.deletePrefix("a").pipe(on(former)), 1)

        const missed = yield* changesOn(former, synced.position)
        assert.notInclude(missed.map(({ _tag }) => _tag), "Reset")
        assert.deepInclude(missed, { _tag: "Removed", key: "a", reason: "Deleted" })
        const moves = missed.find((change) => change._tag === "Set" && change.key === "moves")
        assert.deepInclude(moves, { value: new TextEncoder().encode("40") })
      }).pipe(Effect.provideService(References.MinimumLogLevel, "None"))
  )
})

describe("launch", () => {
  it.live("closes the application before the node, also when it is interrupted", () =>
    Effect.gen(function*() {
      const events: Array<string> = []
      const application = Layer.effectDiscard(Effect.acquireRelease(
        Effect.flatMap(RaftCache.RaftCache, (cache) => cache.set("state", "runs")),
        () =>
          Effect.flatMap(RaftCache.RaftCache, (cache) => cache.get("state")).pipe(
            Effect.map((state) => events.push(Option.getOrThrow(state))),
            Effect.orDie
          )
      ))
      const built = yield* Latch.make()
      const running = yield* RaftCache.launch(Layer.tap(application, () => built.open)).pipe(
        Effect.provide(RaftCache.layerMemory),
        Effect.forkChild
      )
      yield* built.whenOpen(Fiber.interrupt(running))
      assert.deepStrictEqual(events, ["runs"])
    }))
})
