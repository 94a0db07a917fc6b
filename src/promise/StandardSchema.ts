/** Converts the schemas of other libraries (https://standardschema.dev) to those of the cache. */
import { Result } from "effect"
import * as StoredJson from "../cache/collections/StoredJson.ts"
import { UNCHECKED } from "./Json.ts"
import type { Schema as Standard } from "./Requests.ts"

interface Validated<A> {
  readonly value: A
  readonly issues?: ReadonlyArray<StoredJson.Issue>
}

/** Returns the value that the schema makes of `data`, or what is wrong with `data`. */
const validate = <A>(schema: Standard<A>, data: unknown): Result.Result<A, string> => {
  const result = schema["~standard"].validate(data) as Validated<A> | Promise<unknown>
  if ("then" in result) {
    // Prevent an unhandled rejection: the result of this promise is not used.
    result.catch(() => {})
    return Result.fail(
      "the schema validates asynchronously, but only synchronous schemas are supported"
    )
  }
  return result.issues === undefined
    ? Result.succeed(result.value)
    : Result.fail(StoredJson.describe(result.issues))
}

/**
 * A Standard Schema only decodes, so a value is validated when it is read back before the write
 * (cache/collections/StoredJson.ts).
 */
export const toStored = <A>(schema: Standard<A>): StoredJson.Schema<A> =>
  schema?.["~standard"] === UNCHECKED && schema["~raftcache/encode"] === undefined
    ? StoredJson.unchecked()
    : StoredJson.guarded({
      decode: (data) => validate(schema, data),
      encode: (value) => {
        const encode = schema["~raftcache/encode"]
        return Result.succeed(encode === undefined ? value : encode(value))
      }
    })
