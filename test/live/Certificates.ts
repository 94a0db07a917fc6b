/**
 * Makes certificates for tests with the program `openssl`, so that no key is committed. On macOS
 * that is LibreSSL, which copies no extensions from a request, chooses no serial number, and has
 * other defaults for curves, digests and authorities. So all of these are given.
 */
import { execFileSync } from "node:child_process"
import { generateKeyPairSync, randomInt } from "node:crypto"
import { writeFileSync } from "node:fs"
import * as Path from "node:path"
import { isInstalled } from "../Installed.ts"

export const hasOpenssl = isInstalled("openssl")

export interface Pair {
  readonly certFile: string
  readonly keyFile: string
}

export interface Subject {
  /** As in the extension `subjectAltName`. By default, the loopback interface. */
  readonly names?: string
  /** How long the certificate is valid. Below 0, it has expired. */
  readonly days?: number
}

export interface Authority {
  readonly caFile: string
  /** A certificate for servers and clients, in files that are named after `name`. */
  readonly issue: (name: string, subject?: Subject) => Pair
  /** Returns the path of a revocation list that has only this certificate. */
  readonly revoke: (pair: Pair) => string
}

const newKey = (): string | Buffer =>
  generateKeyPairSync("ec", { namedCurve: "prime256v1" }).privateKey
    .export({ type: "pkcs8", format: "pem" })

const openssl = (words: ReadonlyArray<string>, input?: Buffer): Buffer =>
  execFileSync("openssl", words, { input, stdio: "pipe" })

/** A new certificate authority, with its files in `folder`. */
export const authority = (folder: string, title = "ca"): Authority => {
  const pairOf = (name: string): Pair => ({
    certFile: Path.join(folder, `${name}.crt`),
    keyFile: Path.join(folder, `${name}.key`)
  })
  const make = (name: string, days: number, extension: string, signer: Array<string>): Pair => {
    const { certFile, keyFile } = pairOf(name)
    const extensionFile = Path.join(folder, `${name}.ext`)
    writeFileSync(keyFile, newKey(), { mode: 0o600 })
    writeFileSync(extensionFile, `${extension}\n`)
    const fields = ["-days", String(days), "-set_serial", String(randomInt(1, 2 ** 47))]
    openssl(
      [
        "x509",
        "-req",
        "-sha256",
        ...signer,
        ...fields,
        "-extfile",
        extensionFile,
        "-out",
        certFile
      ],
      openssl(["req", "-new", "-sha256", "-subj", `/CN=${name}`, "-key", keyFile])
    )
    return { certFile, keyFile }
  }
  const own = pairOf(title)
  make(title, 3650, "basicConstraints=critical,CA:TRUE", ["-signkey", own.keyFile])
  return {
    caFile: own.certFile,
    revoke: ({ certFile }) => {
      const [config, index, list] = [`${certFile}.cnf`, `${certFile}.index`, `${certFile}.crl`]
      writeFileSync(index, "")
      writeFileSync(config, `[ca]\ndefault_ca=own\n[own]\ndatabase=${index}\ndefault_md=sha256\n`)
      const ca = ["ca", "-config", config, "-cert", own.certFile, "-keyfile", own.keyFile]
      openssl([...ca, "-revoke", certFile])
      openssl([...ca, "-gencrl", "-crldays", "30", "-out", list])
      return list
    },
    issue: (name, { days = 30, names = "IP:127.0.0.1,DNS:localhost" } = {}) =>
      make(name, days, `subjectAltName=${names}`, ["-CA", own.certFile, "-CAkey", own.keyFile])
  }
}
