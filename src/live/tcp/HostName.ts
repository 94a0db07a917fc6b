/**
 * Looks up host names, separately from connecting: a resolver may need longer than the time limit
 * of a connection, for example 5 s for each name server that is down (resolv.conf(5)). A look-up
 * cannot be cancelled, and waits for one of two threads. So a node that started one for each
 * attempt to reach a dead peer would delay the look-ups of all other peers without limit.
 */
import { Deferred, Effect, Result } from "effect"
import Dns from "node:dns"
import { isIP } from "node:net"

/** The IP addresses of a host. Never empty. */
export type Found = ReadonlyArray<Dns.LookupAddress>

/** The IP address and the port on which a server listens. */
export interface Bound {
  readonly address: string
  readonly port: number
}

/** How long an attempt to connect waits for a look-up if it has no earlier result to use. */
export const FIRST_WAIT_MILLIS = 2000

/** How long an attempt to connect waits for a look-up before it uses the previous result. */
export const REFRESH_WAIT_MILLIS = 100

export const isName = (host: string): boolean => isIP(host) === 0

/** Whether a resolver could know the host. */
export const isValid = (host: string): boolean => !isName(host) || /^[\p{L}\p{N}._-]+$/u.test(host)

/** Whether only this machine can reach a port of `host`, as far as its spelling shows. */
export const isLoopback = (host: string): boolean =>
  host === "localhost" || host === "::1" || /^127(\.\d+){3}$/.test(host)

/**
 * Warns if a port that was opened for the name `host` has got the loopback address `bound`. Debian
 * and Ubuntu give a machine's own name 127.0.1.1. `flag` sets the address of that port.
 */
export const warnOfLoopback = (
  host: string,
  bound: Bound,
  flag: string
): Effect.Effect<void> =>
  isName(host) && !/(^|\.)localhost\.?$/i.test(host) && isLoopback(bound.address)
    ? Effect.logWarning(
      `other machines cannot reach ${host}:${bound.port}, because on this machine ${host} is ` +
        `the loopback address ${bound.address}. Correct the name in /etc/hosts, or say where ` +
        `to listen: ${flag} 0.0.0.0:${bound.port}`
    )
    : Effect.void

/** Asks the resolver as `Net.connect` does. A failure is an error message. */
const ask = (host: string, done: (result: Result.Result<Found, string>) => void): void => {
  if (!isName(host)) return done(Result.succeed([{ address: host, family: isIP(host) }]))
  const hints = process.platform === "win32" ? 0 : Dns.ADDRCONFIG
  const failed = (why: string) => done(Result.fail(`cannot look up ${host}: ${why}`))
  try {
    Dns.lookup(host, { all: true, hints }, (error, found) => {
      if (error) failed(error.code ?? error.message)
      else done(Result.succeed(found))
    })
  } catch {
    failed("it is not a valid name")
  }
}

/** Looks up `host` once, and waits as long as the resolver needs. Fails with an error message. */
export const lookUp = (host: string): Effect.Effect<Found, string> =>
  Effect.callback((resume) => ask(host, (found) => resume(Effect.fromResult(found))))

/**
 * Returns a look-up of `host` to run before each attempt to connect. At most one request to the
 * resolver is under way, and attempts share it. If the resolver is slow or fails, the result is its
 * previous answer. An outdated address does no harm, because the handshake checks who answers.
 */
export const repeated = (host: string): Effect.Effect<Found, string> => {
  let previous: Found | undefined
  let underWay: Deferred.Deferred<Found, string> | undefined
  const start = (): Deferred.Deferred<Found, string> => {
    const answer = underWay = Deferred.makeUnsafe<Found, string>()
    ask(host, (result) => {
      underWay = undefined
      if (Result.isSuccess(result)) previous = result.success
      Deferred.doneUnsafe(answer, Effect.fromResult(result))
    })
    return answer
  }
  if (!isName(host)) return lookUp(host)
  return Effect.suspend(() =>
    Deferred.await(underWay ?? start()).pipe(
      Effect.timeoutOrElse({
        duration: previous === undefined ? FIRST_WAIT_MILLIS : REFRESH_WAIT_MILLIS,
        orElse: () =>
          Effect.fail(`the DNS lookup of ${host} takes more than ${FIRST_WAIT_MILLIS} ms`)
      }),
      Effect.catch((why) => previous === undefined ? Effect.fail(why) : Effect.succeed(previous))
    )
  )
}
