/**
 * TCP for a simulated process. A `net.Socket` stays what it is, but gets no handle: its stream
 * methods are replaced by ones on a simulated connection (Wire.ts). Any other use of the network
 * fails the test before it reaches the system.
 */
import net from "node:net"
import { constants } from "node:os"
import tls from "node:tls"
import { captureCallers } from "../../RealWaits.ts"
import { HOST } from "../RedisPorts.ts"
import type { SimProcess } from "../SimProcess.ts"
import * as Turns from "../Turns.ts"
import type { Wire, WireHandlers } from "../Wire.ts"
import * as Assumptions from "./Assumptions.ts"
import * as NodeInternals from "./NodeInternals.ts"
import type { Route } from "./Routing.ts"
import { Timeout } from "./Timers.ts"

type Done = (error?: Error | null) => void

interface Chunk {
  readonly chunk: Buffer | string
  readonly encoding: BufferEncoding
}

const PORT_LIMIT = 65_535

const simulated = new WeakSet<net.Socket>()

/** The timers of `socket.setTimeout`. */
const idleTimers = new WeakMap<net.Socket, Timeout>()

const define = (socket: object, values: Readonly<Record<string, unknown>>): void => {
  for (const [name, value] of Object.entries(values)) {
    Object.defineProperty(socket, name, { value, configurable: true, writable: true })
  }
}

const errorOf = (syscall: string, code: string, more = "", place?: object): Error => {
  const errno = -Reflect.get(constants.errno, code)
  return Object.assign(new Error(`${syscall} ${code}${more}`), { errno, code, syscall, ...place })
}

const establish = (socket: net.Socket, localPort: number, remotePort: number): void =>
  define(socket, {
    connecting: false,
    pending: false,
    localAddress: HOST,
    localFamily: "IPv4",
    localPort,
    remoteAddress: HOST,
    remoteFamily: "IPv4",
    remotePort,
    address: () => ({ address: HOST, family: "IPv4", port: localPort })
  })

/** Gives the socket the wire that `open` returns. `ports` are its own, and the remote one. */
const attach = (
  process: SimProcess,
  socket: net.Socket,
  ports: [number, number],
  open: (handlers: WireHandlers) => Wire
): void => {
  let [isOpen, hasRef, isReset] = [true, true, false]
  const wire = open({
    connected: () => {
      if (!isOpen) return
      establish(socket, ...ports)
      socket.emit("connect")
      socket.emit("ready")
    },
    received: (text) => {
      if (!isOpen) return
      idleTimers.get(socket)?.refresh()
      Object.assign(socket, { bytesRead: socket.bytesRead + text.length })
      if (!socket.push(Buffer.from(text, "latin1"))) wire.setPaused?.(true)
    },
    ended: () => void (isOpen && (socket.push(null), socket.read(0))),
    failed: (call, code) => {
      const place = call === "connect" ? { address: HOST, port: ports[1] } : undefined
      isReset = true
      if (isOpen) socket.destroy(errorOf(call, code, place && ` ${HOST}:${place.port}`, place))
    }
  })
  const whenConnected = (work: () => void): void =>
    void (socket.connecting ? socket.once("connect", work) : work())
  const _writev = (chunks: ReadonlyArray<Chunk>, done: Done): void => {
    process.checkClient()
    const text = Buffer.concat(chunks.map(bytesOf)).toString("latin1")
    Object.assign(socket, { bytesWritten: socket.bytesWritten + text.length })
    idleTimers.get(socket)?.refresh()
    whenConnected(() => wire.write(text, done))
  }
  const free = (): void => Turns.next(() => NodeInternals.freeParser(socket))
  const release = process.hold(() => hasRef)
  process.resources.add(free)
  simulated.add(socket)
  define(socket, {
    connecting: true,
    bytesRead: 0,
    bytesWritten: 0,
    ref: () => (hasRef = true, socket),
    unref: () => (hasRef = false, socket),
    resetAndDestroy: () => (isReset = true, socket.destroy()),
    _read: () => wire.setPaused?.(false),
    _writev,
    _write: (chunk: Buffer | string, encoding: BufferEncoding, done: Done) =>
      _writev([{ chunk, encoding }], done),
    _final: (done: Done) => whenConnected(() => (wire.end(), done())),
    _destroy: (error: Error | null, done: Done) => {
      isOpen = false
      define(socket, { connecting: false, pending: true })
      idleTimers.get(socket)?.close()
      release()
      wire.close(isReset)
      done(error)
      process.post(() => (process.resources.delete(free), socket.emit("close", Boolean(error))))
    }
  })
}

const bytesOf = ({ chunk, encoding }: Chunk): Buffer =>
  typeof chunk === "string" ? Buffer.from(chunk, encoding) : chunk

const connect = (process: SimProcess, socket: net.Socket, given: ReadonlyArray<unknown>): void => {
  // `net.connect` passes its arguments as a list.
  const [first, ...rest] = given.flat()
  const options = Object(typeof first === "object" ? first : { port: first, host: rest[0] })
  const [host, port] = [
    typeof options.host === "string" ? options.host : HOST,
    Number(options.port)
  ]
  if ("encrypted" in socket) throw process.refuse("a connection with TLS")
  if (Number.isNaN(port) || options.path) throw process.refuse("a connection to a path")
  if (!Number.isInteger(port) || port < 0 || port > PORT_LIMIT) {
    const error = new RangeError(`Port should be >= 0 and <= ${PORT_LIMIT}. Received ${port}.`)
    throw Object.assign(error, { code: "ERR_SOCKET_BAD_PORT" })
  }
  if (NodeInternals.isOfOwnClient(captureCallers().stack())) {
    throw process.refuse(
      "a WebSocket of Node.js, or a fetch that was saved in a variable before the run"
    )
  }
  if (socket.destroyed) {
    Assumptions.relyOn("closed sockets")
    NodeInternals.revive(socket)
  }
  const { servers } = process.deps
  const from = servers.freePort()
  attach(process, socket, [from, port], (it) => servers.dial(process, { from, host, port }, it))
  const connected = rest.at(-1)
  if (typeof connected === "function") socket.once("connect", connected as () => void)
}

const bind = (process: SimProcess, server: net.Server, host: string | null, wanted: number) => {
  if (wanted < 0) throw process.refuse("a server on a path")
  const { servers } = process.deps
  const [address, port] = [host ?? "::", wanted || servers.freePort()]
  const close = servers.listen(process, port, (from, open) => {
    const socket = Object.assign(makeSocket(), { server })
    attach(process, socket, [port, from], open)
    establish(socket, port, from)
    server.emit("connection", socket)
  })
  if (close === undefined) {
    const why = `: address already in use ${address}:${port}`
    const error = errorOf("listen", "EADDRINUSE", why, { address, port })
    return Turns.realNextTick(() => server.emit("error", error))
  }
  let hasRef = true
  const release = process.hold(() => hasRef)
  const makeSocket = NodeInternals.setHandle(server, {
    address,
    family: `IPv${net.isIP(address)}`,
    port
  }, {
    close: () => (release(), close()),
    ref: () => void (hasRef = true),
    unref: () => void (hasRef = false)
  })
  Turns.realNextTick(() => server.listening && server.emit("listening"))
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
    if (millis > 0 && !socket.destroyed) {
      idleTimers.set(socket, new Timeout(process, millis, () => socket.emit("timeout")).unref())
    }
    if (expired !== undefined) socket[millis > 0 ? "once" : "off"]("timeout", expired)
    return socket
  })
  route(prototype, "write", (process, _, original, socket: net.Socket) => {
    const { stderr, stdout } = Turns.realProcess
    if (simulated.has(socket) || socket === stdout || socket === stderr) return original()
    throw process.refuse("a client that was opened before the simulation")
  })
  route(tls, "connect", (process) => {
    throw process.refuse("a connection with TLS")
  })
  NodeInternals.routeBind(route, bind)
  Assumptions.guard(route, net.Server.prototype, "listen", "servers")
}
