import { assert, describe, it } from "@effect/vitest"
import { Arbitrary, Effect, Either, FastCheck, Option, Schema } from "effect"
import * as StoredJson from "../../src/cache/StoredJson.js"

const refusalOf = <A, I>(schema: Schema.Schema<A, I>, value: A): string | undefined =>
  Option.getOrUndefined(Either.getLeft(StoredJson.encodeEither(schema)(value)))?.message

class Account extends Schema.Class<Account>("Account")({
  since: Schema.DateTimeUtc,
  balance: Schema.BigInt,
  tags: Schema.ReadonlySet(Schema.String),
  plan: Schema.OptionFromNullOr(Schema.Int),
  limits: Schema.HashMap({ key: Schema.String, value: Schema.JsonNumber }),
  picture: Schema.Uint8ArrayFromBase64
}) {}

describe("a value of an Effect schema", () => {
  it("is stored as the JSON that the schema gives it", () => {
    const [encode, plain] = [StoredJson.encodeEither(Account), Schema.parseJson(Account)]
    for (const account of FastCheck.sample(Arbitrary.make(Account), { numRuns: 50, seed: 1 })) {
      const stored = Either.getOrThrow(encode(account))
      assert.strictEqual(stored.text, Schema.encodeSync(plain)(account))
      assert.instanceOf(stored.value, Account)
    }
  })

  it("is refused if it could not be read, or would be read as another", () => {
    assert.include(refusalOf(Schema.Number, Infinity), "Expected number, actual null")
    assert.include(refusalOf(Schema.DateFromSelf, new Date(0)), "Expected DateFromSelf")
    assert.include(refusalOf(Schema.OptionFromNullOr(Schema.Number), Option.some(NaN)), "is NaN")
    assert.include(refusalOf(Schema.Unknown, { at: new Date(0) }), "the field at is a Date")
    assert.include(refusalOf(Schema.Unknown, [Option.some(1)]), "the field 0 is an object")
    const growing = Schema.transform(Schema.Int, Schema.Int, {
      decode: (count) => count + 1,
      encode: (count) => count
    })
    assert.include(refusalOf(growing, 1), "again at each reading")
  })

  it.effect("may be encoded asynchronously, and differently each time", () =>
    Effect.gen(function*() {
      let nonce = 0
      const sealed = Schema.transformOrFail(
        Schema.Tuple(Schema.Int, Schema.String),
        Schema.String,
        {
          decode: ([, text]) => Effect.succeed(text),
          encode: (text) => Effect.promise(async () => [nonce++, text] as const)
        }
      )
      assert.strictEqual((yield* StoredJson.encode(sealed)("secret")).value, "secret")
    }))
})
