/**
 * The secret that the nodes of a cluster share. With it, a connection between two nodes is TLS 1.3
 * with a pre-shared key, in which each end proves that it has the secret (docs/adr/0028-secret.md).
 * No message of this file may contain a secret, or a text that was meant to be one.
 */
import { Result } from "effect"
import { hkdfSync } from "node:crypto"
import type { ConnectTls, ListenTls } from "../Transport.ts"

/**
 * The steps by which a running cluster changes to TLS. A node works with the neighbouring steps,
 * and at `accept` with nodes that have no secret.
 */
export const modes = ["accept", "send", "require"] as const
export type Mode = typeof modes[number]

/** A recorded handshake lets an attacker try secrets at leisure, so a secret must be long. */
export const CHARACTERS_MIN = 32
export const CHARACTERS_LIMIT = 1024

/** The old and the new one, while a cluster changes its secret. */
export const SECRETS_LIMIT = 2

const MAKE_ONE = `Make a secret with "openssl rand -hex 32"`

/** Reads one secret from each line that is not blank. A failure says what is wrong. */
export const parse = (text: string): Result.Result<ReadonlyArray<string>, string> => {
  const secrets = text.split("\n").map((line) => line.trim()).filter((line) => line !== "")
  const problem = problemOf(secrets)
  return problem === undefined ? Result.succeed(secrets) : Result.fail(`${problem}. ${MAKE_ONE}`)
}

const problemOf = (secrets: ReadonlyArray<string>): string | undefined => {
  if (secrets.length === 0) return "it is empty"
  if (secrets.length > SECRETS_LIMIT) {
    return "it has more than two lines, but must have one secret, or two during a change"
  }
  for (const [at, secret] of secrets.entries()) {
    const name = secrets.length === 1 ? "the secret" : `the ${at === 0 ? "first" : "second"} secret`
    // This also refuses a comment, which would be a secret that anybody can guess.
    if (!/^[!-~]+$/.test(secret)) {
      return `${name} has a space, or a character beyond printable ASCII`
    }
    if (secret.length < CHARACTERS_MIN) return `${name} has fewer than ${CHARACTERS_MIN} characters`
    if (secret.length > CHARACTERS_LIMIT) {
      return `${name} has more than ${CHARACTERS_LIMIT} characters`
    }
  }
  return undefined
}

/** How a node with a secret makes and accepts connections. */
export interface Protection {
  /** Undefined if the node dials in the clear. */
  readonly dial: ConnectTls | undefined
  readonly accept: ListenTls["options"]
  readonly acceptsClear: boolean
}

/** The key belongs to SHA-256, the hash of this suite. */
const SUITE = { minVersion: "TLSv1.3", ciphers: "TLS_AES_128_GCM_SHA256" } as const
const KEY_BYTES = 32
const KEY_NAME_BYTES = 8

/** The labels are a part of the protocol: with others, the nodes of two versions cannot connect. */
const keyOf = (secret: string) => {
  const derive = (label: string, bytes: number): Buffer =>
    Buffer.from(hkdfSync("sha256", secret, "", label, bytes))
  return {
    psk: derive("raftcache peer key", KEY_BYTES),
    // Sent in the clear, so that the other end knows which of its keys to use.
    identity: derive("raftcache peer key name", KEY_NAME_BYTES).toString("hex")
  }
}

/** The node dials with the first of `secrets`, and accepts all. */
export const protection = (secrets: ReadonlyArray<string>, mode: Mode = "require"): Protection => {
  const keys = secrets.map(keyOf)
  // Neither `pskCallback` may throw: some versions of Node.js end the process (CVE-2026-21637).
  const dial: ConnectTls = {
    ...SUITE,
    pskCallback: () => keys[0]!,
    // A server without the key may show a certificate instead. Only then is this function called.
    checkServerIdentity: () => Object.assign(new Error("a certificate"), { code: "CERTIFICATE" }),
    // Stated, because NODE_TLS_REJECT_UNAUTHORIZED changes the default.
    rejectUnauthorized: true
  }
  return {
    dial: mode === "accept" ? undefined : dial,
    // Without a certificate, no handshake can succeed but one with a key.
    accept: {
      ...SUITE,
      pskCallback: (_, name) => keys.find(({ identity }) => identity === name)?.psk ?? null
    },
    acceptsClear: mode !== "require"
  }
}

const GIVE_ALL = "Give all nodes the same --cluster-secret-file (option secret)"

const BY_STEPS = `${GIVE_ALL}. To add a secret to a running cluster, restart all nodes with ` +
  "--cluster-tls accept, then send, then require"

/** Why a node refuses a hello in the clear. Both ends log it. */
export const notEncrypted = (nodeId: string): string =>
  `${nodeId} requires the cluster's secret, and this connection does not use it. ${BY_STEPS}`

/** Why a node without a secret refuses TLS. */
export const NO_SECRET = `the other side speaks TLS, and this node has no secret. ${BY_STEPS}`

/** Why a node refuses a TLS handshake. `cause` is in the words of OpenSSL. */
export const wrongSecret = (cause: string): string =>
  `it has none of this node's secrets (TLS: ${cause}). ${GIVE_ALL}`

export interface Explanation {
  readonly reason: "WrongSecret" | "NoSecret" | "TlsAborted"
  readonly message: string
}

/** Says why dialling with a secret has failed with this code of Node.js, if TLS is the cause. */
export const explain = (code: string | undefined): Explanation | undefined => {
  if (code === undefined) return undefined
  if (code === "ECONNRESET") {
    const message = "it closed the connection during the TLS handshake, so it may be shutting " +
      "down, or its version may be too old for a cluster secret"
    return { reason: "TlsAborted", message }
  }
  if (code.includes("_ALERT_")) {
    return { reason: "WrongSecret", message: `it does not accept this node's secret. ${GIVE_ALL}` }
  }
  if (/CERT|SIGNATURE/.test(code)) {
    const message = "it shows a certificate instead of the cluster's secret, so it is not a node " +
      "of this cluster. Check the address"
    return { reason: "WrongSecret", message }
  }
  if (!code.startsWith("ERR_SSL_")) return undefined
  const message = `it answers without TLS, so it has no secret, or is not a node. ${BY_STEPS}`
  return { reason: "NoSecret", message }
}
