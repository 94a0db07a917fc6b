import { describe, expect, it } from "@effect/vitest"
import { Effect, Exit, Scope } from "effect"
import type { Asked, Told } from "../../../src/connect/Protocol.ts"
import * as Protocol from "../../../src/connect/Protocol.ts"
import * as Command from "../../../src/contract/Command.ts"
import * as LeaseNames from "../../../src/contract/LeaseNames.ts"
import * as Outcome from "../../../src/contract/Outcome.ts"
import type { RawLink } from "../../live/RawLink.ts"
import { call, commandOf, fetchOf, keyOf, linkTo } from "../../live/RawLink.ts"
import { PASSWORD, serve } from "../acl/Guarded.ts"

const SHOP = "+@all -@dangerous ~shop:* %W~log:* &news"

interface Dependencies {
  readonly link: RawLink
  /** Sends a Redis command as the user "admin". */
  readonly admin: (line: string) => Promise<unknown>
  /** Gives the link's user other rules, by ACL LOAD. */
  readonly load: (rules: string) => Promise<unknown>
  readonly stop: () => Promise<void>
}

const withLink = (rules: string, test: (deps: Dependencies) => Promise<void>) => () =>
  Effect.gen(function*() {
    const scope = yield* Effect.acquireRelease(Scope.make(), (it) => Scope.close(it, Exit.void))
    const { admin, load, where } = yield* Scope.provide(serve({ ann: rules }), scope)
    const link = yield* linkTo({ at: `127.0.0.1:${where.port}`, user: "ann", password: PASSWORD })
    const run = Effect.runPromiseWith(yield* Effect.context())
    yield* Effect.promise(async () =>
      test({
        link: await link.register(),
        admin: (line) => run(admin.ask(line)),
        load: (ann) => run(load({ ann })),
        stop: () => run(Scope.close(scope, Exit.void))
      })
    )
  })

const rejected = (why: RegExp) => ({ _tag: "Rejected", message: expect.stringMatching(why) })

const NOPERM = rejected(/^NOPERM/)

const outcomeOf = (told: Told) => told._tag === "Applied" ? Outcome.decode(told.answer) : told

const textOf = (bytes: Uint8Array | string | undefined) => Buffer.from(bytes ?? "").toString()

const valuesOf = (told: Told) =>
  told._tag === "Result" && told.result._tag === "Fetch"
    ? told.result.value.found.map((found) => found && textOf(found.value))
    : told

const replyOf = (told: Told) => told._tag === "Replied" ? textOf(told.answer) : told

const FOLLOW: Asked = { _tag: "Follow", prefix: keyOf(""), start: { _tag: "AllKeys" } }

const subscribe = (name: string): Asked => ({ _tag: "Subscribe", channel: Buffer.from(name) })

const take = (name: string): Command.Command => ({
  _tag: "TakeLease",
  process: 0,
  node: "test",
  number: 1,
  ttlMillis: 10_000,
  permits: 1,
  mode: "Wait",
  name: LeaseNames.nameOf(name)
})

const transaction = (watched: string, ...lines: ReadonlyArray<string>): Command.Command => ({
  _tag: "Transaction",
  watched: [{ key: keyOf(watched), revision: 0 }],
  calls: lines.map((line) => Command.words(...line.split(" ")))
})

describe("RAFT LINK", () => {
  it.live(
    "logs writes in order, while a feed waits",
    withLink("", async ({ link }) => {
      const feed = link.send({ ...FOLLOW, prefix: keyOf("quiet") })
      await link.next(feed)
      expect(await link.ask({ _tag: "Next" }, feed))
        .toMatchObject({ changes: [{ _tag: "Reset" }, { _tag: "Synced" }] })
      link.send({ _tag: "Next" }, feed)
      const digits = Array.from({ length: 600 }, (_, at) => at % 10)
      const ids = digits.map((digit) => link.send(link.once(call(`APPEND a ${digit}`))))
      await link.next(ids.at(-1)!)
      expect(valuesOf(await link.ask(fetchOf("a", "b")))).toEqual([digits.join(""), undefined])
      await link.ask(link.once(call("SET quiet 1")))
      expect(await link.next(feed)).toMatchObject({
        changes: [{ key: "quiet" }, { _tag: "Synced" }]
      })
    })
  )

  it.live(
    "names the addresses of the members",
    withLink("", async ({ link }) => {
      expect(await link.ask({ _tag: "Hello" }))
        .toMatchObject({ hasLeader: true, addresses: [expect.stringMatching(/^127.0.0.1:\d+$/)] })
    })
  )

  it.live(
    "carries the longest value, and refuses a longer reply",
    withLink("", async ({ link }) => {
      const value = new Uint8Array(Command.VALUE_LIMIT_BYTES)
      await link.ask(link.once({ _tag: "Call", words: Command.words("SET", "a", value) }))
      expect(await link.ask(commandOf("STRLEN a"))).toMatchObject({ _tag: "Replied" })
      expect(valuesOf(await link.ask(fetchOf("a")))).toHaveProperty("0.length", value.length)
      expect(await link.ask(fetchOf(..."aaaaa"))).toEqual(rejected(/reply is longer/))
      expect(await link.ask(commandOf("MGET a a a a a"))).toEqual(rejected(/reply is longer/))
    })
  )

  it.live(
    "rejects what no client may send, and goes on",
    withLink("", async (deps) => {
      const { admin, link } = deps
      const time: Command.Command = { _tag: "Time", millis: 2 ** 50 }
      expect(await link.ask({ _tag: "Submit", command: Command.encode(time) })).toEqual(
        rejected(/^ERR/)
      )
      expect(await link.ask(link.once(time))).toEqual(rejected(/^ERR/))
      expect(await link.ask(commandOf("SET a 1"))).toEqual(rejected(/only reads/))
      link.link.send(Uint8Array.of(1, 99, 77))
      expect(await link.next(99)).toEqual(rejected(/malformed/))
      expect(outcomeOf(await link.ask(link.once(call("SET a 1"))))).toMatchObject({
        _tag: "Applied"
      })
      expect(await admin("RAFT LINK nonsense")).toMatch(/^ERR RAFT LINK takes/)
      await admin("MULTI")
      expect(await admin("RAFT LINK")).toMatch(/not allowed inside a transaction/)
    })
  )

  it.live(
    "tells the client when the node stops",
    withLink("", async ({ link, stop }) => {
      const stopped = stop()
      expect(await link.next(Protocol.NOTICE)).toEqual({ _tag: "Leaving" })
      expect(await link.ask(fetchOf("a"))).toEqual({ _tag: "Refused", reason: "Stopping" })
      link.link.close()
      await stopped
    })
  )
})

describe("the permissions of a link's user", () => {
  it.live(
    "hold for reads",
    withLink(SHOP, async ({ admin, link }) => {
      await admin("MSET shop:a 1 log:a 2 other 3")
      expect(valuesOf(await link.ask(fetchOf("shop:a")))).toEqual(["1"])
      expect(await link.ask(fetchOf("shop:a", "log:a"))).toEqual(NOPERM)
      expect(await link.ask(commandOf("GET other"))).toEqual(NOPERM)
      expect(replyOf(await link.ask(commandOf("SCAN 0")))).toMatch(/^(?!.*other).*shop:a/s)
      const scan = { ...fetchOf(), query: { _tag: "Scan", prefix: keyOf(""), cursor: 0 } } as const
      expect(JSON.stringify(await link.ask(scan))).toMatch(/^(?!.*other).*shop:a/)
      const feed = link.send(FOLLOW)
      await link.next(feed)
      expect(await link.ask({ _tag: "Next" }, feed))
        .toMatchObject({ changes: [{ _tag: "Reset" }, { key: "shop:a" }, { _tag: "Synced" }] })
      expect(await link.ask(subscribe("private"))).toEqual(NOPERM)
      const holders = { _tag: "Holders", name: LeaseNames.nameOf("other") } as const
      expect(await link.ask({ ...fetchOf(), query: holders })).toEqual(NOPERM)
    })
  )

  it.live(
    "hold for writes, without leaving a gap",
    withLink(SHOP, async ({ admin, link }) => {
      const forbidden: ReadonlyArray<Command.Command> = [
        call("SET other 1"),
        call("FLUSHALL"),
        call("PUBLISH private 1"),
        transaction("shop:a", "SET shop:a 1", "SET other 1"),
        transaction("other", "SET shop:a 1"),
        transaction("shop:a", "SCAN 0"),
        { _tag: "Guarded", name: "lshop:a", token: 1, command: Command.encode(call("DEL other")) },
        take("other"),
        { _tag: "EndClaims", prefix: "sho" }
      ]
      for (const each of forbidden) expect(await link.ask(link.once(each))).toEqual(NOPERM)
      await link.ask(link.once(call("EVAL redis.call('SET','other',1) 0")))
      expect(await admin("DBSIZE")).toBe("0")
      const permitted: ReadonlyArray<Command.Command> = [
        call("EVAL redis.call('SET','shop:b',1) 0"),
        { _tag: "EndClaims", prefix: "shop:x" }
      ]
      for (const each of permitted) {
        expect(outcomeOf(await link.ask(link.once(each)))).toMatchObject({ _tag: "Applied" })
      }
      expect(await admin("GET shop:b")).toBe("1")
    })
  )

  it.live(
    "let it take a lease and learn of that",
    withLink(SHOP, async ({ link }) => {
      const watch = link.send({ _tag: "WatchLeases", process: link.client, seen: link.client })
      expect(await link.next(watch)).toEqual({ _tag: "Leases", requests: [] })
      await link.ask(link.once(take("shop:job")))
      expect(await link.next(watch)).toMatchObject({
        _tag: "LeaseChanged",
        number: 1,
        isOver: false
      })
    })
  )

  it.live(
    "change with ACL LOAD",
    withLink(SHOP, async ({ admin, link, load }) => {
      const [feed, news] = [link.send(FOLLOW), link.send(subscribe("news"))]
      for (const id of [feed, news]) await link.next(id)
      const write = link.once(call("INCR shop:a"))
      const applied = outcomeOf(await link.ask(write))
      await load(SHOP)
      await admin("PUBLISH news 1")
      expect(await link.next(news)).toMatchObject({ _tag: "Message" })
      await load("+@all ~new:*")
      for (const id of [feed, news]) expect(await link.next(id)).toEqual(NOPERM)
      expect(await link.ask(fetchOf("shop:a"))).toEqual(NOPERM)
      // A write that has happened must not be reported as rejected when it is sent again.
      expect(outcomeOf(await link.ask(write))).toEqual(applied)
      await load("+get ~*")
      link.send({ _tag: "Hello" })
      expect((await link.closed).message).toMatch(/\+raft\|link/)
    })
  )
})
