/** The connections of clients, as a server sees them: TCP or TLS, or a simulation of either. */
import { Context, Data, type Effect, type Scope } from "effect"

export interface Handlers {
  /** The bytes are valid only during the call. */
  readonly received: (bytes: Uint8Array) => void
  /** Called when the socket can take more data after it was full (`Socket.isFull`). */
  readonly drained?: () => void
  /** Called when the other end has closed its sending side. */
  readonly ended?: () => void
  /** `code` is that of Node.js, such as `ECONNRESET` or `ERR_SSL_WRONG_VERSION_NUMBER`. */
  readonly failed?: (reason: string, code: string | undefined) => void
  /** Called exactly once, after all other calls. */
  readonly closed: () => void
}

/** One end of a connection. No method calls a handler before it returns. */
export interface Socket {
  /**
   * Number of bytes that were written, and that the operating system has not taken yet. With TLS,
   * every write counts until a later turn of the event loop, and `drained` need not follow.
   */
  readonly waitingBytes: number
  /** Whether the other end has closed its sending side, and all that it sent was delivered. */
  readonly hasEnded: boolean
  readonly isClosed: boolean
  /** -1 if there is none. */
  readonly descriptor: number
  readonly remoteAddress: string
  readonly localAddress: string
  /** Call it once, before the event loop continues: bytes that arrive earlier are lost. */
  read(handlers: Handlers): void
  setPaused(isPaused: boolean): void
  /** The caller may reuse the written bytes when `waitingBytes` is 0. */
  writeAll(parts: ReadonlyArray<Uint8Array>): void
  /** Closes the sending side, once all written bytes are sent. */
  end(): void
  /**
   * Closes both sides, once all written bytes are sent. Bytes that arrive later reset the
   * connection, and the other end may then lose what it has not read.
   */
  destroySoon(): void
  destroy(): void
}

/** What a server does with the connections to its port. */
export interface Acceptor {
  readonly accept: (socket: Socket) => void
  /** How many more clients may connect. */
  readonly room: () => number
  readonly warning: (reason: string, message: string) => void
}

export interface Bound {
  readonly port: number
  /** Accepts no more connections. Calls `closed` when all accepted ones have closed. */
  readonly close: (closed: () => void) => void
}

/** The port cannot be bound. `cause` is the error of the system. */
export class ListenError extends Data.TaggedError("ListenError")<{ readonly cause: Error }> {}

/** The port on which a server listens. */
export class Listener extends Context.Service<Listener, {
  readonly listen: (acceptor: Acceptor) => Effect.Effect<Bound, ListenError, Scope.Scope>
}>()("raftcache/Listener") {}
