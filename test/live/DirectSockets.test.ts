import { expect, it } from "@effect/vitest"
import { once } from "node:events"
import * as Net from "node:net"
import * as DirectSockets from "../../src/live/DirectSockets.js"

const listen = async () => {
  const server = Net.createServer({ allowHalfOpen: true, pauseOnConnect: true })
  server.listen(0, "127.0.0.1")
  await once(server, "listening")
  const { port } = server.address() as Net.AddressInfo
  return { server, connect: () => DirectSockets.connect({ host: "127.0.0.1", port }) }
}

const echo = (socket: Net.Socket): void => {
  socket.on("data", (bytes: Buffer) => socket.write(bytes))
  socket.on("end", () => socket.end())
}

/** Everything that arrives until the other end closes. */
const all = async (socket: Net.Socket) => {
  const pieces: Array<Buffer> = []
  socket.on("data", (piece: Buffer) => pieces.push(piece))
  await once(socket, "end")
  return Buffer.concat(pieces)
}

/** Longer than the shared buffer, and different in every place. */
const text = (name: string) =>
  Buffer.from(Array.from({ length: 50_000 }, (_, at) => `${name}${at}`).join())

it("connections that read at the same time each receive their own bytes", async () => {
  const { connect, server } = await listen()
  server.on("connection", (accepted) => echo(DirectSockets.adopt(accepted)))
  const names = ["a", "b", "c", "d"]
  const echoes = await Promise.all(names.map((name) => {
    const socket = connect()
    socket.end(text(name))
    return all(socket)
  }))
  expect(echoes.map(String)).toEqual(names.map((name) => String(text(name))))
  server.close()
  await once(server, "close")
})

it("a paused connection delivers nothing until it is resumed", async () => {
  const { connect, server } = await listen()
  const open = async () => {
    const client = connect()
    const [accepted] = await once(server, "connection")
    return { client, accepted: DirectSockets.adopt(accepted) }
  }
  const [paused, other] = [await open(), await open()]
  const pieces: Array<unknown> = []
  paused.accepted.on("data", (piece) => pieces.push(String(Buffer.from(piece))))
  paused.accepted.pause()
  paused.client.write("one")
  // The other connection is served meanwhile, although its bytes were sent later.
  other.client.write("two")
  expect(String(Buffer.concat(await once(other.accepted, "data")))).toBe("two")
  expect(pieces).toEqual([])
  paused.accepted.resume()
  await once(paused.accepted, "data")
  expect(pieces).toEqual(["one"])
  for (const { accepted, client } of [paused, other]) {
    accepted.destroy()
    client.destroy()
  }
  server.close()
  await once(server, "close")
})

it("without a handle to take over, the accepted connection is used as it is", async () => {
  const accepted = new Net.Socket()
  expect(DirectSockets.adopt(accepted)).toBe(accepted)
  expect(accepted.isPaused()).toBe(false)
})

it("writes arrive in order, before the connection is open and when it is full", async () => {
  const { connect, server } = await listen()
  const client = connect()
  const write = DirectSockets.writerOf(client)
  const sent = [text("early")]
  write(sent[0]!)
  const [[accepted]] = await Promise.all([once(server, "connection"), once(client, "connect")])
  const reader = DirectSockets.adopt(accepted)
  const received = all(reader)
  await new Promise((flushed) => client.write("", flushed))
  // The other end cannot read during this loop.
  for (let at = 0; at < 1_000 && client.writableLength < 1_000_000; at++) {
    sent.push(text(`${at}:`))
    write(sent.at(-1)!)
  }
  expect(client.writableLength).toBeGreaterThan(0)
  client.end()
  expect((await received).equals(Buffer.concat(sent))).toBe(true)
  reader.destroy()
  server.close()
})

it("a write to a closed socket does not reach the next owner of its descriptor", async () => {
  const { connect, server } = await listen()
  server.on("connection", (accepted) => echo(DirectSockets.adopt(accepted)))
  const closed = connect().on("error", () => {})
  await once(closed, "connect")
  const write = DirectSockets.writerOf(closed)
  write(Buffer.from("first"))
  await once(closed, "data")
  closed.destroy()
  const next = connect()
  await once(next, "connect")
  write(Buffer.from("late"))
  expect(String(await all(next.end("own")))).toBe("own")
  server.close()
})
