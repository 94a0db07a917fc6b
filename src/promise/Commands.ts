/** `cache.command` as a function, for a cache whose type is `RaftCache`, not `OpenCache`. */
import type { Reply, Word } from "../api/Data.js"
import type { CommandOptions, RaftCache } from "./PromiseCache.js"

/**
 * Calls `cache.command`, which the type `RaftCache` has as optional because a mock may lack it.
 *
 * ```ts
 * const length = await command(cache, ["RPUSH", "jobs", "1"])
 * ```
 */
export const command = async <Bytes extends boolean = false>(
  cache: RaftCache,
  words: ReadonlyArray<Word>,
  options?: CommandOptions<Bytes>
): Promise<Reply<Bytes>> => {
  if (typeof cache?.command === "function") return cache.command(words, options)
  throw new TypeError("the first argument has no method command. Pass the result of open")
}
