import { assert, describe, it } from "@effect/vitest"
import { Arbitrary, Effect, Option, Result, Schema, SchemaTransformation } from "effect"
import * as Schemas from "../../../src/cache/collections/Schemas.ts"
import * as StoredJson from "../../../src/cache/collections/StoredJson.ts"

const refusalOf = <A>(schema: Schemas.SchemaOf<A>, value: A): string | undefined =>
  Option.getOrUndefined(Result.getFailure(StoredJson.encoderOf(Schemas.toStored(schema))(value)))
    ?.message

class Account extends Schema.Class<Account>("Account")({
  since: Schema.DateTimeUtc,
  balance: Schema.BigInt,
  tags: Schema.ReadonlySet(Schema.String),
  plan: Schema.OptionFromNullOr(Schema.Int),
  limits: Schema.HashMap(Schema.String, Schema.Finite),
  picture: Schema.Uint8ArrayFromBase64
}) {}

describe("a value of an Effect schema", () => {
  it("is stored as the JSON that the schema gives it", () => {
    const [encode, plain] = [
      StoredJson.encoderOf(Schemas.toStored(Account)),
      Schema.fromJsonString(Schema.toCodecJson(Account))
    ]
    for (const account of Effect.runSync(
      Arbitrary.sampleEffect(Arbitrary.schema(Account), { count: 50, seed: 1 })
    )) {
      const stored = Result.getOrThrow(encode(account))
      assert.strictEqual(stored.text, Schema.encodeSync(plain)(account))
      assert.instanceOf(stored.value, Account)
    }
  })

  it("is refused if it could not be read, or would be read as another", () => {
    assert.isUndefined(refusalOf(Schema.Number, Infinity))
    assert.isUndefined(refusalOf(Schema.Date, new Date(0)))
    assert.include(refusalOf(Schema.Unknown, { at: new Date(0) }), "JSON")
    assert.include(refusalOf(Schema.Unknown, [Option.some(1)]), "JSON")
    const growing = Schema.Int.pipe(
      Schema.decodeTo(
        Schema.Int,
        SchemaTransformation.transform({ decode: (count) => count + 1, encode: (count) => count })
      )
    )
    assert.include(refusalOf(growing, 1), "again at each reading")
  })

  it.effect("may be encoded asynchronously, and differently each time", () =>
    Effect.gen(function*() {
      let nonce = 0
      const sealed = Schema.Tuple([Schema.Int, Schema.String]).pipe(
        Schema.decodeTo(
          Schema.String,
          SchemaTransformation.transformEffect({
            decode: ([, text]) => Effect.succeed(text),
            encode: (text) =>
              Effect.promise(async (): Promise<readonly [number, string]> => [nonce++, text])
          })
        )
      )
      assert.strictEqual(
        (yield* StoredJson.encodeEffect(Schemas.toEffectful(sealed), "secret")).value,
        "secret"
      )
    }))
})
