import { expect, it } from "@effect/vitest"
import * as TcpConnection from "../../../src/live/tcp/TcpConnection.js"
import type { Handlers } from "../../../src/service/Socket.js"
import * as Frame from "../../../src/wire/Frame.js"

it.each([
  ["reports", 12, ["part", "payload"]],
  ["ignores", 11, ["payload"]]
])("a connection %s a part of a frame under protocol %d", (_, version, expected) => {
  const events: Array<string> = []
  let reader!: Handlers
  const socket = { read: (handlers: Handlers) => reader = handlers }
  TcpConnection.open(socket as never, { handshakeMillis: 1_000, pingMillis: 1_000 }, {
    payload: () => events.push("payload"),
    receiving: () => events.push("part"),
    drained: () => {},
    closed: () => {}
  }).establish(version)
  const frame = Frame.encode(new Uint8Array(100))
  reader.received(frame.subarray(0, 50))
  reader.received(frame.subarray(50))
  reader.closed()
  expect(events).toEqual(expected)
})
