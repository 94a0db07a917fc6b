/**
 * TCP for a simulated process. A `net.Socket` that connects to a port of the cluster stays what it
 * is, but gets no handle: its stream methods are replaced by ones on a simulated connection
 * (RedisPorts.ts). Any other use of the network fails the test before it reaches the system.
 */
import net from "node:net"
import { HOST } from "../RedisPorts.js"
import type { SimProcess, Wire, WireHandlers } from "../SimProcess.js"
import * as Turns from "../Turns.js"
import type { Route } from "./Routing.js"
import * as Timers from "./Timers.js"

type Done = (error?: Error | null) => void

interface Chunk {
  readonly chunk: Buffer | string
  readonly encoding: BufferEncoding
}

const simulated = new WeakSet<net.Socket>()

/** The timers of `socket.setTimeout`. */
const idleTimers = new WeakMap<net.Socket, Timers.Timer>()

const define = (socket: object, values: Readonly<Record<string, unknown>>): void => {
  for (const [name, value] of Object.entries(values)) {
    Object.defineProperty(socket, name, { value, configurable: true, writable: true })
  }
}

const handlersOf = (socket: net.Socket, port: number): WireHandlers => ({
  connected: () => {
    if (socket.destroyed) return
    define(socket, { connecting: false, pending: false, remoteAddress: HOST, remotePort: port })
    socket.emit("connect")
    socket.emit("ready")
  },
  received: (text) => {
    idleTimers.get(socket)?.refresh()
    if (!socket.destroyed) socket.push(Buffer.from(text, "latin1"))
  },
  ended: () => {
    socket.push(null)
    socket.read(0)
  },
  failed: (syscall, code) =>
    void socket.destroy(Object.assign(new Error(`${syscall} ${code}`), { code, syscall }))
})

const connect = (process: SimProcess, socket: net.Socket, given: ReadonlyArray<unknown>): void => {
  // `net.connect` passes its arguments as a list.
  const [first, ...rest] = given.flat()
  const port = Number(typeof first === "object" ? (first as { port?: unknown }).port : first)
  if ("encrypted" in socket) throw process.refuse("a connection with TLS")
  if (Number.isNaN(port)) throw process.refuse("a connection to a path")
  const host = Object(first).host ?? (typeof rest[0] === "string" ? rest[0] : HOST)
  attach(process, socket, process.parts.dial(process, host, port, handlersOf(socket, port)))
  const connected = rest.at(-1)
  if (typeof connected === "function") socket.once("connect", connected as () => void)
}

/** The server gets a stand-in for its handle, so that its own `close` and `address` work. */
const listen = (process: SimProcess, server: net.Server, given: ReadonlyArray<unknown>): void => {
  const inner = server as unknown as {
    _connections: number
    readonly allowHalfOpen: boolean
    readonly _emitCloseIfDrained: () => void
  }
  const wanted = Number(Object(given[0]).port ?? given[0]) || 0
  const { close, port } = process.parts.listen(process, wanted, (wire) => {
    const socket = new net.Socket({ allowHalfOpen: inner.allowHalfOpen })
    attach(process, socket, wire)
    define(socket, { connecting: false, pending: false, remoteAddress: HOST, server })
    inner._connections += 1
    socket.once("close", () => {
      inner._connections -= 1
      inner._emitCloseIfDrained()
    })
    server.emit("connection", socket)
    return handlersOf(socket, 0)
  })
  const getsockname = (out: object) =>
    void Object.assign(out, { address: HOST, family: "IPv4", port })
  define(server, { _handle: { close, getsockname, ref: () => {}, unref: () => {} } })
  const listening = given.at(-1)
  if (typeof listening === "function") server.once("listening", listening as () => void)
  process.post(() => server.emit("listening"))
}

const attach = (process: SimProcess, socket: net.Socket, wire: Wire): void => {
  const whenConnected = (work: () => void): void =>
    void (socket.connecting ? socket.once("connect", work) : work())
  const _writev = (chunks: ReadonlyArray<Chunk>, done: Done): void => {
    process.checkClient()
    whenConnected(() => {
      const parts = chunks.map(({ chunk, encoding }) =>
        typeof chunk === "string" ? Buffer.from(chunk, encoding) : chunk
      )
      idleTimers.get(socket)?.refresh()
      wire.write(Buffer.concat(parts).toString("latin1"))
      done()
    })
  }
  simulated.add(socket)
  // The native parser of an open HTTP connection would keep all modules of its process.
  process.resources.add(() =>
    Turns.next(() => {
      const { parser } = socket as { parser?: { remove: () => void; close: () => void } }
      define(socket, { parser: null })
      parser?.remove()
      parser?.close()
    })
  )
  define(socket, {
    connecting: true,
    _read: () => {},
    ref: () => socket,
    unref: () => socket,
    _writev,
    _write: (chunk: Buffer | string, encoding: BufferEncoding, done: Done) =>
      _writev([{ chunk, encoding }], done),
    _final: (done: Done) =>
      whenConnected(() => {
        wire.end()
        done()
      }),
    _destroy: (error: Error | null, done: Done) => {
      define(socket, { connecting: false })
      idleTimers.get(socket)?.close()
      wire.reset()
      done(error)
      process.post(() => socket.emit("close", Boolean(error)))
    }
  })
}

export const replace = (route: Route): void => {
  const { prototype } = net.Socket
  route(prototype, "connect", (process, given, _, socket: net.Socket) => {
    connect(process, socket, given)
    return socket
  })
  type Idle = [millis: number, expired?: () => void]
  route(prototype, "setTimeout", (process, [millis, expired]: Idle, _, socket: net.Socket) => {
    idleTimers.get(socket)?.close()
    define(socket, { timeout: millis })
    if (millis > 0) {
      idleTimers.set(
        socket,
        Timers.timeout(process, millis, () => socket.emit("timeout"))
      )
    }
    if (expired !== undefined) socket[millis > 0 ? "once" : "off"]("timeout", expired)
    return socket
  })
  route(prototype, "write", (process, _, original, socket: net.Socket) => {
    const { stderr, stdout } = Turns.realProcess
    if (simulated.has(socket) || socket === stdout || socket === stderr) return original()
    throw process.refuse("a client that was opened before the simulation")
  })
  route(net.Server.prototype, "listen", (process, given, _, server: net.Server) => {
    listen(process, server, given)
    return server
  })
}
