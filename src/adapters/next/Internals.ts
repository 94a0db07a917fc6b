/** What this adapter takes from within Next.js, and the shapes of what Next.js passes to it. */
import { resolve } from "node:path"
import type { Fields } from "./Entries.ts"

/** The versions with which test/libraries has run. */
const TESTED = "16.5"

/** In seconds. */
export interface CacheControl {
  readonly revalidate: number | false
  readonly expire: number | undefined
}

export interface HandlerContext {
  readonly serverDistDir?: string | undefined
  readonly flushToDisk?: boolean | undefined
  readonly _requestHeaders?: object | undefined
}

export interface GetContext {
  readonly kind: string
  readonly isRoutePPREnabled?: boolean | undefined
  readonly tags?: ReadonlyArray<string> | undefined
  readonly softTags?: ReadonlyArray<string> | undefined
  readonly revalidate?: number | false | undefined
}

export interface SetContext {
  readonly fetchCache?: boolean | undefined
  readonly tags?: ReadonlyArray<string> | undefined
  readonly cacheControl?: CacheControl | undefined
}

export interface Cached {
  readonly value: Fields | null
  readonly lastModified: number
  readonly cacheControl?: CacheControl | undefined
}

/** Without it, values are gone at once. Else they are stale for `expire` seconds or for ever. */
export type Durations = { readonly expire?: number | undefined } | undefined

/** The option `cacheHandler`: pages, `fetch` and `unstable_cache`. */
export interface IncrementalHandler {
  get(key: string, context: GetContext): Promise<Cached | null>
  set(key: string, value: Fields | null, context: SetContext): Promise<void>
  revalidateTag(tags: string | ReadonlyArray<string>, durations?: Durations): Promise<void>
  resetRequestCache(): void
}

export type IncrementalClass = new(context: HandlerContext) => IncrementalHandler

export interface UseCacheEntry {
  readonly value: ReadableStream<Uint8Array>
  readonly tags: Array<string>
  /** When its computation began. */
  readonly timestamp: number
  /** `stale`, `revalidate` and `expire` are in seconds. */
  readonly stale: number
  readonly revalidate: number
  readonly expire: number
}

/** The option `cacheHandlers`: `"use cache"`. */
export interface UseCacheHandler {
  get(key: string, softTags: Array<string>): Promise<UseCacheEntry | undefined>
  set(key: string, pending: Promise<UseCacheEntry>): Promise<void>
  refreshTags(): Promise<void>
  getExpiration(tags: Array<string>): Promise<number>
  updateTags(tags: Array<string>, durations?: Durations): Promise<void>
}

export interface Internals {
  readonly FileSystemCache: IncrementalClass
  readonly createDefaultCacheHandler: (bytes: number) => UseCacheHandler
  /** Whether what is being computed will be cached, and is not the response to one request. */
  readonly isCaching: () => boolean
  /** Runs `work` when the current response has ended. Throws outside of a render. */
  readonly after: (work: () => void) => void
}

/** The servers of this process, by the folders of their projects. */
const SERVERS = Symbol.for("@next/router-server-methods")

/** What each request will bring, if the process has one server, and that has started. */
export const serverDistDir = (): string | undefined => {
  const servers: Record<string, { nextConfig?: { distDir?: string } }> =
    Reflect.get(globalThis, SERVERS) ?? {}
  const [only, ...others] = Object.entries(servers)
  const distDir = only?.[1].nextConfig?.distDir
  return distDir === undefined || others.length > 0
    ? undefined
    : resolve(only![0], distDir, "server")
}

const versionOf = (): string | undefined => {
  try {
    return require("next/package.json").version
  } catch {
    return undefined
  }
}

/** Undefined without Next.js. The paths are written out, so that a build traces them. */
export const load = (): Internals | undefined => {
  const version = versionOf()
  if (version === undefined) return undefined
  try {
    const { default: FileSystemCache } = require(
      "next/dist/server/lib/incremental-cache/file-system-cache"
    )
    const { createDefaultCacheHandler } = require("next/dist/server/lib/cache-handlers/default")
    const { workUnitAsyncStorage: units } = require(
      "next/dist/server/app-render/work-unit-async-storage.external"
    )
    const { after } = require("next/server")
    const { get, set } = FileSystemCache.prototype
    const { updateTags } = createDefaultCacheHandler(0)
    if (
      ![after, get, set, updateTags, units.getStore].every((each) => typeof each === "function")
    ) {
      throw new Error("its caches have other methods")
    }
    if (!version.startsWith(`${TESTED}.`)) {
      console.warn(
        `raftcache: Next.js ${version} is untested, and may get outdated pages. Use ${TESTED}`
      )
    }
    const isCaching = (): boolean => (units.getStore()?.type ?? "request") !== "request"
    return { FileSystemCache, createDefaultCacheHandler, isCaching, after }
  } catch (cause) {
    throw new Error(
      `raftcache/next does not work with Next.js ${version}, whose internals differ. Use ` +
        `Next.js ${TESTED}, or a newer raftcache`,
      { cause }
    )
  }
}
