/**
 * Reads and checks the files with which one end of a connection to a Redis port speaks TLS. OpenSSL
 * ignores much that is wrong with them, such as a list of authorities that is cut off, and explains
 * the rest badly. No message quotes a file, because it may hold a private key.
 */
import { Effect, Result, Struct } from "effect"
import { createPrivateKey, X509Certificate } from "node:crypto"
import { stat } from "node:fs/promises"
import * as Tls from "node:tls"
import type * as Api from "../../api/Connection.ts"
import * as InputFile from "../InputFile.ts"

/** Paths of files in the PEM format. */
export interface Files {
  /** The certificate that this end shows, followed by those of intermediate authorities. */
  readonly certFile?: string | undefined
  /** The private key of that certificate. */
  readonly keyFile?: string | undefined
  /** The authorities by which this end verifies the other one. */
  readonly caFile?: string | undefined
}

/** An application may also give the texts themselves, as it does to `tls.connect`. */
export interface Given extends Omit<Api.Tls, Text>, Partial<Record<Text, string>> {}

type Text = "ca" | "cert" | "key"

/** The options that `tls.createSecureContext` gets as they are given. */
export const CONTEXT_SETTINGS = [
  "ciphers",
  "crl",
  "ecdhCurve",
  "maxVersion",
  "minVersion",
  "passphrase",
  "pfx",
  "secureOptions",
  "secureProtocol",
  "sigalgs"
] as const

export interface Contents {
  readonly context: Tls.SecureContextOptions
  /** When the first certificate of `certFile` expires, or one that vouches for it there. */
  readonly expiresAtMillis: number
  /** When the last of these certificates becomes valid. */
  readonly validFromMillis: number
}

/** Maximum size of a file. The authorities that an operating system trusts take a fifth of it. */
export const FILE_LIMIT_BYTES = 1024 * 1024

const CRL = /-----BEGIN X509 CRL-----[^-]*(?:-----END X509 CRL-----)?/g

const CERTIFICATE = /-----BEGIN (?:TRUSTED )?CERTIFICATE-----[^-]*(?:-----END [A-Z ]+-----)?/g

const BOUNDARY = /-----(BEGIN|END) [A-Z0-9 ]+-----/g

/** OpenSSL skips a block unless its first and its last line stand alone, from the margin on. */
const tidy = (text: string): string =>
  text.replace(BOUNDARY, "\n$&\n").split(/[\r\n]/).map((line) => line.trim())
    .filter((line) => line !== "").join("\n") + "\n"

/** An option of Node.js may be a text, its bytes, or a list of them. Bytes become texts. */
export const itemsOf = (given: unknown): ReadonlyArray<unknown> =>
  [given].flat().map((each) =>
    ArrayBuffer.isView(each) ? new TextDecoder().decode(each as Uint8Array) : each
  )

export const isPem = (item: unknown): item is string =>
  typeof item === "string" && item.includes("-----BEGIN")

const pathsIn = (crl: unknown): ReadonlyArray<string> =>
  [crl].flat().filter((each): each is string => typeof each === "string" && !isPem(each))

const textOf = (what: string, path: string | undefined, text: string | undefined) =>
  Effect.tryPromise({
    try: async (): Promise<string | undefined> => {
      if (path === undefined) return text === undefined ? undefined : tidy(text)
      if (text !== undefined) throw new Error("give either the file or its contents, not both")
      if (/-----BEGIN|\n/.test(path)) throw new Error("give the path of the file, not its contents")
      return tidy(await InputFile.readText(path, FILE_LIMIT_BYTES))
    },
    catch: (cause) => `cannot read the ${what}: ${(cause as Error).message}`
  })

const certificatesOf = (
  text: string,
  where: string
): Result.Result<ReadonlyArray<X509Certificate>, string> => {
  const blocks = text.match(CERTIFICATE)
  if (blocks === null) {
    return Result.fail(`${where} has no certificate. Use a PEM file, with "BEGIN CERTIFICATE"`)
  }
  return Result.try({
    try: () => blocks.map((block) => new X509Certificate(block)),
    catch: () => `${where} has a certificate that is truncated or corrupt. Copy the file again`
  })
}

const keyOf = (text: string, where: string, passphrase = "") =>
  Result.try({
    try: () => createPrivateKey({ key: text, passphrase }),
    catch: () =>
      !text.includes("ENCRYPTED")
        ? `${where} has no complete private key. Use a PEM file, with "BEGIN PRIVATE KEY"`
        : passphrase === ""
        ? `${where} is protected by a passphrase. Remove that with "openssl pkey", or give it ` +
          "as `tls.passphrase` in an application"
        : `${where} cannot be decrypted. Check \`tls.passphrase\``
  })

/** Returns the period in which the whole chain is valid. */
const checkPair = (
  { certFile = "`cert`", keyFile = "`key`", passphrase }: Given,
  cert: string,
  key: string
) =>
  Result.gen(function*() {
    const chain = yield* certificatesOf(cert, `the TLS certificate file ${certFile}`)
    if (!chain[0]!.checkPrivateKey(yield* keyOf(key, `the TLS key file ${keyFile}`, passphrase))) {
      return yield* Result.fail(
        `the TLS key in ${keyFile} does not belong to the first certificate in ${certFile}`
      )
    }
    yield* Result.try({
      try: () => Tls.createSecureContext({ cert, key, passphrase }),
      catch: (cause) =>
        `OpenSSL refuses the certificate in ${certFile}: ${(cause as Error).message}`
    })
    return {
      validFromMillis: Math.max(...chain.map(({ validFrom }) => Date.parse(validFrom))),
      expiresAtMillis: Math.min(...chain.map(({ validTo }) => Date.parse(validTo)))
    }
  })

export const isUsable = (settings: Tls.SecureContextOptions): boolean =>
  Result.isSuccess(Result.try(() => Tls.createSecureContext(settings)))

/** TlsOptions.ts has checked each alone. Only these two depend on others. */
const checkSettings = (settings: Tls.SecureContextOptions): Result.Result<unknown, string> =>
  Result.try({
    try: () => (settings.pfx ?? settings.secureProtocol) && Tls.createSecureContext(settings),
    catch: (cause) =>
      `the TLS options conflict (${(cause as Error).message}). Check that \`passphrase\` ` +
      "belongs to `pfx`, and that no version is set beside `secureProtocol`"
  })

/** Fails with an error message. Without a certificate, the contents are valid at all times. */
export const read = (files: Given): Effect.Effect<Contents, string> =>
  Effect.gen(function*() {
    const cert = yield* textOf("TLS certificate", files.certFile, files.cert)
    const key = yield* textOf("TLS key", files.keyFile, files.key)
    const ca = yield* textOf("TLS authorities", files.caFile, files.ca)
    const where = files.ca === undefined ? `the TLS CA file ${files.caFile}` : "`ca`"
    if (ca !== undefined) yield* Effect.fromResult(certificatesOf(ca, where))
    const settings = Struct.pick(files, [...CONTEXT_SETTINGS]) as Tls.SecureContextOptions
    yield* Effect.fromResult(checkSettings(settings))
    const context: Tls.SecureContextOptions = { ...settings, ca, cert, key }
    if (cert === undefined && key === undefined) {
      return { context, validFromMillis: -Infinity, expiresAtMillis: Infinity }
    }
    if (cert === undefined || key === undefined) {
      return yield* Effect.fail(
        "a TLS certificate (--tls-cert, certFile) and its key (--tls-key, keyFile) work only " +
          "together. Give both"
      )
    }
    return { context, ...yield* Effect.fromResult(checkPair(files, cert, key)) }
  })

/** Returns each list in the option `crl` by itself, because Node.js reads only one of a text. */
export const readRevocations = (crl: unknown): Effect.Effect<Array<string>, string> =>
  Effect.gen(function*() {
    const lists: Array<string> = []
    for (const item of itemsOf(crl || [])) {
      const path = pathsIn(crl).find((each) => each === item)
      const text = yield* textOf("file in tls.crl", path, isPem(item) ? item : undefined)
      const found = text?.match(CRL)
      if (!found || !isUsable({ crl: found })) {
        return yield* Effect.fail(
          `${path ?? "tls.crl"} is not a complete revocation list. Use PEM, with "BEGIN X509 CRL"`
        )
      }
      lists.push(...found)
    }
    return lists
  })

/** A text that changes when one of the files is written or replaced. It costs less than `read`. */
export const versionOf = (
  { caFile, certFile, crl, keyFile }: Files & Pick<Given, "crl">
): Effect.Effect<string> =>
  Effect.promise(async () => {
    const paths = [caFile, certFile, keyFile, ...pathsIn(crl)].filter((path) => path !== undefined)
    const versions = paths.map((path) =>
      stat(path).then(({ ctimeMs, ino, size }) => `${ino} ${ctimeMs} ${size}`, () => "missing")
    )
    return (await Promise.all(versions)).join()
  })
