/** The options of a node, as a program without types may write them. */
import { assert, describe, it } from "@effect/vitest"
import { Duration, Either, Redacted } from "effect"
import * as NodeOptions from "../../../src/live/NodeOptions.js"
import type { Entrance } from "../../../src/live/options/OptionCheck.js"
import * as OptionTable from "../../../src/live/options/OptionTable.js"
import type * as Promised from "../../../src/promise/index.js"

// The table has a row for each option of the public types, and no other.
type Names = keyof Promised.Options | keyof NodeOptions.Options
OptionTable.table satisfies Record<Names, unknown>
Object.keys(OptionTable.table) as Array<keyof OptionTable.Checked> satisfies Array<Names>

const least = { id: "n1", peers: "n1=a:1,n2=b:2", data: "folder" }

const validate = (more: object, entrance: Entrance = "open") =>
  NodeOptions.validate({ ...least, ...more }, entrance)

const accepted = (more: object, entrance?: Entrance) => Either.getOrThrow(validate(more, entrance))

const defaults = accepted({}).options

describe("the options of a node", () => {
  it.each<readonly [object, Partial<OptionTable.Checked>]>([
    [{ Sync: "EverySec" }, { sync: "everysec" }],
    [{ max_memory_policy: "allkeys_lru" }, { maxMemoryPolicy: "allkeys-lru" }],
    [{ sync: null, bind: undefined, redis: false, unknown: undefined }, {}],
    [{ electionTimeout: "900", heartbeat: "20ms" }, { electionTimeout: 900, heartbeat: 20 }],
    [{ requestTimeout: "1.5s" }, { requestTimeout: 1500 }],
    [{ requestTimeout: "2 Seconds" }, { requestTimeout: 2000 }],
    [{ requestTimeout: Duration.infinity }, { requestTimeout: Infinity }],
    [{ maxMemoryBytes: "2 MB", featureLevel: "3" }, { maxMemoryBytes: 2 << 20, featureLevel: 3 }],
    [{ bind: { host: "::", port: 9 } }, { bind: "[::]:9" }],
    [{ redis: { Port: "6379" } }, { redis: { port: 6379, host: "127.0.0.1" } }],
    [{ peers: "n1=a:1,n2=b:2," }, {}],
    [{ peers: " n1 = a:1 , n2 = b : 2 " }, {}],
    [{ peers: "n1=a:1 n2=b:2" }, {}],
    [{ peers: "n1=a:1;\r\nn2=tcp://b:2\n" }, {}],
    [{ peers: ["n1=a:1", { id: "n2", host: "b", port: "2" }] }, {}],
    [{ peers: { n1: "a:1", n2: { host: "b", port: 2 } } }, {}]
  ])("may be spelt %j", (given, meant) => {
    const { options, warnings } = accepted(given)
    assert.deepStrictEqual(options, { ...defaults, ...meant })
    assert.deepStrictEqual(warnings, [])
    assert.deepStrictEqual(accepted(options).options, options)
  })

  it("have every choice in any letter case", () => {
    const choices = Object.entries(OptionTable.table).flatMap(([name, { kind }]) =>
      (kind.choices ?? []).map((choice) => [name, choice] as const)
    )
    assert.isNotEmpty(choices)
    for (const [name, choice] of choices) {
      const given = { secret: "s".repeat(32), [name]: choice.toUpperCase() }
      assert.propertyVal(accepted(given).options, name, choice)
    }
  })

  it("take a Redacted wherever they take a secret", () => {
    const withSecrets = (wrap: (text: string) => unknown) =>
      accepted({
        secret: [wrap("s".repeat(32))],
        redis: { port: 1, password: wrap("p") },
        join: { at: wrap("redis://:p@c:3"), listen: "a:1", credentials: { password: wrap("p") } }
      })
    assert.deepStrictEqual(withSecrets(Redacted.make), withSecrets(String))
  })

  it("may be inherited", () => {
    const valid = NodeOptions.validate(Object.create(least), "open")
    assert.deepStrictEqual(Either.getOrThrow(valid).options, defaults)
  })

  it.each<readonly [object, Partial<OptionTable.Checked>, string]>([
    [
      { sync: "evrysec" },
      { sync: "always" },
      `sync: "evrysec" is not one of always, everysec. Did you mean "everysec"? The node uses "always"`
    ],
    [{ sync: "" }, { sync: "always" }, `The node uses "always"`],
    [{ sync: true }, { sync: "always" }, "sync: true is not one of"],
    [{ reads: "linearisable" }, {}, `Did you mean "linearizable"?`],
    [{ maxMemoryPolicy: "allkey-lru" }, {}, `"allkeys-lru"? The node uses "noeviction"`],
    [{ requestTimeout: NaN }, {}, "requestTimeout: NaN is not a positive duration"],
    [{ heartbeat: "soon" }, {}, "The node uses 50"],
    [{ log: console }, {}, "log: the value is not a function. The option is ignored"],
    [{ redis: 6379 }, {}, "redis: must be an object, with port, host, password"],
    [
      { maxMemory: 100 },
      {},
      `the option "maxMemory" is ignored, because there is no such option. Did you mean "maxMemoryBytes"?`
    ],
    [{ dataFolder: "other" }, {}, `Did you mean "data"?`],
    [{ snyc: "always" }, {}, `Did you mean "sync"?`],
    [{ Data: "other" }, {}, `"Data" is ignored, because "data" is set, too`],
    [
      { redis: { port: 1, pasword: "secret" } },
      { redis: { port: 1, host: "127.0.0.1" } },
      `Did you mean "redis.password"?`
    ],
    [
      { redis: { port: 1, password: "" } },
      { redis: { port: 1, host: "127.0.0.1", password: "" } },
      "redis.password is empty"
    ]
  ])("cause a warning if they contain %j", (given, used, warning) => {
    const { options, warnings } = accepted(given)
    assert.deepStrictEqual(options, { ...defaults, ...used })
    assert.lengthOf(warnings, 1)
    assert.include(warnings[0], warning)
    assert.notInclude(warnings[0], "secret")
  })

  it("are checked within join, too", () => {
    const join = { at: "redis://a:1", listen: "b:2", replace: "n3", credentials: { password: "p" } }
    const valid = accepted({ peers: undefined, join })
    assert.deepStrictEqual(valid.join, {
      at: { host: "a", port: 1, credentials: { user: "default", password: "p" } },
      others: [],
      replaces: undefined
    })
    assert.match(valid.warnings.join(), /^the option "join.replace" .* mean "join.replaces"\?$/)
  })

  it.each<readonly [Entrance, object]>([
    ["RaftCache.layer", { redis: { port: 1 } }],
    ["StateMachine.layer", { maxMemoryBytes: 1 }]
  ])("cause a warning if %s does not take %j", (entrance, given) => {
    const { options, warnings } = accepted(given, entrance)
    assert.deepStrictEqual(options, defaults)
    assert.include(warnings.join(), `is ignored, because ${entrance} does not take it`)
  })

  it.each<readonly [object, RegExp]>([
    [{ data: undefined }, /^data is not set$/],
    [{ peers: 3 }, /^peers: 3 is not a list of members/],
    [{ peers: [{ id: "n1" }] }, /^peers: the value is neither "id=host:port" nor/],
    [{ peers: undefined, peer: "n1=a:1" }, /^neither peers nor join .*\n.*Did you mean "peers"\?$/],
    [{ peers: undefined, join: { at: "a:1" } }, /^join.listen is not set$/],
    [{ redis: { port: 1, password: null } }, /^redis.password is not a string/],
    [{ redis: { port: 1, password: Promise.resolve("p") } }, /Await the promise$/],
    [{ peers: "redis://:marker@a:1" }, /^peers: "redis:\/\/\*\*\*@a:1" is not/],
    [{ featureLevel: 99 }, /^featureLevel: 99 is not a whole number from 1 to/]
  ])("are refused if they contain %j", (given, message) => {
    assert.match(Either.getOrThrow(Either.flip(validate(given))), message)
  })
})
