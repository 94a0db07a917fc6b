/** Checks the options of a loading cache, and converts them for its loader (access/loading). */
import { Either } from "effect"
import type { Definition } from "../../access/loading/Ports.js"
import type * as Loading from "../../api/Loading.js"
import type { Key } from "../../kv/Key.js"
import { TAGS_LIMIT } from "../../kv/leases/LeaseCommand.js"
import * as Tags from "../../kv/leases/Tags.js"
import * as Arguments from "../Arguments.js"
import { Invalid } from "../CacheError.js"
import type { DurationInput } from "../CacheService.js"
import * as CallOptions from "../CallOptions.js"
import type { SchemaOf } from "../Collection.js"
import { MAX_WAIT_MILLIS } from "../GetOrSet.js"
import * as Formats from "./Formats.js"

const RETRY_AFTER_MILLIS = 1_000

export interface Given<Id, A>
  extends Loading.Options<DurationInput, SchemaOf<Exclude<A, undefined>>, Id, A>
{
  readonly load?: unknown
  readonly loadMany?: unknown
}

export interface Settings<Id, A>
  extends Omit<Definition<Id, A>, "meter" | "report">, Pick<Given<Id, A>, "onError" | "prefix">
{}

/** The names of the keys of these tags. */
export const tagNames = (tags: Iterable<string>): Either.Either<Array<string>, Invalid> =>
  Arguments.list(
    "tags",
    `["shop:3"]`,
    tags,
    (tag) => Either.map(Arguments.name("a tag", tag), (name) => Tags.PREFIX + name)
  )

const tagKeys = (tags: Iterable<string>): ReadonlyArray<Key> => {
  const names = new Set(Arguments.orThrow(tagNames(tags)))
  if (names.size <= TAGS_LIMIT) return Arguments.orThrow(Arguments.keys(names, Arguments.key))
  throw new Invalid({ message: `it has ${names.size} tags, but the limit is ${TAGS_LIMIT}` })
}

const mistakeIn = <Id, A>(options: Partial<Given<Id, A>>): string | undefined => {
  const { codec, ifUnavailable = "load", load, loadMany, schema } = options
  if (load === undefined && loadMany === undefined) {
    return `there is nothing that loads a value. Pass ${CallOptions.cached.example}`
  }
  if (ifUnavailable !== "load" && ifUnavailable !== "fail") {
    return `ifUnavailable: ${Arguments.show(ifUnavailable)} is neither "load" nor "fail"`
  }
  if (codec === undefined) return undefined
  if (schema !== undefined) return "the options schema and codec cannot be used together"
  return typeof codec?.encode === "function" && typeof codec.decode === "function"
    ? undefined
    : "the codec lacks a function. Pass { encode: JSON.stringify, decode: JSON.parse }"
}

export const check = <Id, A>(given: Given<Id, A>): Either.Either<Settings<Id, A>, Invalid> =>
  Either.gen(function*() {
    const mistake = mistakeIn(yield* CallOptions.check(given, CallOptions.cached))
    if (mistake !== undefined) return yield* Arguments.invalid(mistake)
    for (const name of ["load", "loadMany", "tags", "onError"] as const) {
      if (given[name] !== undefined) yield* Arguments.callback(name, given[name])
    }
    const { maxWait = MAX_WAIT_MILLIS, retryAfter = RETRY_AFTER_MILLIS, tags, ttl } = given
    if (typeof ttl !== "function") yield* Arguments.millis("ttl", ttl)
    const staleMillis = yield* Arguments.millis("staleFor", given.staleFor ?? 0)
    const { decode, encode } = Formats.of(given.schema, given.codec)
    return {
      prefix: yield* Arguments.text("the prefix", given.prefix),
      onError: given.onError,
      loadsMany: given.loadMany !== undefined,
      failsIfUnavailable: given.ifUnavailable === "fail",
      maxWaitMillis: yield* Arguments.millis("maxWait", maxWait),
      retryAfterMillis: yield* Arguments.millis("retryAfter", retryAfter),
      pack: (value, id) => {
        const found = value as Exclude<A, undefined>
        const fresh = typeof ttl === "function" ? ttl(value, id) : ttl
        return {
          ...encode(found),
          tags: tags && tagKeys(value === undefined ? [] : tags(found, id)),
          freshMillis: Arguments.orThrow(Arguments.millis("ttl", fresh)),
          staleMillis
        }
      },
      unpack: (contents) => {
        if (tags === undefined || contents.tags !== undefined) return decode(contents)
        throw new Error("it was stored without the option `tags`")
      }
    }
  })
