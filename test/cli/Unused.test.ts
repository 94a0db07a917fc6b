/** What a command is given and does not use. No command here comes as far as to a server. */
import { afterEach, assert, describe, it } from "@effect/vitest"
import { Effect, Logger } from "effect"
import { writeFileSync } from "node:fs"
import * as Path from "node:path"
import { vi } from "vitest"
import * as CommandFlags from "../../src/cli/CommandFlags.js"
import * as Flags from "../../src/cli/Flags.js"
import * as Program from "../../src/cli/Program.js"
import * as SimOptions from "../../src/cli/sim/SimOptions.js"
import * as Target from "../../src/cli/Target.js"
import * as NodeOptions from "../../src/live/NodeOptions.js"
import { temporaryFolder } from "../live/TemporaryFolder.js"

afterEach(() => void vi.unstubAllEnvs())

/** In `line`, FILE stands for a file with a password, and MISSING for a path without a file. */
const warningsOf = <A, E>(
  run: (argv: ReadonlyArray<string>) => Effect.Effect<A, E>,
  line: string
) =>
  Effect.gen(function*() {
    const folder = yield* temporaryFolder
    writeFileSync(Path.join(folder, "FILE"), "marker")
    const argv = line.split(" ").map((word) =>
      /^[A-Z]+$/.test(word) ? Path.join(folder, word) : word
    )
    const lines: Array<string> = []
    const logger = Logger.make(({ message }) => void lines.push(String(message)))
    yield* Effect.provide(Effect.either(run(argv)), Logger.replace(Logger.defaultLogger, logger))
    assert.notInclude(lines.join(), "marker")
    return lines.join("\n")
  })

const target = (argv: ReadonlyArray<string>) =>
  Effect.gen(function*() {
    const given = yield* Flags.given(argv, CommandFlags.operate)
    return yield* Target.of(yield* Flags.read(CommandFlags.operate, given), given)
  })

describe("a command of an operator", () => {
  it.scoped.each<readonly [string, RegExp]>([
    ["--at redis://a/3", /the database 3 in the URL is ignored/],
    ["--at redis://marker@a", /the user in the URL is ignored/],
    ["--at redis://a --tls-ca FILE", /nothing is encrypted/],
    ["--at redis://:marker2@a --password-file FILE", /the password .* is ignored/],
    ["--at redis://ann@a --user bob --password-file FILE", /the user .* is ignored/],
    ["--user ann --requirepass-file FILE", /--user is ignored/],
    ["--password-file FILE --requirepass-file FILE", /--requirepass-file is ignored/],
    ["--users FILE", /--users is ignored/],
    ["--at a:1 --at b:1", /--at is given more than once/],
    ["--tls-ca FILE --tls-ca-cert-file MISSING", /--tls-ca is given more than once/]
  ])(
    "warns of %s",
    ([line, warning]) => Effect.map(warningsOf(target, line), (text) => assert.match(text, warning))
  )

  it.scoped.each([
    "--at a:1 --at a:1",
    "--at redis://:marker@a --user ann",
    "--at redis://ann@a --password-file FILE"
  ])("uses all of %s, and accepts the variables of a node", (line) => {
    vi.stubEnv("RAFTCACHE_USERS", "users").stubEnv("RAFTCACHE_REQUIREPASS", "other")
    return Effect.map(warningsOf(target, line), (text) => assert.isEmpty(text))
  })

  it.scoped("warns of a variable whose secret a file replaces", () => {
    vi.stubEnv("RAFTCACHE_PASSWORD", "marker2")
    return Effect.map(
      warningsOf(target, "--password-file FILE"),
      (text) => assert.include(text, "RAFTCACHE_PASSWORD is ignored")
    )
  })
})

describe("an import", () => {
  it.effect("refuses a second source, which it would not copy", () =>
    Effect.map(
      Effect.flip(Flags.ofCommand(["--from", "a.rdb", "--from", "b.rdb"], CommandFlags.importing)),
      ({ message }) => assert.match(message, /^--from is given more than once. Run one import/)
    ))
})

describe("what has no effect in a mode causes a warning", () => {
  it.scoped.each<readonly [string, ReadonlyArray<string>]>([
    ["restore MISSING --check --data MISSING --id n1 --listen a:1", ["--data", "--id", "--listen"]],
    ["wal verify --data MISSING --from 1 --to 2 --lines 3", ["--from", "--to", "--lines"]],
    ["import --from MISSING --from-tls-ca FILE", ["--from-tls-ca"]],
    ["--id n1 --data MISSING --user ann --password-file FILE", ["--user", "--password-file"]]
  ])(
    "in %s",
    ([line, flags]) =>
      Effect.map(
        warningsOf(Program.command, line),
        (text) => assert.deepStrictEqual<unknown>(text.match(/^\S+(?= is ignored)/gm), flags)
      )
  )

  it.scoped("in a simulation of one seed", () =>
    Effect.map(
      warningsOf(SimOptions.read, "--seed 1 --workers 2"),
      (text) => assert.include(text, "--workers is ignored")
    ))

  it.effect("in the addresses of join", () =>
    Effect.gen(function*() {
      const join = { at: "redis://a/2,b:1", listen: "c:1", tls: { minVersion: "TLSv1.3" } }
      const { warnings } = yield* NodeOptions.validate({ id: "n1", data: "data", join }, "open")
      assert.match(
        warnings.join("\n"),
        /^join: the database 2 .*\njoin: .* nothing is encrypted.*$/
      )
    }))
})
