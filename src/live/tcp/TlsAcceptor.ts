/**
 * The beginning of a connection to a port that speaks TLS. The first byte tells whether the other
 * end speaks TLS, too. So one port can serve both kinds while its users change over, and can refuse
 * a connection in the clear with words that its other end understands.
 */
import type * as Net from "node:net"
import * as Tls from "node:tls"
import * as Runtime from "../Runtime.ts"
import * as SystemTime from "../SystemTime.ts"

/** The first byte of every TLS connection: the type of a handshake record. */
const HANDSHAKE_RECORD = 0x16

/** A hello (wire/Handshake.ts) begins with its length, which is above this byte and below 256. */
export const beginsTls = (first: Uint8Array): boolean => first[0] === HANDSHAKE_RECORD

export interface Options {
  readonly options: Tls.TlsOptions
  /**
   * Time limit from accepting a connection to its first byte in the clear, or to the end of TLS's
   * handshake.
   */
  readonly handshakeMillis: number
  /** How many connections may be in that state now. Further ones are closed at once. */
  readonly handshakeLimit: () => number
  /** Called when a connection was closed in that state, unless its other end just went away. */
  readonly refused: (refusal: Refusal) => void
}

export interface Refusal {
  readonly reason: "TooManyHandshakes" | "HandshakeTimeout" | "HandshakeFailed"
  readonly remoteAddress: string
  readonly message: string
}

export interface Handlers {
  readonly encrypted: (stream: Tls.TLSSocket) => void
  /** `stream` is paused, and `first` was read from it. */
  readonly clear: (stream: Net.Socket, first: Uint8Array) => void
}

export interface Acceptor {
  /** Takes a connection from a server with `pauseOnConnect`. */
  readonly accept: (stream: Net.Socket) => void
  readonly setSecureContext: (options: Tls.SecureContextOptions) => void
  /** Closes the connections that were not handed on yet. */
  readonly close: () => void
}

interface Unfinished {
  readonly remoteAddress: string
  /** As the listener has set it. It is off during TLS's handshake. */
  readonly allowHalfOpen: boolean
  readonly cancelDeadline: SystemTime.Cancel
}

/** Throws if OpenSSL refuses the options. */
export const make = (
  { handshakeLimit, handshakeMillis, options, refused }: Options,
  { clear, encrypted }: Handlers
): Acceptor => {
  const unfinished = new Map<Net.Socket, Unfinished>()
  const finish = (stream: Net.Socket): Unfinished | undefined => {
    const found = unfinished.get(stream)
    unfinished.delete(stream)
    found?.cancelDeadline()
    return found
  }
  const drop = (stream: Net.Socket, why?: Omit<Refusal, "remoteAddress">): void => {
    const found = finish(stream)
    stream.destroy()
    if (found && why) refused({ ...why, remoteAddress: found.remoteAddress })
  }

  // This server does not listen. It makes the handshakes, and checks the certificates of clients.
  const server = Tls.createServer(options, (secured) => {
    // Where a certificate is optional, Node.js lets a wrong one pass.
    if (secured.authorizationError && secured.getPeerX509Certificate()) return failed({}, secured)
    const found = finish(streamBelow(secured))
    if (found === undefined) return void secured.destroy()
    secured.allowHalfOpen = found.allowHalfOpen
    encrypted(secured)
  })
  const failed = (error: Failure, secured: Tls.TLSSocket): void => {
    const message = failureOf(error, secured)
    drop(streamBelow(secured), message ? { reason: "HandshakeFailed", message } : undefined)
    // On Bun, this does not follow from the end of the stream below.
    if (Runtime.other === "Bun") secured.destroy()
  }
  server.on("tlsClientError", failed)

  const accept = (stream: Net.Socket): void => {
    const isFull = unfinished.size >= handshakeLimit()
    unfinished.set(stream, {
      remoteAddress: `${stream.remoteAddress}:${stream.remotePort}`,
      allowHalfOpen: stream.allowHalfOpen,
      cancelDeadline: SystemTime.after(handshakeMillis, () => {
        const message = `no handshake within ${handshakeMillis} ms`
        drop(stream, { reason: "HandshakeTimeout", message })
      })
    })
    if (isFull) return drop(stream, TOO_MANY)
    const left = (): void => drop(stream)
    stream.on("error", left).on("end", left).once("data", (first: Buffer) => {
      stream.pause().off("end", left)
      if (beginsTls(first)) {
        stream.unshift(first)
        // A client that refuses the certificate just closes its side, which must end the handshake.
        stream.allowHalfOpen = false
        server.emit("connection", stream)
      } else {
        finish(stream)
        clear(stream, first)
      }
    }).resume()
  }
  return {
    accept,
    setSecureContext: (replacement) => server.setSecureContext(replacement),
    close: () => unfinished.forEach((_, stream) => drop(stream))
  }
}

const TOO_MANY = {
  reason: "TooManyHandshakes",
  message: "too many other connections have not completed their handshake yet"
} as const

/** The connection that carries `secured`. Node.js does not document this field. */
const streamBelow = (secured: Tls.TLSSocket): Net.Socket =>
  (secured as unknown as { readonly _parent: Net.Socket })._parent

type Failure = Partial<NodeJS.ErrnoException> & { readonly reason?: string }

/**
 * Why a handshake failed, or `undefined` if the other end just went away. Node.js reports a refused
 * certificate as a reset, and names the cause in `authorizationError`.
 */
const failureOf = (
  error: Failure,
  { authorizationError }: Tls.TLSSocket
): string | undefined => {
  if (authorizationError) return `its certificate was refused (${authorizationError})`
  return error.code === "ECONNRESET" ? undefined : error.reason ?? error.message
}
