/** A command refuses what it would not use. No command here comes as far as to a server. */
import { afterEach, assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { writeFileSync } from "node:fs"
import * as Path from "node:path"
import { vi } from "vitest"
import * as CommandFlags from "../../src/cli/CommandFlags.ts"
import * as Flags from "../../src/cli/Flags.ts"
import * as Program from "../../src/cli/Program.ts"
import * as SimOptions from "../../src/cli/sim/SimOptions.ts"
import * as Target from "../../src/cli/Target.ts"
import * as Certificates from "../live/Certificates.ts"
import { temporaryFolder } from "../live/TemporaryFolder.ts"

afterEach(() => {
  vi.unstubAllEnvs()
  // A node listens to SIGHUP for the rest of its process.
  process.removeAllListeners("SIGHUP")
})

/** In `line`, FILE stands for a file with a password, and MISSING for a path without a file. */
const refusalOf = <A, E extends { readonly message: string }>(
  run: (argv: ReadonlyArray<string>) => Effect.Effect<A, E>,
  line: string
) =>
  Effect.gen(function*() {
    const folder = yield* temporaryFolder
    writeFileSync(Path.join(folder, "FILE"), "marker")
    const argv = line.split(" ").map((word) =>
      /^[A-Z]+$/.test(word) ? Path.join(folder, word) : word
    )
    const text = yield* Effect.match(run(argv), {
      onFailure: ({ message }) => message,
      onSuccess: () => ""
    })
    assert.notInclude(text, "marker")
    return text
  })

const target = (argv: ReadonlyArray<string>) =>
  Effect.gen(function*() {
    const given = yield* Effect.fromResult(Flags.given(argv, CommandFlags.operate))
    return yield* Target.of(yield* Flags.read(CommandFlags.operate, given), given)
  })

describe("a command of an operator", () => {
  it.effect.each<readonly [string, RegExp]>([
    ["--at redis://a/3", /names a database/],
    ["--at redis://marker@a", /has a user, but no password/],
    ["--at redis://a --tls-ca FILE", /would not be encrypted/],
    ["--at redis://:marker2@a --password-file FILE", /another user or password/],
    ["--at redis://ann@a --user bob --password-file FILE", /another user or password/],
    ["--user ann --requirepass-file FILE", /--user cannot be used/],
    ["--password-file FILE --requirepass-file FILE", /--requirepass-file cannot be used/],
    ["--users FILE", /Unknown option '--users'/],
    ["--tls-ca=", /--tls-ca: the value is empty/],
    ["--at a:1 --at b:1", /--at is given more than once/],
    ["--tls-ca FILE --tls-ca-cert-file MISSING", /--tls-ca is given more than once/]
  ])(
    "refuses %s",
    ([line, message]) => Effect.map(refusalOf(target, line), (text) => assert.match(text, message))
  )

  it.effect.each([
    "--at a:1 --at a:1",
    "--at redis://a/0",
    "--at redis://a --requirepass-file FILE",
    "--at redis://:marker@a --user ann",
    "--at redis://ann@a --password-file FILE"
  ])("uses all of %s, and accepts the variables of a node", (line) => {
    vi.stubEnv("RAFTCACHE_USERS", "users").stubEnv("RAFTCACHE_REQUIREPASS", "other")
    if (line.includes("redis://")) vi.stubEnv("RAFTCACHE_TLS_CA", "ca.crt")
    return Effect.map(refusalOf(target, line), (text) => assert.isEmpty(text))
  })

  it.effect("prefers the login on its command line to that of a variable", () => {
    vi.stubEnv("RAFTCACHE_PASSWORD", "marker2")
    return Effect.map(refusalOf(target, "--password-file FILE"), (text) => assert.isEmpty(text))
  })
})

describe("a node", () => {
  it.effect("refuses two different passwords", () => {
    vi.stubEnv("RAFTCACHE_REQUIREPASS", "marker2")
    return Effect.map(
      refusalOf(Program.command, "--id n1 --data MISSING --requirepass-file FILE"),
      (text) => assert.include(text, "RAFTCACHE_REQUIREPASS differs from the file")
    )
  })

  /** Without --peers, no node starts. */
  const NODE = "--id n1 --data MISSING"

  it.effect.each<readonly [string, string]>([
    ["RAFTCACHE_PASSWORD", NODE],
    ["RAFTCACHE_PASSWORD_FILE", NODE],
    ["RAFTCACHE_PASSWORD", `${NODE} --join 127.0.0.1:1`],
    ["RAFTCACHE_VERSION", `${NODE} --join 127.0.0.1:1 --password-file FILE`]
  ])("refuses a login if it has no password of its own: %s, %s", ([variable, line]) => {
    vi.stubEnv(variable, "marker")
    return Effect.map(
      refusalOf(Program.command, line),
      (text) => assert.match(text, /without a password. Give it one with --requirepass-file/)
    )
  })

  it.effect("accepts the login of the tools beside its own password", () => {
    vi.stubEnv("RAFTCACHE_PASSWORD", "marker2")
    return Effect.map(
      refusalOf(Program.command, `${NODE} --requirepass-file FILE`),
      (text) => assert.include(text, "--peers")
    )
  })

  describe.runIf(Certificates.hasOpenssl)("with TLS", () => {
    it.effect.each<readonly [string, string]>([
      ["--tls-auth-clients yes", "--peers"],
      ["--tls-auth-clients optional", "without a password"],
      ["--tls optional", "without a password"]
    ])(
      "accepts that login only if all clients need a certificate: %s",
      ([flags, expected]) =>
        Effect.gen(function*() {
          vi.stubEnv("RAFTCACHE_PASSWORD", "marker")
          const { caFile, issue } = Certificates.authority(yield* temporaryFolder)
          const { certFile, keyFile } = issue("node")
          const tls = `--tls-ca ${caFile} --tls-cert ${certFile} --tls-key ${keyFile} ${flags}`
          assert.include(yield* refusalOf(Program.command, `${NODE} ${tls}`), expected)
        })
    )
  })

  it.effect("refuses a password file that is another file", () =>
    Effect.map(
      refusalOf(Program.command, `${NODE} --requirepass-file ${import.meta.filename}`),
      (text) => assert.match(text, /^--requirepass-file: .* has several lines/)
    ))
})

describe("an import", () => {
  it.effect("refuses a second source, which it would not copy", () =>
    Effect.map(
      Effect.flip(Flags.ofCommand(["--from", "a.rdb", "--from", "b.rdb"], CommandFlags.importing)),
      ({ message }) => assert.match(message, /^--from is given more than once. Run one import/)
    ))
})

describe("what has no effect in a mode is refused", () => {
  it.effect.each<readonly [string, string]>([
    ["restore MISSING --check --id n1", "--id cannot be used"],
    ["wal verify --data MISSING --to 2", "--to cannot be used"],
    ["wal keys --data MISSING --json", "--json cannot be used"],
    ["import --from MISSING --from-tls-ca FILE", "--from-tls-ca cannot be used"],
    ["dev --memory --data MISSING", "--data cannot be used"],
    ["hash-password marker", "takes no arguments"],
    ["--id n1 --data MISSING --password-file FILE", "--password-file cannot be used"]
  ])(
    "in %s",
    ([line, message]) =>
      Effect.map(refusalOf(Program.command, line), (text) => assert.include(text, message))
  )

  it.effect("in a simulation of one seed", () =>
    Effect.map(
      refusalOf(SimOptions.read, "--seed 1 --workers 2"),
      (text) => assert.include(text, "--workers cannot be used")
    ))
})
