/**
 * The stored form of the values of a collection (Collection.ts): JSON. From version 2 of a schema
 * on, the version precedes the JSON, as in `2;{"name":"Ann"}`. No JSON text begins like that, so a
 * value without such a prefix has version 1.
 */
import { Result } from "effect"
import type * as Shared from "../../api/Options.ts"
import type { Invalid } from "../CacheError.ts"
import { Undecodable } from "../CacheError.ts"
import type { DurationInput } from "../CacheService.ts"
import * as Arguments from "../requests/Arguments.ts"
import * as StoredJson from "./StoredJson.ts"

export interface Options<A> extends Shared.Collection<DurationInput, StoredJson.Schema<A>> {
  /** Replaces the encoder of the schema in which values are written. */
  readonly encode?: ((value: A) => unknown) | undefined
}

export interface Codec<A> {
  readonly encode: (value: A) => Result.Result<StoredJson.Stored<A>, Invalid>
  readonly decode: (key: string, text: string) => Result.Result<A, Undecodable>
  /** Whether the text has a lower version than that of the collection. */
  readonly isOlder: (text: string) => boolean
}

const FIRST = 1

/** Matches a stored value of version 2 or higher: `<version>;<JSON>`. */
const VERSIONED = /^(\d+);([^]*)$/

export const make = <A>(newest: StoredJson.Schema<A>, options: Partial<Options<A>>): Codec<A> => {
  const { older = {}, prefix, version = FIRST, write = version } = options
  const schemas: { readonly [version: number]: StoredJson.Schema<A> } = {
    ...older,
    [version]: newest
  }
  const written = schemas[write]
  if (written === undefined) {
    throw new Error(
      `collection ${prefix}: \`write\` is ${write}, but there is no schema for that version`
    )
  }
  const encode = options.encode === undefined
    ? StoredJson.encoderOf(written)
    : StoredJson.encoderWith(written, options.encode)
  const mark = write === FIRST ? "" : `${write};`
  const decoders = new Map(
    Object.entries(schemas).map((
      [version, schema]
    ) => [Number(version), StoredJson.decoderOf(schema)])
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
