import { assert, it, layer } from "@effect/vitest"
import { Context, Effect, Fiber, Layer, Result, Schema, Stream } from "effect"
import { join } from "node:path"
import { LocalStore } from "../../../src/access/replica/LocalStore.ts"
import * as Keys from "../../../src/cache/keys/Keys.ts"
import * as Messages from "../../../src/cache/messages/Messages.ts"
import * as RaftCache from "../../../src/cache/RaftCache.ts"
import { freePort } from "../../live/tcp/RawPeer.ts"
import { temporaryFolder } from "../../live/TemporaryFolder.ts"

const Notice = Schema.Struct({ text: Schema.String, at: Schema.DateFromString })

const take = <A, E, R>(stream: Stream.Stream<A, E, R>, count: number) =>
  Stream.runCollect(Stream.take(stream, count))

layer(RaftCache.layerMemory, { excludeTestServices: true })("a channel", (it) => {
  it.effect("delivers to each subscriber what is published after it has subscribed", () =>
    Effect.gen(function*() {
      const { publish, subscribe } = Messages.channel("news")
      yield* publish("early")
      const [one, other] = [yield* subscribe, yield* subscribe]
      yield* Messages.channel("other").publish("not for them")
      yield* publish("first")
      yield* RaftCache.transaction((tx) => {
        tx.publish("news", "second")
        return Result.void
      })
      assert.deepStrictEqual(yield* take(one, 2), ["first", "second"])
      assert.deepStrictEqual(yield* take(other, 2), ["first", "second"])
    }))

  it.effect("of a schema carries its values as JSON, and skips what does not fit", () =>
    Effect.gen(function*() {
      const notices = Messages.channel("notices", Notice)
      const incoming = yield* notices.subscribe
      const notice = { text: "closed", at: new Date(5) }
      yield* Messages.channel("notices").publish("{}")
      yield* notices.publish(notice)
      assert.deepStrictEqual(yield* take(incoming, 1), [notice])
      const invalid = yield* Effect.flip(notices.publish({ text: 5 as never, at: new Date(5) }))
      assert.strictEqual(invalid._tag, "Invalid")
    }))

  it.effect("tells a subscriber that messages were lost, after those that were not", () =>
    Effect.gen(function*() {
      const { publish, subscribe } = Messages.channel("many")
      const slow = yield* subscribe
      const away = yield* subscribe
      yield* publish("0")
      const store = Context.get(yield* Effect.context<LocalStore>(), LocalStore)
      for (const listener of store.listeners) listener.skipped?.()
      yield* publish("1")
      for (const stream of [slow, away]) {
        const seen: Array<string> = []
        const end = yield* Effect.flip(
          Stream.runForEach(stream, (text) => Effect.sync(() => seen.push(text)))
        )
        assert.strictEqual(end._tag, "MessagesLost")
        assert.deepStrictEqual(seen, ["0"])
      }
    }))

  it.effect("loses messages of a subscriber that lets too many wait", () =>
    Effect.gen(function*() {
      const { publish, subscribe } = Messages.channel("large")
      const slow = yield* subscribe
      const text = "x".repeat(6 << 20)
      for (let sent = 0; sent < 4; sent++) yield* publish(text)
      assert.strictEqual((yield* Effect.flip(Stream.runDrain(slow)))._tag, "MessagesLost")
    }))
})

it.live.each(
  [
    ["in time", undefined],
    ["only after the subscription has begun", 0]
  ] as const
)(
  "a restarted node replays nothing if it finds a leader %s",
  ([, timeout]) =>
    Effect.gen(function*() {
      const folder = yield* temporaryFolder
      const peers = `n1=127.0.0.1:${yield* freePort},n2=127.0.0.1:${yield* freePort}`
      const node = (id: string) =>
        RaftCache.layer({ id, peers, data: join(folder, id), requestTimeout: "30 seconds" })
      const { publish, subscribe } = Messages.channel("orders")
      const send = (text: string) =>
        Effect.all([publish(text), RaftCache.setMany([[text, ""]])], { concurrency: 2 })
      yield* Layer.build(node("n2"))
      yield* Effect.provide(send("old"), node("n1"))
      yield* Effect.gen(function*() {
        const sets = Stream.filter(Keys.changes(""), (change) => change._tag === "Set")
        const changes = yield* Effect.forkChild(take(sets, 1))
        const incoming = yield* RaftCache.withRequestOptions({ timeout })(subscribe)
        yield* send("new")
        assert.deepStrictEqual(yield* take(incoming, 1), ["new"])
        assert.deepInclude((yield* Fiber.join(changes))[0], { key: "new" })
      }).pipe(Effect.scoped, Effect.provide(node("n1")))
    })
)
