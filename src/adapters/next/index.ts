/** `raftcache/next`: the shared cache of self-hosted instances of Next.js (docs/frameworks.md). */
import * as Durations from "../../api/Durations.ts"
import type { Duration } from "../../promise/Requests.ts"
import type { Given } from "../Opening.ts"
import { checkOptions } from "../Opening.ts"
import * as Builds from "./Build.ts"
import { Connection } from "./Connection.ts"
import * as Incremental from "./Incremental.ts"
import type { IncrementalClass, UseCacheHandler } from "./Internals.ts"
import * as Internals from "./Internals.ts"
import * as Tags from "./Tags.ts"
import * as UseCache from "./UseCache.ts"

export interface NextCacheOptions {
  /** The prefix of all keys. Each application needs its own prefix. Default `next:`. */
  readonly prefix?: string | undefined
  /** How long a request waits for another instance's render. Default 3 seconds. */
  readonly maxWait?: Duration | undefined
  /**
   * Receives the errors that no request sees. By default, each kind of error is logged as a
   * warning, at most once a minute.
   */
  readonly onError?: ((error: unknown, context: { readonly key: string }) => unknown) | undefined
}

/** The default export of the file that the options `cacheHandler` and `cacheHandlers` name. */
export interface NextCache extends IncrementalClass, UseCacheHandler {
  /**
   * Invalidates tags. After the call has resolved, no instance serves a stored page or value with
   * one of these tags whose computation began earlier. Values of `cached` with these tags are
   * invalidated, too. If the call rejects, this process retries the invalidation in the background.
   */
  invalidate(tags: Iterable<string>): Promise<void>
}

const MAX_WAIT_MILLIS = 3_000

/** The memory of `"use cache"` in `next build` and `next dev`, as Next.js has it by default. */
const OWN_CACHE_BYTES = 50 * 1024 * 1024

/** Next.js also bundles the application's file into its routes, and so runs it several times. */
const MADE = Symbol.for("raftcache/next")

const listOf = (tags: Iterable<string>): Array<string> => {
  const all = typeof tags === "object" && Symbol.iterator in Object(tags) ? [...tags] : [undefined]
  if (all.every((tag) => typeof tag === "string")) return all
  throw new TypeError(`the tags are not a list of strings. Pass ["product:7"]`)
}

const joined = (Handler: IncrementalClass, useCache: UseCacheHandler): NextCache =>
  Object.assign(class extends Handler {}, useCache, {
    invalidate: async (tags: Iterable<string>) =>
      // `cached` has its tags without the encoding of Next.js.
      await useCache.updateTags([
        ...new Set(listOf(tags).flatMap((tag) => [tag, Tags.encoded(tag)]))
      ])
  })

/** `next build` and `next dev` keep Next.js's own caches, and need no cluster. */
const ownCacheOf = (
  { createDefaultCacheHandler, FileSystemCache }: Internals.Internals
): NextCache | undefined => {
  const { env } = process
  const isBuild = env["NEXT_PHASE"] === "phase-production-build"
  if (!isBuild && !env["__NEXT_DEV_SERVER"]) return undefined
  const Handler = isBuild ? Builds.handlerOf(FileSystemCache) : FileSystemCache
  return joined(Handler, createDefaultCacheHandler(OWN_CACHE_BYTES))
}

const make = (
  open: () => Given,
  prefix: string,
  { maxWait, onError }: NextCacheOptions
): NextCache => {
  const internals = Internals.load()
  const own = internals && ownCacheOf(internals)
  if (own !== undefined) return own
  const options = { prefix, maxWaitMillis: Durations.toMillis(maxWait ?? MAX_WAIT_MILLIS), onError }
  const connection = new Connection(open, options)
  return joined(
    Incremental.classOf(connection, internals, Internals.serverDistDir()),
    UseCache.make(connection, internals?.isCaching ?? (() => false))
  )
}

/**
 * Makes both cache handlers of Next.js. Pass a function that opens the cache: each instance of the
 * server calls the function once, and `next build` and `next dev` never call it. Other processes,
 * such as scripts, call the function again after a failure, and can exit while the client is idle.
 *
 * ```ts
 * const pages = nextCache(() => connect({ at: "127.0.0.1:6379", wait: false }))
 * await pages.invalidate(["product:7"])
 * ```
 */
export const nextCache = (
  cache: Given | (() => Given),
  options: NextCacheOptions = {}
): NextCache => {
  checkOptions(options, { prefix: "string", maxWait: "duration", onError: "function" })
  const { prefix = "next:" } = options
  if (typeof cache !== "function") return make(() => cache, prefix, options)
  const made: Map<string, NextCache> = Reflect.get(globalThis, MADE) ?? new Map()
  Reflect.set(globalThis, MADE, made)
  return made.getOrInsertComputed(prefix, () => make(cache, prefix, options))
}
