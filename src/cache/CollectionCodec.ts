/**
 * The stored form of the values of a collection (Collection.ts): JSON. From version 2 of a schema
 * on, the version precedes the JSON, as in `2;{"name":"Ann"}`. No JSON text begins like that, so a
 * value without such a prefix has version 1.
 */
import { Result, Schema } from "effect"
import * as Arguments from "./Arguments.js"
import type { Invalid } from "./CacheError.js"
import { Undecodable } from "./CacheError.js"
import type { CollectionOptions, SchemaOf } from "./Collection.js"
import * as StoredJson from "./StoredJson.js"

export interface Codec<A> {
  readonly encode: (value: A) => Result.Result<StoredJson.Stored<A>, Invalid>
  readonly decode: (key: string, text: string) => Result.Result<A, Undecodable>
  /** Whether the text has a lower version than that of the collection. */
  readonly isOlder: (text: string) => boolean
}

const FIRST = 1

/** Matches a stored value of version 2 or higher: `<version>;<JSON>`. */
const VERSIONED = /^(\d+);([^]*)$/

/** The left side says what is wrong. `Schema.parseJson` takes longer than a small schema itself. */
const decoderOf = <A>(schema: SchemaOf<A>): (json: string) => Result.Result<A, string> => {
  const decode = schema.ast === Schema.Unknown.ast
    ? (data: unknown) => Result.succeed(data as A)
    : Schema.decodeUnknownResult(schema)
  return (json) =>
    Result.flatMap(
      Result.try({ try: (): unknown => JSON.parse(json), catch: String }),
      (data) => Result.mapError(decode(data), StoredJson.issuesOf)
    )
}

export const make = <A>(newest: SchemaOf<A>, options: Partial<CollectionOptions<A>>): Codec<A> => {
  const { older = {}, prefix, version = FIRST, write = version } = options
  const schemas: { readonly [version: number]: SchemaOf<A> } = { ...older, [version]: newest }
  const written = schemas[write]
  if (written === undefined) {
    throw new Error(
      `collection ${prefix}: \`write\` is ${write}, but there is no schema for that version`
    )
  }
  const encode = StoredJson.encodeEither<A, unknown>(written)
  const mark = write === FIRST ? "" : `${write};`
  const decoders = new Map(
    Object.entries(schemas).map((
      [version, schema]
    ) => [Number(version), decoderOf(schema)])
  )
  return {
    encode: (value) =>
      Number.isSafeInteger(Number(write)) && write >= 0
        ? Result.map(
          encode(value),
          (stored) =>
            mark === "" ? stored : {
              text: mark + stored.text,
              get value() {
                return stored.value
              }
            }
        )
        : Arguments.invalid(`version: ${Arguments.show(write)} is not a whole number`),
    isOlder: (text) => Number(VERSIONED.exec(text)?.[1] ?? FIRST) < version,
    decode: (key, text) => {
      const versioned = VERSIONED.exec(text)
      const stored = versioned?.[1] ?? FIRST
      const decode = decoders.get(Number(stored))
      if (decode === undefined) {
        const message = `${prefix}${key} was stored with version ${stored} of its schema, which ` +
          "this process does not know"
        return Result.fail(new Undecodable({ key, message }))
      }
      return Result.mapError(
        decode(versioned?.[2] ?? text),
        (message) =>
          new Undecodable({
            key,
            message: `${prefix}${key} does not fit the schema of its collection: ${message}`
          })
      )
    }
  }
}
