import { assert, describe, it } from "@effect/vitest"
import { Effect, Result } from "effect"
import { afterEach, vi } from "vitest"
import * as CommandFlags from "../../src/cli/CommandFlags.ts"
import * as Flags from "../../src/cli/Flags.ts"
import * as Flag from "../../src/live/options/Flag.ts"

const flags = {
  data: { ...Flag.text("FOLDER"), isRequired: true },
  heartbeat: { ...Flag.integer(1, 100), default: 50 }
} satisfies Flags.Table

const read = (argv: ReadonlyArray<string>) => Effect.result(Flags.ofCommand(argv, flags))

const refusal = (argv: ReadonlyArray<string>) =>
  Effect.map(
    read(argv),
    Result.match({ onFailure: ({ message }) => message, onSuccess: () => "read" })
  )

describe("flags", () => {
  afterEach(() => {
    delete process.env.RAFTCACHE_DATA
    delete process.env.RAFTCACHE_HEARTBEAT
  })

  it.effect("override environment variables, which override the defaults", () =>
    Effect.gen(function*() {
      process.env.RAFTCACHE_DATA = "there"
      assert.deepStrictEqual(yield* read([]), Result.succeed({ data: "there", heartbeat: 50 }))
      process.env.RAFTCACHE_HEARTBEAT = "70"
      assert.deepStrictEqual(
        yield* read(["--data", "here"]),
        Result.succeed({ data: "here", heartbeat: 70 })
      )
      assert.deepStrictEqual(
        yield* read(["--data=here", "--heartbeat", "90"]),
        Result.succeed({ data: "here", heartbeat: 90 })
      )
    }))

  it.effect("may contain commas and spaces, also as environment variables", () =>
    Effect.gen(function*() {
      const data = " n1=a:1,n2=b:2 "
      process.env.RAFTCACHE_DATA = data
      assert.deepStrictEqual(yield* read([]), Result.succeed({ data, heartbeat: 50 }))
      delete process.env.RAFTCACHE_DATA
      assert.deepStrictEqual(yield* read(["--data", data]), Result.succeed({ data, heartbeat: 50 }))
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
    return { value: Result.getOrThrow(values)[name], warnings }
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
    ["password", "${marker}", /nothing has replaced/]
  ])("keeps a value that has worked, and warns: %s=%j", (name, text, doubt) => {
    const { value, warnings } = peek(name, text)
    assert.strictEqual(value, text)
    assert.match(warnings.join(), doubt)
    assert.include(warnings.join(), Flags.toVariable(name))
    assert.notInclude(warnings.join(), "marker")
  })

  const refused = (name: string, text: string): string => {
    vi.stubEnv(Flags.toVariable(name), text)
    const values = Flags.peek({ [name]: CommandFlags.node[name]! }, new Map())
    return Result.getOrThrow(Result.flip(values)).message
  }

  it("is refused if the flag refuses its value", () =>
    assert.match(refused("request-timeout", "30s"), /500 to 5000.*RAFTCACHE_REQUEST_TIMEOUT/))

  it.each(["requirepass", "requirepass-file", "users", "tls-cert", "tls-ca", "data"])(
    "is refused if it is empty: %s",
    (name) => assert.match(refused(name, ""), /is empty.*check that the variable is set/)
  )

  it.each(["", " ", `""`, "mb", "Gi", "s", "ms"])(
    "is no number, size or time if it is %j",
    (text) => {
      const accepting = CommandFlags.all.flatMap((table) => Object.entries(Flags.byName(table)))
        .filter(([, { parse }]) => typeof Result.getOrUndefined(parse(text)) === "number")
      assert.deepStrictEqual(accepting.map(([name]) => name), [])
    }
  )

  it.each(["${marker}", `"$(marker)"\r`, `""`, " # marker"])(
    "is refused as the password of a node if it is the placeholder %j",
    (text) => {
      assert.match(refused("requirepass", text), /^RAFTCACHE_REQUIREPASS: .* others could guess it/)
      assert.notInclude(refused("requirepass", text), "marker")
    }
  )

  it.each(["peers", "join", "listen", "replaces"])(
    "is not set if a template for all nodes leaves it empty: %s",
    (name) => assert.deepStrictEqual(peek(name, ""), { value: undefined, warnings: [] })
  )

  it("is left to the command that can read it", () => {
    assert.isUndefined(peek("from", "redis://:marker@a:1", CommandFlags.wal).value)
    assert.strictEqual(peek("from", "7", CommandFlags.wal).value, 7)
  })

  const mistakeIn = (variable: string, value: string): string => {
    // The variables that steer this test run are not under test.
    for (const name of Object.keys(process.env).filter((name) => name.startsWith("RAFTCACHE_"))) {
      vi.stubEnv(name, undefined)
    }
    vi.stubEnv(variable, value)
    const checked = Effect.runSync(Effect.result(Flags.checkVariables(CommandFlags.all)))
    return Result.isFailure(checked) ? checked.failure.message : ""
  }

  it.each([
    ["RAFTCACHE_REQUIRE_PASS", /no such variable. Did you mean RAFTCACHE_REQUIREPASS\?/],
    ["RAFTCACHE_TLS_CA_FILE", /Did you mean RAFTCACHE_TLS_CA\?/],
    ["RAFTCACHE_DATA_DIR", /Did you mean RAFTCACHE_DATA\?/],
    ["RAFTCACHE_REDIS_PORT", /Did you mean RAFTCACHE_REDIS\?/],
    ["raftcache_maxmemory", /Did you mean RAFTCACHE_MAX_MEMORY\?/],
    ["\ufeffRAFTCACHE_ID", /byte-order mark/]
  ])("is refused if its name is only near one of ours: %s", (variable, expected) => {
    assert.match(mistakeIn(variable, "marker"), expected)
    assert.notInclude(mistakeIn(variable, "marker"), "marker")
  })

  it.each([
    ["RAFTCACHE_REQUIRE_PASSWORD", "RAFTCACHE_REQUIREPASS?"],
    ["RAFTCACHE_PASWORD", "RAFTCACHE_PASSWORD, or RAFTCACHE_REQUIREPASS for a node's own"],
    ["RAFTCACHE_ACL_FILE", "RAFTCACHE_USERS?"],
    ["RAFTCACHE_CERT_FILE", "RAFTCACHE_TLS_CERT?"]
  ])(
    "that asks for a protection is led to the one that gives it: %s",
    (variable, meant) => assert.include(String(mistakeIn(variable, "x")), `Did you mean ${meant}`)
  )

  it.each([
    ["RAFTCACHE_FROM_TLS_CA", "ca.crt"],
    ["RAFTCACHE_VERSION", "1.0.0"],
    ["RAFTCACHE_URL", "redis://a"],
    ["RAFTCACHE_UID", "1000"],
    ["RAFTCACHE_NAME", "/web/raftcache"],
    ["RAFTCACHE_SERVICE_PORT_REDIS", "6379"],
    ["RAFTCACHE_PEERS_SERVICE_HOST", "10.0.0.1"],
    ["RAFTCACHE_PORT_6379_TCP_ADDR", "10.0.0.1"],
    ["RAFTCACHE_REDIS_PORT", "tcp://10.0.0.1:6379"]
  ])(
    "is left to another command or program: %s=%s",
    (variable, value) => assert.isEmpty(mistakeIn(variable, value))
  )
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
    const { message } = Result.getOrThrow(Result.flip(Flags.parse([flag, "x"], CommandFlags.node)))
    assert.match(message, new RegExp(`^Unknown option '${flag}'.* Use ${flag}-file, or set RAFT`))
  })
})
