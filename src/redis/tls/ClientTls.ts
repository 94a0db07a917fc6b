/**
 * TLS at the port for Redis clients. It is the same port as without TLS, because a node announces
 * one address. Certificates are replaced while the server runs; open connections are not affected.
 */
import { Effect, Latch, Option, Struct } from "effect"
import * as SystemTime from "../../live/SystemTime.ts"
import * as TlsFiles from "../../live/tls/TlsFiles.ts"
import type { ServerTls } from "../../live/tls/TlsOptions.ts"
import type * as Transport from "../../live/Transport.ts"
import type { Acceptor } from "../../service/Socket.ts"
import { ClearClients } from "./ClearClients.ts"
import * as ClientChecks from "./ClientChecks.ts"

/** How often the server looks whether the files have changed. */
export const CHECK_MILLIS = 2_000

/** Time limit from accepting a connection to the end of its handshake. */
export const HANDSHAKE_MILLIS = 10_000

/** Handshakes beyond the limit of clients, so that a client can be told that there is no room. */
const SPARE_HANDSHAKES = 8

/** Reads the files, and checks that the options fit together. Fails with an error message. */
export const read = (tls: ServerTls): Effect.Effect<TlsFiles.Contents, string> => {
  if (tls.certFile === undefined || tls.keyFile === undefined) {
    return Effect.fail(
      "TLS needs a certificate (--tls-cert, certFile) and its key (--tls-key, keyFile)"
    )
  }
  // Node.js would accept every client that has a certificate from a public authority.
  if ((tls.caFile ?? tls.ca) === undefined && (tls.authClients ?? "no") !== "no") {
    return Effect.fail("to verify clients, TLS needs their CA certificate (--tls-ca, caFile)")
  }
  return Effect.zipWith(
    TlsFiles.read(Struct.omit(tls, ["ca", "crl"])),
    ClientChecks.read(tls),
    (contents, checks) => ({ ...contents, context: { ...contents.context, ...checks } })
  )
}

const hasExpired = ({ expiresAtMillis }: TlsFiles.Contents): boolean =>
  expiresAtMillis <= SystemTime.nowMillis()

const endOf = ({ expiresAtMillis }: TlsFiles.Contents): string =>
  new Date(expiresAtMillis).toISOString()

const isEarly = ({ validFromMillis }: TlsFiles.Contents): boolean =>
  validFromMillis > SystemTime.nowMillis()

const startOf = ({ validFromMillis }: TlsFiles.Contents): string =>
  new Date(validFromMillis).toISOString()

const warnIfEarly = ({ certFile }: ServerTls, contents: TlsFiles.Contents): Effect.Effect<void> =>
  isEarly(contents)
    ? Effect.logWarning(
      `the TLS certificate in ${certFile} is not valid before ${startOf(contents)}, so clients ` +
        "refuse it until then. Replace the file, or correct this machine's clock"
    )
    : Effect.void

export class ClientTls {
  readonly #options: ServerTls
  #inUse: TlsFiles.Contents
  /** Why the files were refused when they were last read. */
  #problem: string | undefined
  readonly #asked = Latch.makeUnsafe()
  /** Makes `follow` read the files at once, even if they seem unchanged. */
  readonly reload: Effect.Effect<void> = this.#asked.open

  constructor(options: ServerTls, contents: TlsFiles.Contents) {
    this.#options = options
    this.#inUse = contents
  }

  get expiresAtMillis(): number {
    return this.#inUse.expiresAtMillis
  }

  listenOptions({ accept, room, warning }: Acceptor): Transport.ListenTls {
    const authClients = ClientChecks.modeOf(this.#options)
    const unwanted = new ClearClients()
    return {
      options: {
        ...this.#inUse.context,
        requestCert: authClients !== "no",
        rejectUnauthorized: authClients === "yes"
      },
      handshakeMillis: HANDSHAKE_MILLIS,
      handshakeLimit: () => room() - unwanted.count + SPARE_HANDSHAKES,
      clear: this.#options.mode === "optional" ? accept : (socket) => unwanted.refuse(socket),
      refused: ({ message, reason, remoteAddress }) =>
        warning(reason, `TLS with the Redis client at ${remoteAddress} has failed: ${message}`)
    }
  }

  /** Gives `listener` the new contents of the files whenever they change. Never ends. */
  follow(listener: Transport.Listener): Effect.Effect<void> {
    let known: string | undefined
    const look = Effect.gen({ self: this }, function*() {
      const isAsked = Option.isSome(yield* Effect.timeoutOption(this.#asked.await, CHECK_MILLIS))
      this.#asked.closeUnsafe()
      if (isAsked) this.#problem = undefined
      // Taken before the files are read, so that a change in between is noticed the next time.
      const version = yield* TlsFiles.versionOf(this.#options)
      if (version === known && !isAsked) return
      yield* this.#replace(listener)
      // Refused files are read again each time, so a certificate is taken when it becomes valid.
      known = version
    })
    return Effect.forever(Effect.catch(look, (problem) => this.#report(problem)))
  }

  #replace(listener: Transport.Listener): Effect.Effect<void, string> {
    return Effect.gen({ self: this }, function*() {
      const contents = yield* read(this.#options)
      const isSame = JSON.stringify(contents) === JSON.stringify(this.#inUse)
      if (!isSame && hasExpired(contents) && !hasExpired(this.#inUse)) {
        return yield* Effect.fail(`${this.#options.certFile} expired at ${endOf(contents)}`)
      }
      if (isEarly(contents) && !isEarly(this.#inUse) && !hasExpired(this.#inUse)) {
        return yield* Effect.fail(
          `${this.#options.certFile} is not valid before ${startOf(contents)}. The node takes it ` +
            "then, or when the previous certificate expires"
        )
      }
      if (isSame && this.#problem === undefined) return
      listener.setSecureContext(contents.context)
      this.#inUse = contents
      this.#problem = undefined
      yield* Effect.logInfo(
        `reloaded the TLS files. The certificate is valid until ${endOf(contents)}`
      )
      yield* warnIfEarly(this.#options, contents)
    })
  }

  #report(problem: string): Effect.Effect<void> {
    if (problem === this.#problem) return Effect.void
    this.#problem = problem
    return Effect.logError(`the previous TLS certificate stays in use: ${problem}`)
  }
}

/** The cluster needs the node, also without clients. So an expired certificate is only logged. */
export const make = (options: ServerTls): Effect.Effect<ClientTls, string> =>
  Effect.gen(function*() {
    const contents = yield* read(options)
    if (hasExpired(contents)) {
      yield* Effect.logError(
        `the TLS certificate in ${options.certFile} expired at ${endOf(contents)}, so clients ` +
          "refuse it. Replace the file"
      )
    }
    yield* warnIfEarly(options, contents)
    return new ClientTls(options, contents)
  })
