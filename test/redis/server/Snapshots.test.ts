import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { serve } from "../FakeServer.ts"
import type { RawClient } from "../RawClient.ts"
import { request } from "../RawClient.ts"

const exchange = (client: RawClient, requests: string, end: string) =>
  Effect.promise(() => {
    client.received = ""
    client.send(requests)
    return client.until((text) => text.endsWith(end))
  })

describe("a node that catches up by a snapshot", () => {
  it.live.each(["SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE"])(
    "disconnects a client of %s, which may have missed messages",
    (command) =>
      Effect.gen(function*() {
        const { connect, node } = yield* serve()
        const client = yield* connect
        yield* exchange(client, request(command, "news"), ":1\r\n")
        node.store.reports.loaded()
        yield* Effect.promise(() => client.ended())
        assert.isTrue(client.closed)
      })
  )

  it.live("keeps the subscribers of messages that are not in the log", () =>
    Effect.gen(function*() {
      const { connect, node } = yield* serve()
      const client = yield* connect
      const subscribe = request("SUBSCRIBE", "+switch-master", "__redis__:invalidate")
      yield* exchange(client, subscribe, ":2\r\n")
      node.store.reports.loaded()
      assert.include(yield* exchange(client, request("PING"), "\r\n\r\n"), "pong")
    }))

  it.live("aborts a transaction that watches an absent key, which may have existed", () =>
    Effect.gen(function*() {
      const { connect, node } = yield* serve()
      const client = yield* connect
      yield* exchange(client, request("WATCH", "a"), "+OK\r\n")
      node.store.reports.loaded()
      const requests = request("MULTI") + request("SET", "a", "1") + request("EXEC")
      const replies = yield* exchange(client, requests + request("PING"), "+PONG\r\n")
      assert.strictEqual(replies, "+OK\r\n+QUEUED\r\n*-1\r\n+PONG\r\n")
    }))
})

it.live("a node queues the commands of a transaction while a long entry is applied", () =>
  Effect.gen(function*() {
    const { connect, node } = yield* serve()
    const client = yield* connect
    node.store.isChanging = true
    const replies = yield* exchange(client, request("MULTI") + request("GET", "a"), "+QUEUED\r\n")
    assert.strictEqual(replies, "+OK\r\n+QUEUED\r\n")
  }))
