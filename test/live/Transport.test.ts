import { describe, expect, it, onTestFinished, vi } from "@effect/vitest"
import { Effect } from "effect"
import { randomBytes } from "node:crypto"
import { EventEmitter, once } from "node:events"
import * as Net from "node:net"
import type { Refusal } from "../../src/live/tcp/TlsAcceptor.ts"
import * as Transport from "../../src/live/Transport.ts"
import { freePorts } from "../process/Cluster.ts"
import { turn } from "../Turn.ts"

const host = "127.0.0.1"

const connect = (port: number, tls?: Transport.ConnectTls) =>
  Transport.connect({ host, port }, [{ address: host, family: 4 }], tls)

const listen = async (accepted: (socket: Transport.Socket) => void) => {
  const { close, port } = await Effect.runPromise(
    Transport.listen(
      { host, port: 0, allowHalfOpen: true },
      accepted,
      (error) => expect.fail(error.message)
    )
  )
  onTestFinished(() => new Promise<void>(close))
  return port
}

const echo = (socket: Transport.Socket): void =>
  socket.read({
    received: (bytes) => socket.write(bytes.slice()),
    ended: () => socket.end(),
    closed() {}
  })

/** Collects what arrives. `all` is everything that arrives until the other end closes. */
const read = (socket: Transport.Socket) => {
  const pieces: Array<Uint8Array> = []
  const events = new EventEmitter()
  socket.read({
    received: (piece) => events.emit("piece", pieces.push(piece.slice())),
    ended: () => socket.end(),
    closed: () => events.emit("closed")
  })
  const all = once(events, "closed").then(() => String(Buffer.concat(pieces)))
  return { pieces, all, next: () => once(events, "piece") }
}

/** Longer than the shared buffer, and different in every place. */
const text = (name: string) => Array.from({ length: 50_000 }, (_, at) => `${name}${at}`).join()

it("connections that read at the same time each receive their own bytes", async () => {
  const port = await listen(echo)
  const names = ["a", "b", "c", "d"]
  const echoes = await Promise.all(names.map((name) => {
    const socket = connect(port)
    socket.write(Buffer.from(text(name)))
    socket.end()
    return read(socket).all
  }))
  expect(echoes).toEqual(names.map(text))
})

it("a port is served only if a server listens on it", async () => {
  const isServed = (port: number) => Effect.runPromise(Transport.isServed({ host, port }))
  const [free] = await freePorts(1)
  expect([await isServed(await listen(echo)), await isServed(free!)]).toEqual([true, false])
})

it("a port is served also if the process pauses for longer than the probe waits", async () => {
  const port = await listen(echo)
  // From here, the event loop runs its timers before it polls the sockets.
  await turn()
  const isServed = Effect.runPromise(Transport.isServed({ host, port }))
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, Transport.PROBE_MILLIS + 10)
  expect(await isServed).toBe(true)
})

it("a paused connection delivers nothing until it is resumed", async () => {
  const events = new EventEmitter()
  const port = await listen((socket) => events.emit("accepted", socket))
  const open = async () => {
    const client = connect(port)
    const [accepted] = await once(events, "accepted") as [Transport.Socket]
    return { client, accepted, ...read(accepted) }
  }
  const [paused, other] = [await open(), await open()]
  paused.accepted.setPaused(true)
  paused.client.write(Buffer.from("one"))
  paused.client.end()
  // The other connection is served meanwhile, although its bytes were sent later.
  other.client.write(Buffer.from("two"))
  other.client.end()
  expect(await other.all).toBe("two")
  expect(paused.pieces).toEqual([])
  paused.accepted.setPaused(false)
  expect(await paused.all).toBe("one")
})

it("without a handle to take over, the accepted connection is used as it is", async () => {
  const servers = vi.spyOn(Net.Server.prototype, "listen")
  onTestFinished(() => servers.mockRestore())
  const sockets: Array<Transport.Socket> = []
  await listen((socket) => sockets.push(socket))
  const stream = new Net.Socket().pause()
  const server = servers.mock.contexts[0] as Net.Server
  server.emit("connection", stream)
  expect(stream.isPaused()).toBe(false)
  sockets[0]!.destroy()
  expect(stream.destroyed).toBe(true)
})

it("writes arrive in order, before the connection is open and when it is full", async () => {
  const client = connect(await listen(echo))
  const { all, next } = read(client)
  const sent = ["early"]
  client.write(Buffer.from("early"))
  await next()
  // The other end cannot read during this loop.
  for (let at = 0; at < 1_000 && client.waitingBytes < 1_000_000; at++) {
    sent.push(text(`${at}:`))
    client.write(Buffer.from(sent.at(-1)!))
  }
  expect(client.waitingBytes).toBeGreaterThan(0)
  client.end()
  expect(await all === sent.join("")).toBe(true)
})

it("a write to a closed socket does not reach the next owner of its descriptor", async () => {
  const port = await listen(echo)
  const open = async () => {
    const socket = connect(port)
    const { all, next } = read(socket)
    for (const word of ["connected ", "direct "]) {
      socket.write(Buffer.from(word))
      await next()
    }
    return { socket, all }
  }
  const closed = await open()
  closed.socket.destroy()
  const next = await open()
  closed.socket.write(Buffer.from("late"))
  next.socket.end()
  expect(await next.all).toBe("connected direct ")
})

describe("a port with TLS", () => {
  const psk = randomBytes(32)
  const suite = { minVersion: "TLSv1.3", ciphers: "TLS_AES_128_GCM_SHA256" } as const
  const withKey = (key: Buffer) => ({ ...suite, pskCallback: () => ({ psk: key, identity: "a" }) })

  /** Echoes, after a word that says which kind of connection it has got. */
  const serve = async (tls: Partial<Transport.ListenTls> = {}) => {
    const events = new EventEmitter()
    const greet = (kind: string) => (socket: Transport.Socket) => {
      socket.write(Buffer.from(`${kind} ${socket.isEncrypted}: `))
      echo(socket)
    }
    const listener = await Effect.runPromise(Transport.listen(
      {
        host,
        port: 0,
        allowHalfOpen: true,
        tls: {
          options: { ...suite, pskCallback: () => psk },
          handshakeMillis: 60_000,
          handshakeLimit: () => 10,
          refused: (refusal) => events.emit("refused", refusal),
          clear: greet("clear"),
          ...tls
        }
      },
      greet("accepted"),
      (error) => expect.fail(error.message)
    ))
    onTestFinished(() => new Promise<void>(listener.close))
    const refusal = once(events, "refused").then(([first]) => first as Refusal)
    return { ...listener, refusal }
  }

  const ask = (socket: Transport.Socket, words: string) => {
    socket.write(Buffer.from(words))
    socket.end()
    return read(socket).all
  }

  it("tells TLS from the clear by the first byte, and loses no byte of either", async () => {
    const { port } = await serve()
    expect(await ask(connect(port), "a")).toBe("clear false: a")
    expect(await ask(connect(port), text("b"))).toBe(`clear false: ${text("b")}`)
    expect(await ask(connect(port, withKey(psk)), text("c"))).toBe(`accepted true: ${text("c")}`)
  })

  it("sends nothing in the clear, although its sockets have descriptors", async () => {
    const server = await serve()
    const wire: Array<Buffer> = []
    const relay = Net.createServer({ allowHalfOpen: true }, (near) => {
      const far = Net.connect({ host, port: server.port, allowHalfOpen: true })
      for (const each of [near, far]) {
        each.on("data", (bytes: Buffer) => wire.push(bytes)).on("error", () => {})
      }
      near.pipe(far)
      far.pipe(near)
    })
    await once(relay.listen(0, host), "listening")
    onTestFinished(() => void relay.close())
    const client = connect((relay.address() as Net.AddressInfo).port, withKey(psk))
    const { all, next, pieces } = read(client)
    await next()
    client.write(Buffer.from("a secret, "))
    client.writeAll([Buffer.from("another "), Buffer.from("secret")])
    client.end()
    const echoed = await all
    expect(Buffer.concat(wire).includes("secret")).toBe(false)
    expect(echoed).toBe("accepted true: a secret, another secret")
    expect(pieces.some((piece) => Buffer.isBuffer(piece))).toBe(false)
  })

  it("reports a failed handshake with the address of the other end", async () => {
    const { port, refusal } = await serve()
    expect(await ask(connect(port, withKey(randomBytes(32))), "a")).toBe("")
    expect(await refusal).toEqual({
      reason: "HandshakeFailed",
      remoteAddress: expect.stringMatching(/^127\.0\.0\.1:\d+$/),
      message: "binder does not verify"
    })
  })

  it.each([[[]], [[0x16]]])("closes a connection that stops after the bytes %j", async (bytes) => {
    const { port, refusal } = await serve({ handshakeMillis: 20 })
    const client = connect(port)
    client.write(Uint8Array.from(bytes))
    expect(await read(client).all).toBe("")
    expect((await refusal).reason).toBe("HandshakeTimeout")
  })

  it("does not wait for the time limit if the other end gives up its handshake", async () => {
    const { port } = await serve({ handshakeMillis: 3_600_000 })
    const client = connect(port)
    client.write(Uint8Array.of(0x16))
    client.end()
    expect(await read(client).all).toBe("")
  })

  it("limits the unfinished handshakes, and closes them with the port", async () => {
    const { close, port, refusal } = await serve({ handshakeLimit: () => 1 })
    expect(await ask(connect(port, withKey(psk)), "a")).toBe("accepted true: a")
    expect(await ask(connect(port), "b")).toBe("clear false: b")
    const waiting = connect(port)
    waiting.write(Uint8Array.of(0x16))
    const closed = read(waiting).all
    expect(await ask(connect(port), "c")).toBe("")
    expect((await refusal).reason).toBe("TooManyHandshakes")
    await new Promise<void>(close)
    await closed
  })

  it("fails with options that OpenSSL refuses, and keeps the old ones", async () => {
    await expect(serve({ options: { cert: "none" } })).rejects.toThrow("no start line")
    const { port, setSecureContext } = await serve()
    expect(() => setSecureContext({ cert: "none" })).toThrow("no start line")
    expect(await ask(connect(port, withKey(psk)), "a")).toBe("accepted true: a")
  })
})
