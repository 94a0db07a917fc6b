/** `cache.command` as a function, for a cache whose type is `RaftCache`, not `OpenCache`. */
import type { Reply, Shapes, Word } from "../api/Data.js"
import type { CommandOptions, RaftCache, ShapeOptions } from "./PromiseCache.js"

/**
 * Calls `cache.command`. That method is optional in the type `RaftCache`, because a mock may not
 * implement it. This function saves you the check.
 *
 * ```ts
 * const length = await command(cache, ["RPUSH", "jobs", "1"])
 * ```
 */
export const command: {
  <Bytes extends boolean = false>(
    cache: RaftCache,
    words: ReadonlyArray<Word>,
    options?: CommandOptions<Bytes> & { readonly as?: undefined }
  ): Promise<Reply<Bytes>>
  <As extends keyof Shapes>(
    cache: RaftCache,
    words: ReadonlyArray<Word>,
    options: ShapeOptions<As>
  ): Promise<Shapes[As]>
  <Bytes extends boolean = false>(
    cache: RaftCache,
    words: ReadonlyArray<Word>,
    options?: CommandOptions<Bytes>
  ): Promise<Reply<Bytes>>
} = async <Bytes extends boolean = false>(
  cache: RaftCache,
  words: ReadonlyArray<Word>,
  options?: CommandOptions<Bytes>
): Promise<Reply<Bytes>> => {
  if (typeof cache?.command === "function") return cache.command(words, options)
  throw new TypeError("the first argument has no method command. Pass the result of open")
}
