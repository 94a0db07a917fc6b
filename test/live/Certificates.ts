/** Makes certificates for tests with the program `openssl`, so that no key is committed. */
import { execFileSync } from "node:child_process"
import * as Path from "node:path"
import { isInstalled } from "../Installed.js"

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
}

const NEW_KEY = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"]

const openssl = (words: ReadonlyArray<string>, input?: Buffer): Buffer =>
  execFileSync("openssl", words, { input, stdio: "pipe" })

/** A new certificate authority, with its files in `folder`. */
export const authority = (folder: string, title = "ca"): Authority => {
  const pairOf = (name: string): Pair => ({
    certFile: Path.join(folder, `${name}.crt`),
    keyFile: Path.join(folder, `${name}.key`)
  })
  const request = (name: string) =>
    ["req", ...NEW_KEY, "-subj", `/CN=${name}`, "-keyout", pairOf(name).keyFile] as const
  const own = pairOf(title)
  openssl([...request(title), "-x509", "-days", "3650", "-out", own.certFile])
  return {
    caFile: own.certFile,
    issue: (name, { days = 30, names = "IP:127.0.0.1,DNS:localhost" } = {}) => {
      const pair = pairOf(name)
      const signer = ["-CA", own.certFile, "-CAkey", own.keyFile, "-copy_extensions", "copy"]
      openssl(
        ["x509", "-req", ...signer, "-days", String(days), "-out", pair.certFile],
        openssl([...request(name), "-addext", `subjectAltName=${names}`])
      )
      return pair
    }
  }
}
