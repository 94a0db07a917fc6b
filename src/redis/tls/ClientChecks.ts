/**
 * Decides which certificates of clients a server demands, from our options and from those of
 * Node.js. To ignore an unusable option would admit clients that it was meant to keep out.
 */
import { Effect } from "effect"
import * as TlsFiles from "../../live/tls/TlsFiles.ts"
import type { ServerTls } from "../../live/tls/TlsOptions.ts"

/** Node.js serves every client if `rejectUnauthorized` is false, whatever certificate it has. */
export const modeOf = (tls: ServerTls): NonNullable<ServerTls["authClients"]> =>
  tls.authClients ??
    (tls.caFile !== undefined || tls.requestCert && tls.rejectUnauthorized !== false ? "yes" : "no")

/** Whether no client is served without a certificate. */
export const demandsCertificate = (tls: ServerTls | undefined): boolean =>
  tls !== undefined && modeOf(tls) === "yes" && tls.mode !== "optional"

/** Names an option that the others would keep from being carried out. */
const conflictIn = (tls: ServerTls): string | undefined => {
  const { authClients, ca, caFile, crl, rejectUnauthorized, requestCert } = tls
  const mode = modeOf(tls)
  if (ca !== undefined && caFile !== undefined) return "tls has ca and caFile. Give only one"
  if ((crl ?? ca) !== undefined && mode === "no") {
    return `tls.${crl === undefined ? "ca" : "crl"} would keep nobody out, because clients need ` +
      "no certificate. To demand one, give only caFile, or ca with requestCert: true"
  }
  const isOverruled = requestCert === (mode === "no") || rejectUnauthorized === (mode !== "yes")
  return isOverruled && (authClients ?? caFile) !== undefined
    ? "tls.requestCert or tls.rejectUnauthorized contradicts " +
      `tls.${authClients === undefined ? "caFile" : "authClients"}. Use only authClients`
    : undefined
}

/** The options `ca` and `crl`, as far as they are in use. Fails with an error message. */
export const read = (tls: ServerTls): Effect.Effect<TlsFiles.Contents["context"], string> =>
  Effect.gen(function*() {
    const conflict = conflictIn(tls)
    if (conflict !== undefined) return yield* Effect.fail(conflict)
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
