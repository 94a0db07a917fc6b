/**
 * Converts the schemas of Effect to those of StoredJson.ts. `raftcache/promise` must not import
 * this module, or its bundle would contain `Schema`.
 */
import { Effect, Result, Schema, SchemaIssue } from "effect"
import * as StoredJson from "./StoredJson.ts"

/** A schema that decodes values to `A` and needs no services. */
export type SchemaOf<A> = Schema.ConstraintCodec<A, unknown>

const format = SchemaIssue.makeFormatterStandardSchemaV1()

const describe = ({ issue }: Schema.SchemaError): string =>
  StoredJson.describe(format(issue).issues)

/** Values are stored in the form that Effect gives them in JSON, as in its own stores. */
export const toStored = <A>(schema: SchemaOf<A>): StoredJson.Schema<A> => {
  const json = Schema.toCodecJson(schema)
  const [encode, decode] = [Schema.encodeResult(json), Schema.decodeUnknownResult(json)]
  return StoredJson.guarded({
    encode: (value) => Result.mapError(encode(value), describe),
    decode: (data) => Result.mapError(decode(data), describe)
  })
}

/** Like `toStored`, for a schema that may be asynchronous, and may need services. */
export const toEffectful = <A, RD, RE>(
  schema: Schema.ConstraintCodec<A, unknown, RD, RE>
): StoredJson.EffectfulSchema<A, RD | RE> => {
  const json = Schema.toCodecJson(schema)
  const [encode, decode] = [Schema.encodeEffect(json), Schema.decodeUnknownEffect(json)]
  return {
    encode: (value) => Effect.mapErrorEager(encode(value), describe),
    decode: (data) => Effect.mapErrorEager(decode(data), describe)
  }
}
