/** What is said about files that are not fit for TLS. */
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { createPrivateKey } from "node:crypto"
import { readFileSync, writeFileSync } from "node:fs"
import * as Path from "node:path"
import * as TlsFiles from "../../../src/live/tls/TlsFiles.ts"
import * as Certificates from "../Certificates.ts"
import { temporaryFolder } from "../TemporaryFolder.ts"

const DAY_MILLIS = 24 * 60 * 60 * 1000

describe.runIf(Certificates.hasOpenssl)("the files for TLS", () => {
  it.effect("say when the certificate expires", () =>
    Effect.gen(function*() {
      const { caFile, issue } = Certificates.authority(yield* temporaryFolder)
      const { expiresAtMillis } = yield* TlsFiles.read({ ...issue("node", { days: 7 }), caFile })
      assert.strictEqual(Math.round((expiresAtMillis - Date.now()) / DAY_MILLIS), 7)
    }))

  it.effect("give OpenSSL every authority, however the file was saved", () =>
    Effect.gen(function*() {
      const folder = yield* temporaryFolder
      const [one, other] = ["one", "other"].map((name) =>
        readFileSync(Certificates.authority(folder, name).caFile, "utf8")
      )
      const saved = [
        one!.trimEnd() + other,
        `\ufeff${one}\ufeff${other}`,
        (one! + other).replace(/^/gm, "    ").replaceAll("\n", " \r\n")
      ]
      for (const contents of saved) {
        const caFile = Path.join(folder, "saved")
        writeFileSync(caFile, contents)
        assert.strictEqual((yield* TlsFiles.read({ caFile })).context.ca, one! + other)
      }
    }))

  it.effect("are refused with one line that names the cause and shows no key", () =>
    Effect.gen(function*() {
      const folder = yield* temporaryFolder
      const { caFile, issue } = Certificates.authority(folder)
      const good = { ...issue("node"), caFile }
      const cert = readFileSync(good.certFile, "utf8")
      const key = readFileSync(good.keyFile, "utf8")
      const file = (name: string, text: string | Buffer): string => {
        writeFileSync(Path.join(folder, name), text)
        return Path.join(folder, name)
      }
      const locked = createPrivateKey(key)
        .export({ type: "pkcs8", format: "pem", cipher: "aes-128-cbc", passphrase: "words" })
      const cases: ReadonlyArray<readonly [TlsFiles.Files, RegExp]> = [
        [{ certFile: Path.join(folder, "missing") }, /cannot read the TLS certificate: ENOENT/],
        [{ certFile: folder }, /EISDIR/],
        [{ caFile: file("large", "x".repeat(TlsFiles.FILE_LIMIT_BYTES + 1)) }, /of at most/],
        [{ certFile: good.keyFile }, /node.key has no certificate/],
        [{ certFile: file("chain", cert + cert.slice(0, 200)) }, /chain has a .* truncated/],
        [{ caFile: file("empty", "") }, /CA file .*empty has no certificate/],
        [
          { caFile: file("wide", Buffer.from(cert, "utf16le")) },
          /TLS authorities.*Save it as UTF-8/
        ],
        [{ keyFile: good.certFile }, /node.crt has no complete private key/],
        [{ keyFile: file("half", key.slice(0, 100)) }, /half has no complete private key/],
        [{ keyFile: file("locked", locked) }, /locked is protected by a passphrase/],
        [{ keyFile: issue("other").keyFile }, /other.key does not belong to/],
        [{ keyFile: key }, /give the path of the file, not its contents/],
        [{ keyFile: undefined }, /work only together/]
      ]
      for (const [wrong, expected] of cases) {
        const message = yield* Effect.flip(TlsFiles.read({ ...good, ...wrong }))
        assert.match(message, expected)
        assert.notInclude(message, "\n")
        assert.notInclude(message, key.split("\n")[1]!)
      }
    }))
})
