import { assert, describe, it } from "@effect/vitest"
import { Effect, Either, Logger } from "effect"
import { afterEach, vi } from "vitest"
import * as CommandFlags from "../../src/cli/CommandFlags.js"
import * as Flags from "../../src/cli/Flags.js"
import * as Flag from "../../src/live/options/Flag.js"

const flags = {
  data: { ...Flag.text("FOLDER"), isRequired: true },
  heartbeat: { ...Flag.integer(1, 100), default: 50 }
} satisfies Flags.Table

const read = (argv: ReadonlyArray<string>) => Effect.either(Flags.ofCommand(argv, flags))

const refusal = (argv: ReadonlyArray<string>) =>
  Effect.map(read(argv), Either.match({ onLeft: ({ message }) => message, onRight: () => "read" }))

describe("flags", () => {
  afterEach(() => {
    delete process.env.RAFTCACHE_DATA
    delete process.env.RAFTCACHE_HEARTBEAT
  })

  it.effect("override environment variables, which override the defaults", () =>
    Effect.gen(function*() {
      process.env.RAFTCACHE_DATA = "there"
      assert.deepStrictEqual(yield* read([]), Either.right({ data: "there", heartbeat: 50 }))
      process.env.RAFTCACHE_HEARTBEAT = "70"
      assert.deepStrictEqual(
        yield* read(["--data", "here"]),
        Either.right({ data: "here", heartbeat: 70 })
      )
      assert.deepStrictEqual(
        yield* read(["--data=here", "--heartbeat", "90"]),
        Either.right({ data: "here", heartbeat: 90 })
      )
    }))

  it.effect("may contain commas and spaces, also as environment variables", () =>
    Effect.gen(function*() {
      const data = " n1=a:1,n2=b:2 "
      process.env.RAFTCACHE_DATA = data
      assert.deepStrictEqual(yield* read([]), Either.right({ data, heartbeat: 50 }))
      delete process.env.RAFTCACHE_DATA
      assert.deepStrictEqual(yield* read(["--data", data]), Either.right({ data, heartbeat: 50 }))
    }))

  it.effect("that are invalid are reported with the reason", () =>
    Effect.gen(function*() {
      assert.strictEqual(yield* refusal([]), "--data is missing")
      assert.strictEqual(
        yield* refusal(["--data", "x", "--heartbeat", "soon"]),
        `--heartbeat: Expected an integer value but received "soon"`
      )
      assert.strictEqual(
        yield* refusal(["--data", "x", "--heartbeat", "0"]),
        "--heartbeat: Expected a number from 1 to 100"
      )
      assert.strictEqual(
        yield* refusal(["--dat", "x"]),
        "Unknown option '--dat'. Did you mean --data?"
      )
      assert.strictEqual(
        yield* refusal(["--data"]),
        "--data needs a value. If the value comes from a shell variable, check that the variable " +
          `is set. Write a value that begins with "-" as --data=VALUE`
      )
    }))

  it.effect("from environment variables are reported under both names", () =>
    Effect.gen(function*() {
      process.env.RAFTCACHE_HEARTBEAT = "soon"
      assert.strictEqual(
        yield* refusal(["--data", "x"]),
        `--heartbeat: Expected an integer value but received "soon" (from RAFTCACHE_HEARTBEAT)`
      )
    }))
})

describe("a variable as people save it", () => {
  afterEach(() => void vi.unstubAllEnvs())

  const peek = (name: string, text: string, table: Flags.Table = CommandFlags.node) => {
    vi.stubEnv(Flags.toVariable(name), text)
    const warnings: Array<string> = []
    const values = Flags.peek({ [name]: table[name]! }, new Map(), warnings)
    return { value: Either.getOrThrow(values)[name], warnings }
  }

  it.each([
    ["election-timeout", "1s", 1000],
    ["election-timeout", "1e3", 1000],
    ["heartbeat", `"20 ms"\r`, 20],
    ["script-time-limit", "5m", 300_000],
    ["max-memory", "100 mb", 100 << 20],
    ["max-memory", "256Mi", 256 << 20],
    ["max-memory", "1.5GiB # of 4", 1.5 * 2 ** 30],
    ["protected-mode", "False", false],
    ["redis", "'a:1'", { host: "a", port: 1 }],
    ["listen", "a:1\r", "a:1"],
    ["users", `"/no/such/file"\r`, "/no/such/file"]
  ])("works like a clean one: %s=%j", (name, text, value) => {
    assert.deepStrictEqual(peek(name, text), { value, warnings: [] })
  })

  it.each([
    ["requirepass", "marker\n", /line break/],
    ["requirepass", `"marker"`, /quotes/],
    ["requirepass", "marker # new", /comment/],
    ["requirepass", "${marker}", /nothing has replaced/],
    ["data", "marker\r", /line break/],
    ["data", "~/marker", /only a shell/]
  ])("keeps a value that has worked, and warns: %s=%j", (name, text, doubt) => {
    const { value, warnings } = peek(name, text)
    assert.strictEqual(value, text)
    assert.match(warnings.join(), doubt)
    assert.include(warnings.join(), Flags.toVariable(name))
    assert.notInclude(warnings.join(), "marker")
  })

  it("still starts a node if it has a request timeout that the flag refuses", () => {
    const { value, warnings } = peek("request-timeout", "30s")
    assert.strictEqual(value, 5_000)
    assert.match(warnings.join(), /RAFTCACHE_REQUEST_TIMEOUT is ignored.*500 to 5000/)
  })

  it.each(["requirepass", "requirepass-file", "users", "tls-cert", "tls-ca", "data"])(
    "causes a warning if it is empty: %s",
    (name) => {
      const { value, warnings } = peek(name, "")
      assert.isUndefined(value)
      assert.include(warnings.join(), `${Flags.toVariable(name)} is empty`)
    }
  )

  it("is left to the command that can read it", () => {
    assert.isUndefined(peek("from", "redis://:marker@a:1", CommandFlags.wal).value)
    assert.strictEqual(peek("from", "7", CommandFlags.wal).value, 7)
  })

  it.each([
    ["RAFTCACHE_REQUIRE_PASS", /no such variable. Did you mean RAFTCACHE_REQUIREPASS\?/],
    ["raftcache_maxmemory", /Did you mean RAFTCACHE_MAX_MEMORY\?/],
    ["\ufeffRAFTCACHE_ID", /byte-order mark/],
    ["RAFTCACHE_FROM_TLS_CA", /^$/]
  ])("causes a warning if no command has it: %s", (variable, expected) => {
    vi.stubEnv(variable, "marker")
    const lines: Array<string> = []
    const logger = Logger.make(({ message }) => void lines.push(String(message)))
    const warned = Flags.warnOfVariables(CommandFlags.all)
    Effect.runSync(Effect.provide(warned, Logger.replace(Logger.defaultLogger, logger)))
    assert.match(lines.filter((line) => line.startsWith(variable.trim())).join(), expected)
  })
})

describe("the flags of a node", () => {
  it("have different names, and a syntax", () => {
    const { node, ofJoin, ofOptions, ofProcess, ofServer, ofTls } = CommandFlags
    const all = [ofOptions, ofJoin, ofProcess, ofServer, ofTls].flatMap((table) =>
      Object.values(table)
    )
    assert.sameMembers(Object.values(node), all)
    for (const [name, { parse }] of Object.entries(node)) assert.isFunction(parse, name)
  })

  it.each(["--password", "--requirepass"])("do not include %s, which others could see", (flag) => {
    const { message } = Either.getOrThrow(Either.flip(Flags.parse([flag, "x"], CommandFlags.node)))
    assert.match(message, new RegExp(`^Unknown option '${flag}'.* Use ${flag}-file, or set RAFT`))
  })
})
