/** The recipes of docs/upgrades.md, on what 0.12.0 has stored with Effect 3.22.4. */
import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect, Exit, Layer, Option, Result, Schema } from "effect"
import { readdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { RaftCache, StateMachine } from "../../src/index.ts"
import { json, openMemory } from "../../src/promise/index.ts"
import { temporaryFolder } from "../live/TemporaryFolder.ts"
import { freePorts } from "../process/Cluster.ts"
import { GENEROUS_TIMEOUTS } from "../Timeouts.ts"
import { recipeOf } from "./Upgrades.ts"

type Any = Schema.Codec<unknown, unknown>

type Schemas =
  & Record<"Duration3" | "Uint8Array3", Any>
  & Record<"Either3" | "Exit3" | "Omitted3" | "UndefinedOr3", (...of: Array<Any>) => Any>

const { Duration3, Either3, Exit3, Omitted3, Uint8Array3, UndefinedOr3 } = await recipeOf<Schemas>(
  "Schemas"
)
const { classKey3 } = await recipeOf<Record<"classKey3", (name: string) => (id: object) => string>>(
  "Object ids"
)

const { Array: List, Int, String: Text, Struct } = Schema

describe("a schema of the recipe", () => {
  it.effect.each<readonly [string, Any, string, unknown]>([
    [
      "Duration",
      List(Duration3),
      `[{"_tag":"Millis","millis":1500},{"_tag":"Nanos","nanos":"5"},{"_tag":"Infinity"}]`,
      [Duration.millis(1500), Duration.nanos(5n), Duration.infinity]
    ],
    ["Uint8Array", Uint8Array3, "[0,10,255]", Uint8Array.of(0, 10, 255)],
    [
      "Either",
      List(Either3(Int, Text)),
      `[{"_tag":"Right","right":1},{"_tag":"Left","left":"no"}]`,
      [Result.succeed(1), Result.fail("no")]
    ],
    [
      "Exit",
      List(Exit3(Int, Text)),
      `[{"_tag":"Success","value":1},{"_tag":"Failure","cause":{"_tag":"Fail","error":"no"}}]`,
      [Exit.succeed(1), Exit.fail("no")]
    ],
    ["Exit of void", Exit3(Omitted3(Schema.Void), Text), `{"_tag":"Success"}`, Exit.void],
    ["Either of void", Either3(Omitted3(Schema.Void), Text), `{"_tag":"Right"}`, Result.void],
    [
      "OptionFromUndefinedOr",
      List(Struct({ note: Omitted3(Schema.OptionFromUndefinedOr(Text)) })),
      `[{},{"note":"a"}]`,
      [{ note: Option.none() }, { note: Option.some("a") }]
    ],
    ["NullishOr", List(Struct({ note: UndefinedOr3(Schema.NullOr(Text)) })), `[{},{"note":null}]`, [
      {},
      { note: null }
    ]],
    ["UndefinedOr", List(Struct({ note: UndefinedOr3(Text) })), `[{},{"note":"a"}]`, [
      {},
      { note: "a" }
    ]]
  ])("reads and writes the old JSON of %s", ([, schema, stored, value]) =>
    Effect.gen(function*() {
      const cache = yield* RaftCache.RaftCache
      const things = RaftCache.collection(schema, { prefix: "thing:" })
      yield* cache.set("thing:old", stored)
      assert.deepStrictEqual(yield* things.get("old"), Option.some(value))
      yield* things.set("new", value)
      assert.deepStrictEqual(yield* cache.get("thing:new"), Option.some(stored))
    }).pipe(Effect.provide(RaftCache.layerMemory)))

  it.effect("leaves out a field that is undefined", () =>
    Effect.gen(function*() {
      const things = RaftCache.collection(Struct({ note: UndefinedOr3(Text) }), { prefix: "t:" })
      yield* things.set("a", { note: undefined })
      assert.deepStrictEqual(yield* RaftCache.getMany(["t:a"]), [Option.some("{}")])
    }).pipe(Effect.provide(RaftCache.layerMemory)))
})

it.effect("the key of the recipe is the old text of an id", () =>
  Effect.gen(function*() {
    class UserId
      extends Schema.Class<UserId>("UserId")({ shop: Text, user: Int, page: Schema.optional(Int) })
    {}
    const key = classKey3("UserId")
    const users = RaftCache.cached({ prefix: "u:", ttl: "1h", key, load: () => Effect.succeed(1) })
    yield* users.refresh(new UserId({ shop: "a", user: 7 }))
    const [stored] = yield* RaftCache.getMany([
      `u:UserId({ "shop": "a", "user": 7, "page": undefined })`
    ])
    assert.isTrue(Option.isSome(stored!))
  }).pipe(Effect.provide(RaftCache.layerMemory)))

it("raftcache/promise refuses a value of Effect 3 that JSON only describes", async () => {
  const some = { [Symbol.for("effect/Equal")]: () => true, toJSON: () => ({ _id: "Option" }) }
  await using cache = await openMemory()
  const refusal = await cache.collection(json(), { prefix: "a:" }).set("1", { some }).catch(String)
  assert.include(refusal, "would not be read back from JSON")
})

describe("a state machine", () => {
  const machineOf = (schema: Schema.Codec<Duration.Duration, unknown>) =>
    StateMachine.make({
      name: "time",
      command: schema,
      initial: Duration.zero,
      apply: (total, more) => [Duration.sum(total, more), undefined],
      part: schema,
      snapshot: (total) => [total],
      restore: ([total]) => total!
    })
  const [Old, Plain] = [
    machineOf(Duration3 as Schema.Codec<Duration.Duration, unknown>),
    machineOf(Schema.Duration)
  ]
  const filesOf = (folder: string) =>
    readdirSync(folder, { withFileTypes: true }).filter((each) => each.isFile())
      .map(({ name }) => [name, readFileSync(join(folder, name))])

  it.live("that cannot decode its log names the recipe, and changes no file", () =>
    Effect.gen(function*() {
      const options = { id: "n1", peers: "n1=127.0.0.1:0", data: yield* temporaryFolder }
      yield* Effect.provide(Old.submit(Duration.seconds(2)), StateMachine.layer(Old, options))
      const before = filesOf(options.data)
      const error = yield* Effect.flip(Layer.build(StateMachine.layer(Plain, options)))
      assert.strictEqual(error._tag, "StorageError")
      assert.match(error.message, /command at index \d+ cannot be decoded.*upgrades\.md#schemas/)
      assert.deepStrictEqual(filesOf(options.data), before)
      const total = Effect.provide(Old.read(Duration.toMillis), StateMachine.layer(Old, options))
      assert.strictEqual(yield* total, 2_000)
    }))

  it.live("that cannot decode the command of another member stops with the same advice", () =>
    Effect.gen(function*() {
      const folder = yield* temporaryFolder
      const ports = yield* Effect.promise(() => freePorts(2))
      const peers = ports.map((port, at) => `n${at + 1}=127.0.0.1:${port}`)
      const layerOf = (machine: typeof Old, id: string) =>
        Layer.build(
          StateMachine.layer(machine, { ...GENEROUS_TIMEOUTS, id, peers, data: join(folder, id) })
        )
      const [old, plain] = yield* Effect.all([layerOf(Old, "n1"), layerOf(Plain, "n2")], {
        concurrency: 2
      })
      yield* Effect.forkChild(Effect.provide(Old.submit(Duration.seconds(2)), old))
      const error = yield* Effect.flip(Effect.provide(Plain.stopped, plain))
      assert.match(error.message, /cannot be decoded.*upgrades\.md#schemas/)
    }))
})
