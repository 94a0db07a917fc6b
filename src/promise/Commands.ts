/** `cache.command` as a function, for a cache whose type is `RaftCache`, not `OpenCache`. */
import type { Shape, ShapedReply, Word } from "../api/Data.js"
import type { RaftCache, RealCache, ShapeOptions } from "./PromiseCache.js"

/**
 * Calls `cache.command`. That method is optional in the type `RaftCache`, because a mock may not
 * implement it. This function saves you the check.
 *
 * ```ts
 * const length = await command(cache, ["RPUSH", "jobs", "1"])
 * ```
 */
export const command = async <Bytes extends boolean = false, As extends Shape = undefined>(
  cache: RaftCache,
  words: ReadonlyArray<Word>,
  options?: ShapeOptions<Bytes, As>
): Promise<ShapedReply<Bytes, As>> => {
  if (typeof cache?.command === "function") return (cache as RealCache).command(words, options)
  throw new TypeError("the first argument has no method command. Pass the result of open")
}
