/**
 * Makes, reads and writes every socket, of peers and of Redis clients. It does so without the
 * streams of Node.js, which cost more than a short request.
 *
 * All sockets read into one buffer. For each read of an ordinary socket, Node.js allocates 64 KiB
 * and frees most of it at once, which is slow when the free memory of the C library is fragmented.
 * A socket delivers a plain `Uint8Array`, a view of that buffer.
 *
 * A write is one system call on the socket's file descriptor. The stream gets only the bytes that
 * the operating system does not take at once.
 *
 * A connection with TLS is written through its stream, and an accepted one is also read that way.
 */
import { Effect } from "effect"
import { writeSync } from "node:fs"
import * as Net from "node:net"
import * as Tls from "node:tls"
import type { Handlers, Socket as Port } from "../service/Socket.ts"
import * as Runtime from "./Runtime.ts"
import * as SystemTime from "./SystemTime.ts"
import type { Bound, Found } from "./tcp/HostName.ts"
import * as TlsAcceptor from "./tcp/TlsAcceptor.ts"

/** Size of the shared buffer: as much as an ordinary socket reads at once. */
const BUFFER_BYTES = 64 * 1024

/**
 * The buffer of all sockets. A receiver copies what it needs before it returns, and so before
 * another socket can read.
 */
const memory = new ArrayBuffer(BUFFER_BYTES)
const buffer = new Uint8Array(memory)

/**
 * Returns the options that make a socket read into the shared buffer. The options are needed before
 * the socket exists, so the function `socketOf` supplies the socket later.
 */
const readOptions = (socketOf: () => Net.Socket): Net.OnReadOpts => ({
  buffer,
  callback: (count) => {
    socketOf().emit("data", new Uint8Array(memory, 0, count))
    return true
  }
})

export interface Address {
  readonly host: string
  readonly port: number
}

export type ConnectTls = Tls.ConnectionOptions

/**
 * Opens a connection. `found` is the result of looking up the host (tcp/HostName.ts). Throws if
 * OpenSSL refuses the options in `tls`.
 */
export const connect = ({ host, port }: Address, found: Found, tls?: ConnectTls): Socket => {
  // Later, as a real lookup. If the network is down, `Tls.connect` would otherwise throw, and leave
  // a socket behind whose error nobody handles.
  const lookup: Net.LookupFunction = (_, { all }, done) =>
    SystemTime.soon(() =>
      all === true ? done(null, [...found]) : done(null, found[0]!.address, found[0]!.family)
    )
  const options = { host, port, lookup, onread: readOptions(() => stream) }
  const stream: Net.Socket = tls === undefined
    ? Net.connect(options)
    : Tls.connect({ ...tls, ...options })
  // Writes wait until the other end is verified. A write that is under way would also replace the
  // code of a failed handshake by `EPROTO`.
  if (tls !== undefined) stream.once("secureConnect", () => stream.uncork()).cork()
  return new Socket(stream.setNoDelay())
}

/** Limits the wait for a connection to a port, which a firewall may drop instead of refusing it. */
export const PROBE_MILLIS = 500

/** Whether a server on this machine accepts a connection. Sends it nothing. */
export const isServed = (address: Address): Effect.Effect<boolean> =>
  Effect.acquireUseRelease(
    Effect.sync(() => new Net.Socket().setTimeout(PROBE_MILLIS)),
    (socket) =>
      Effect.callback<boolean>((resume) => {
        const fail = (): void => resume(Effect.succeed(false))
        socket.on("connect", () => resume(Effect.succeed(true))).on("error", fail)
        // After a pause of this process, the timer fires before an open connection is reported.
        socket.on("timeout", () => SystemTime.afterIo(fail))
        socket.connect(address)
      }),
    (socket) => Effect.sync(() => socket.destroy())
  )

export interface ListenTls extends TlsAcceptor.Options {
  /** Gets the connections that do not begin with TLS, to serve or to refuse them. */
  readonly clear: (socket: Socket) => void
}

export type ListenOptions =
  & Address
  & Pick<Net.ListenOptions, "exclusive">
  & Pick<Net.ServerOpts, "allowHalfOpen" | "keepAlive" | "keepAliveInitialDelay">
  & { readonly tls?: ListenTls | undefined }

export interface Listener extends Bound {
  /**
   * Replaces the certificates, and all other options of their kind, for new connections. Throws if
   * OpenSSL refuses them. The old ones then stay in force.
   */
  readonly setSecureContext: (options: Tls.SecureContextOptions) => void
  /** Accepts no more connections. Calls `closed` when all accepted ones have closed. */
  readonly close: (closed?: () => void) => void
}

/**
 * Fails with the error of the system or of OpenSSL. Later errors, as of too many open files, go to
 * `notAccepted`. With `tls`, `accepted` gets only connections whose TLS handshake has succeeded.
 */
export const listen = (
  { exclusive, host, port, tls, ...options }: ListenOptions,
  accepted: (socket: Socket) => void,
  notAccepted: (error: Error) => void
): Effect.Effect<Listener, Error> =>
  Effect.callback((resume) => {
    const failed = (error: Error): void => resume(Effect.fail(error))
    let acceptor: TlsAcceptor.Acceptor
    try {
      acceptor = acceptorOf(tls, accepted)
    } catch (error) {
      return failed(error as Error)
    }
    const server = Net.createServer({ ...options, noDelay: true, pauseOnConnect: true })
    server.on("connection", acceptor.accept).once("error", failed)
    server.listen({ host, port, exclusive }, () => {
      server.off("error", failed).on("error", notAccepted)
      resume(Effect.succeed({
        ...server.address() as Bound,
        setSecureContext: acceptor.setSecureContext,
        close: (closed) => {
          server.close(closed)
          acceptor.close()
        }
      }))
    })
  })

const acceptorOf = (
  tls: ListenTls | undefined,
  accepted: (socket: Socket) => void
): TlsAcceptor.Acceptor => {
  if (tls === undefined) {
    const accept = (stream: Net.Socket): void => accepted(new Socket(adopt(stream)))
    return { accept, setSecureContext: ignore, close: ignore }
  }
  return TlsAcceptor.make(tls, {
    encrypted: (stream) => accepted(new Socket(stream)),
    clear: (stream, first) => {
      const adopted = adopt(stream)
      adopted.unshift(first)
      tls.clear(new Socket(adopted))
    }
  })
}

/**
 * A socket with the handle of its connection. Node.js documents neither this field nor the option
 * to create a socket for a handle.
 */
interface SocketInternals {
  _handle?: (Net.BoundSocket & { readonly fd?: number }) | null
}

/**
 * Returns a socket that reads into the shared buffer. `accepted` must come from a server with
 * `pauseOnConnect`. Node.js documents the option for a read buffer (`onread`) only for outgoing
 * connections. So a new socket with this option takes over the handle of `accepted`. In another
 * runtime, the result is `accepted` itself, an ordinary socket.
 */
const adopt = (accepted: Net.Socket): Net.Socket => {
  const internals: SocketInternals = accepted as unknown as SocketInternals
  const handle = internals._handle
  if (Runtime.other !== undefined || !handle) return accepted.resume()
  internals._handle = null
  const options = {
    handle,
    allowHalfOpen: accepted.allowHalfOpen,
    onread: readOptions(() => socket)
  }
  const socket: Net.Socket = new Net.Socket(options as Net.SocketConstructorOpts)
  // The server counts `accepted` as a connection until it is destroyed. So destroy `accepted` when
  // the new socket closes.
  return socket.on("close", () => accepted.destroy())
}

/** Means that a socket has no file descriptor, as on Windows. */
const NO_DESCRIPTOR = -1

export type { Handlers }

/** One end of a connection. It takes over `stream`, which nothing else may use afterwards. */
export class Socket implements Port {
  readonly #stream: Net.Socket
  /** The descriptor that `write` may use. Undefined until the first write after connecting. */
  #directDescriptor: number | undefined

  constructor(stream: Net.Socket) {
    this.#stream = stream
    // An error, such as a connection reset, needs no handling: the event `close` follows.
    stream.on("error", ignore)
    // A subclass may change the bytes on their way. A TLS socket has a descriptor, too, and bytes
    // that are written to it are not encrypted.
    if (Object.getPrototypeOf(stream) !== Net.Socket.prototype || Runtime.other !== undefined) {
      this.#directDescriptor = NO_DESCRIPTOR
    }
  }

  get isEncrypted(): boolean {
    return "encrypted" in this.#stream
  }

  get waitingBytes(): number {
    return this.#stream.writableLength
  }

  get isFull(): boolean {
    return this.#stream.writableNeedDrain
  }

  get hasEnded(): boolean {
    return this.#stream.readableEnded
  }

  get isClosed(): boolean {
    return this.#stream.destroyed
  }

  get descriptor(): number {
    return (this.#stream as SocketInternals)._handle?.fd ?? NO_DESCRIPTOR
  }

  get remoteAddress(): string {
    return `${this.#stream.remoteAddress}:${this.#stream.remotePort}`
  }

  get localAddress(): string {
    return `${this.#stream.localAddress}:${this.#stream.localPort}`
  }

  read({ closed, drained = ignore, ended = ignore, failed, received }: Handlers): void {
    this.#stream.on("data", (bytes: Uint8Array) => received(plain(bytes)))
    this.#stream.on("drain", drained).on("end", ended).on("close", closed)
    this.#stream.on("error", (error: Failure) => failed?.(reasonOf(error), error.code))
  }

  setPaused(isPaused: boolean): void {
    if (isPaused === this.#stream.isPaused()) return
    if (isPaused) this.#stream.pause()
    else this.#stream.resume()
  }

  /** The caller may reuse the written bytes when `waitingBytes` is 0. */
  write(bytes: Uint8Array): void {
    const stream = this.#stream
    let written = 0
    // The bytes must not overtake those that wait in the stream. If the socket is not writable, its
    // descriptor may already belong to another file.
    if (stream.writable && !stream.connecting && stream.writableLength === 0) {
      const descriptor = this.#directDescriptor ??= this.descriptor
      if (descriptor > NO_DESCRIPTOR) written = tryWrite(descriptor, bytes)
    }
    if (written < bytes.length) stream.write(bytes.subarray(written))
  }

  /** Writes the parts together, without copying them. */
  writeAll(parts: ReadonlyArray<Uint8Array>): void {
    if (parts.length === 1) return this.write(parts[0]!)
    this.#stream.cork()
    for (const part of parts) this.#stream.write(part)
    this.#stream.uncork()
  }

  end(): void {
    this.#stream.end()
  }

  unref(): void {
    this.#stream.unref()
  }

  destroySoon(): void {
    this.#stream.destroySoon()
  }

  destroy(): void {
    this.#stream.destroy()
  }
}

const ignore = (): void => {}

/**
 * Converts a `Buffer` to a plain `Uint8Array`. Receivers of payloads expect `slice` to copy, but
 * `Buffer.slice` returns a view.
 */
const plain = (bytes: Uint8Array): Uint8Array =>
  Buffer.isBuffer(bytes) ? new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length) : bytes

/** OpenSSL's errors have a short `reason`, and a message that names its source files. */
type Failure = NodeJS.ErrnoException & { readonly reason?: string }

/** Node.js leaves the message empty if all addresses of a host are unreachable. */
const reasonOf = ({ code, message, reason }: Failure): string =>
  reason ?? (message || (code ?? "failed"))

/** Returns the number of bytes that the operating system has taken. Never blocks. */
const tryWrite = (descriptor: number, bytes: Uint8Array): number => {
  try {
    return writeSync(descriptor, bytes)
  } catch {
    // The socket is full or broken. The stream then waits, or reports the error.
    return 0
  }
}
