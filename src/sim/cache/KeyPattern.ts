/**
 * Part of the cache model (CacheModel.ts): how KEYS, SCAN and HSCAN select names by a pattern or a
 * cursor. They return names in the order of their hash positions (kv/values/HashOrderedMap.ts).
 */
import { placeOf } from "../../kv/values/HashOrderedMap.ts"

const ESCAPED = /[.+^${}()|\\]/g

/**
 * Whether a glob pattern matches the whole `name`. Does not support backslashes, which simulated
 * clients do not use.
 */
export const isMatch = (pattern: string, name: string): boolean => {
  const source = pattern.replaceAll(ESCAPED, String.raw`\$&`).replaceAll("*", ".*")
  return new RegExp(`^${source.replaceAll("?", ".")}$`, "s").test(name)
}

export const inOrder = (names: ReadonlyArray<string>): ReadonlyArray<string> =>
  [...names].sort((one, other) => placeOf(one) - placeOf(other))

interface ScanOptions {
  readonly count: number
  readonly isWanted: (name: string) => boolean
  readonly type: string | undefined
}

/** The default COUNT of SCAN and HSCAN. */
const COUNT = 10

export const scanOptions = (options: ReadonlyArray<string>): ScanOptions => {
  const after = (name: string): string | undefined =>
    options.includes(name) ? options[options.indexOf(name) + 1] : undefined
  const pattern = after("match")
  return {
    count: Number(after("count") ?? COUNT),
    isWanted: (name) => pattern === undefined || isMatch(pattern, name),
    type: after("type")
  }
}

/**
 * Returns `count` names from the cursor on, and the next cursor, which is 0 at the end. Returns
 * more names if others have the same hash position as the last one.
 */
export const scan = (names: ReadonlyArray<string>, cursor: number, count: number) => {
  const left = inOrder(names).filter((name) => placeOf(name) >= cursor)
  const last = left[count - 1]
  const found = left.filter((name, at) =>
    at < count || (last !== undefined && placeOf(name) === placeOf(last))
  )
  const next = left[found.length]
  return { found, next: next === undefined ? 0 : placeOf(next) }
}
