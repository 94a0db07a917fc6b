/** What a server does with a certificate that is not yet valid. */
import { afterEach, assert, describe, it, vi } from "@effect/vitest"
import { Effect, Logger } from "effect"
import { TestClock } from "effect/testing"
import { X509Certificate } from "node:crypto"
import { readFileSync, renameSync, writeFileSync } from "node:fs"
import * as SystemTime from "../../../src/live/SystemTime.ts"
import type * as Transport from "../../../src/live/Transport.ts"
import * as ClientTls from "../../../src/redis/tls/ClientTls.ts"
import * as Certificates from "../../live/Certificates.ts"
import { temporaryFolder } from "../../live/TemporaryFolder.ts"

const DAY_MILLIS = 86_400_000

const utcTimeOf = (millis: number): string =>
  new Date(millis).toISOString().replace(/^..|[-:T]|\.\d+/g, "")

/** The certificate with another period. That breaks its signature, which only clients check. */
const during = (file: string, fromMillis: number, toMillis: number): string => {
  const { raw, validFrom, validTo } = new X509Certificate(readFileSync(file))
  const changed = Buffer.from(raw)
  changed.write(utcTimeOf(fromMillis), raw.indexOf(utcTimeOf(Date.parse(validFrom))))
  changed.write(utcTimeOf(toMillis), raw.indexOf(utcTimeOf(Date.parse(validTo))))
  return new X509Certificate(changed).toString()
}

/** Starts on day 0, with a certificate that is valid between two days. */
const start = (fromDay: number, toDay: number) =>
  Effect.gen(function*() {
    const { caFile, issue } = Certificates.authority(yield* temporaryFolder)
    const { certFile: issued, keyFile } = issue("node")
    const certFile = `${issued}.served`
    const at = (day: number): number => Date.UTC(2030, 0) + day * DAY_MILLIS
    const clock = vi.spyOn(SystemTime, "nowMillis").mockReturnValue(at(0))
    const replace = (from: number, to: number, issuerFrom = -1): void => {
      const chain = during(issued, at(from), at(to)) + during(caFile, at(issuerFrom), at(999))
      writeFileSync(`${certFile}.new`, chain)
      renameSync(`${certFile}.new`, certFile)
    }
    replace(fromDay, toDay)
    const lines: Array<string> = []
    const logged = Logger.layer([
      Logger.make(({ logLevel, message }) =>
        lines.push(`${logLevel.toUpperCase()} ${String(message)}`)
      )
    ])
    const tls = (yield* Effect.provide(ClientTls.make({ certFile, keyFile }), logged))!
    const listener = { setSecureContext: () => {} } as unknown as Transport.Listener
    yield* Effect.forkScoped(Effect.provide(tls.follow(listener), logged))
    return {
      replace,
      setDay: (day: number) => void clock.mockReturnValue(at(day)),
      lastDayInUse: () => (tls.expiresAtMillis - at(0)) / DAY_MILLIS,
      nextLine: Effect.gen(function*() {
        while (lines.length === 0) yield* TestClock.adjust(ClientTls.CHECK_MILLIS)
        return lines.shift()!
      })
    }
  })

const KEPT = /^ERROR the previous TLS certificate stays in use: .* not valid before 2030-01-06T/
const TAKEN = /^INFO reloaded the TLS files/
const WARNING = /^WARN the TLS certificate in .* is not valid before 2030-01-06T/

afterEach(() => void vi.restoreAllMocks())

describe.runIf(Certificates.hasOpenssl)("a certificate that is not yet valid", () => {
  it.effect.each([[5, -1], [-1, 5]] as const)(
    "is taken when it and its issuer are valid, from the days %j",
    ([from, issuerFrom]) =>
      Effect.gen(function*() {
        const { lastDayInUse, nextLine, replace, setDay } = yield* start(-1, 10)
        replace(from, 30, issuerFrom)
        assert.match(yield* nextLine, KEPT)
        assert.strictEqual(lastDayInUse(), 10)
        setDay(5)
        assert.match(yield* nextLine, TAKEN)
        assert.strictEqual(lastDayInUse(), 30)
      })
  )

  it.effect("is taken with a warning when the working one expires", () =>
    Effect.gen(function*() {
      const { nextLine, replace, setDay } = yield* start(-1, 2)
      replace(5, 30)
      assert.match(yield* nextLine, KEPT)
      setDay(2)
      assert.match(yield* nextLine, TAKEN)
      assert.match(yield* nextLine, WARNING)
    }))

  it.effect("is taken with a warning at the start, and in place of another such one", () =>
    Effect.gen(function*() {
      const { nextLine, replace } = yield* start(5, 10)
      assert.match(yield* nextLine, WARNING)
      replace(5, 30)
      assert.match(yield* nextLine, TAKEN)
      assert.match(yield* nextLine, WARNING)
    }))
})
