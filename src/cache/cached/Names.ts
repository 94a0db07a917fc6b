/** The keys of a loading cache's values and tags. Two ids never get one key by accident. */
import { Result } from "effect"
import type { Key } from "../../contract/Key.ts"
import * as TagKeys from "../../contract/TagKeys.ts"
import type { Invalid } from "../CacheError.ts"
import * as Arguments from "../requests/Arguments.ts"

type Checked<A> = Result.Result<A, Invalid>

const RESULT = "the result of the option key"

const BY_KEY = ". Give cached the option key, as in key: ({ shop, page }) => [shop, page]"

/** Colons join the parts, so a part has none of its own. */
const escaped = (part: unknown): Checked<string> =>
  Result.map(
    Arguments.name(`a part of ${RESULT}`, part),
    (text) => text.replace(/[%:]/g, (sign) => sign === "%" ? "%25" : "%3A")
  )

const ofResult = (result: unknown): Checked<string> => {
  if (!Array.isArray(result)) return Arguments.name(RESULT, result)
  return result.length === 0
    ? Arguments.invalid(`${RESULT} is an empty list. Return at least one part`)
    : Result.map(Result.all(Array.from(result, escaped)), (parts) => parts.join(":"))
}

/** What follows the prefix in the key of an id. Throws what the application's `key` throws. */
export type NameOf = (id: unknown) => Checked<string>

export const of = (key: ((id: never) => unknown) | undefined): NameOf =>
  key === undefined
    ? (id) => Arguments.name("the id", id, BY_KEY)
    : (id) => ofResult(key(id as never))

const RESERVED = "a tag has the character U+FDD0, which raftcache reserves. Leave it out"

const tagKey = (name: string): Checked<Key> =>
  Result.flatMap(
    Arguments.key(TagKeys.PREFIX + name),
    (key) => key.includes(TagKeys.MARK) ? Arguments.invalid(RESERVED) : Result.succeed(key)
  )

export const tagKeys = (tags: Iterable<string>): Checked<Array<Key>> =>
  Arguments.list(
    "tags",
    `["shop:3"]`,
    tags,
    (tag) => Result.flatMap(Arguments.name("a tag", tag), tagKey)
  )
