/**
 * Converts schemas of Effect 4 to the schemas that `raftcache/promise` takes.
 */
import { Result, Schema, SchemaIssue } from "effect-4"
import type * as Promised from "../promise/index.js"

/** A schema that decodes values to `A` and needs no services. */
export type SchemaOf<A> = Schema.ConstraintCodec<A, unknown>

const issuesOf = SchemaIssue.makeFormatterStandardSchemaV1()

export const toPromised = <A>(schema: SchemaOf<A>): Promised.Schema<A> => {
  const json = Schema.toCodecJson(schema)
  const decode = Schema.decodeUnknownResult(json)
  const encode = Schema.encodeResult(json)
  return {
    "~standard": {
      version: 1,
      vendor: "effect",
      validate: (data) =>
        Result.match(decode(data), {
          onFailure: ({ issue }) => issuesOf(issue),
          onSuccess: (value) => ({ value })
        })
    },
    "~raftcache/encode": (value) =>
      Result.getOrThrowWith(encode(value), ({ issue }) => issuesOf(issue))
  }
}
