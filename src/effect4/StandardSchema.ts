/**
 * Converts schemas of Effect 4 to the schemas that `raftcache/promise` takes.
 */
import { Result, Schema } from "effect-4"
import type * as Promised from "../promise/index.js"

/** A schema that decodes values to `A` and needs no services. */
export type SchemaOf<A> = Schema.ConstraintCodec<A, unknown>

export const toPromised = <A>(schema: SchemaOf<A>): Promised.Schema<A> => {
  const json = Schema.toCodecJson(schema)
  const decode = Schema.decodeUnknownResult(json)
  return {
    "~standard": {
      version: 1,
      vendor: "effect",
      validate: (data) =>
        Result.match(decode(data), {
          onFailure: ({ message }) => ({ issues: [{ message }] }),
          onSuccess: (value) => ({ value })
        })
    },
    "~raftcache/encode": Schema.encodeSync(json)
  }
}
