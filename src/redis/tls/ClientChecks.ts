/**
 * Decides which certificates of clients a server demands, from our options and from those of
 * Node.js. To ignore an unusable option would admit clients that it was meant to keep out.
 */
import { Effect } from "effect"
import * as TlsFiles from "../../live/tls/TlsFiles.js"
import type { GivenServerTls } from "../../live/tls/TlsOptions.js"

/** Node.js serves every client if `rejectUnauthorized` is false, whatever certificate it has. */
export const modeOf = (tls: GivenServerTls): NonNullable<GivenServerTls["authClients"]> =>
  tls.authClients ??
    (tls.caFile !== undefined || tls.requestCert && tls.rejectUnauthorized !== false ? "yes" : "no")

export const warningsOf = (tls: GivenServerTls): ReadonlyArray<string> => {
  const ignored = (names: ReadonlyArray<keyof GivenServerTls>, why: string) =>
    names.filter((name) => tls[name] !== undefined)
      .map((name) => `the option tls.${name} is ignored, because ${why}`)
  const unchecked = "clients need no certificate. To demand one, give only caFile, or ca with " +
    "both requestCert and rejectUnauthorized set to true"
  return [
    ...tls.caFile !== undefined
      ? ignored(["ca", "requestCert", "rejectUnauthorized"], "caFile is set")
      : tls.authClients !== undefined
      ? ignored(["requestCert", "rejectUnauthorized"], "authClients is set")
      : [],
    ...modeOf(tls) === "no" ? ignored(["ca", "crl"], unchecked) : []
  ]
}

/** The options `ca` and `crl`, as far as they are in use. Fails with an error message. */
export const read = (tls: GivenServerTls): Effect.Effect<TlsFiles.Contents["context"], string> =>
  Effect.gen(function*() {
    if (modeOf(tls) === "no") return {}
    const crl = yield* TlsFiles.readRevocations(tls.crl)
    if (tls.caFile !== undefined) return { crl }
    const texts = TlsFiles.itemsOf(tls.ca).filter(Boolean)
    // Without authorities, Node.js would accept every certificate from a public one.
    if (texts.length === 0 || !texts.every(TlsFiles.isPem)) {
      return yield* Effect.fail(
        "to verify clients, TLS needs their CA certificate: its text as tls.ca, or its path as " +
          "tls.caFile"
      )
    }
    const { context: { ca } } = yield* TlsFiles.read({ ca: texts.join("\n") })
    return { ca, crl }
  })
