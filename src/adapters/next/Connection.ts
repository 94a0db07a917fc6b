/** The store of an instance of Next.js, which serves requests before its cache is open. */
import type { Options } from "../../api/Shelf.js"
import type { OpenCache } from "../../promise/PromiseCache.js"
import { Store } from "./Store.js"

/** For how long after the start lookups wait for the cache, and each invalidation does. */
const LOOKUP_MILLIS = 1_000
const INVALIDATION_MILLIS = 5_000

const NOT_OPEN = "the cache is not open yet. The invalidation will be sent when it is"

const after = <A>(millis: number, result: Promise<A>): Promise<A | undefined> =>
  new Promise((resolve, reject) => {
    const timer = setTimeout(() => resolve(undefined), millis)
    result.then(resolve, reject).finally(() => clearTimeout(timer))
  })

export class Connection {
  /** Undefined until the cache is open. */
  store: Store | undefined
  readonly #opened: Promise<Store>
  readonly #started: Promise<unknown>
  /** By their grace: the tags that were invalidated before the cache was open. */
  readonly #early = new Map<number, Set<string>>()

  constructor(cache: Promise<OpenCache>, options: Options) {
    this.#opened = cache.then((opened) => {
      const store = this.store = new Store(opened, options)
      // If one fails, it is repeated, and its callers are told by their own calls.
      for (const [millis, tags] of this.#early) store.tags.invalidate(tags, millis).catch(() => {})
      this.#early.clear()
      return store
    })
    const reported = this.#opened.catch((error: unknown) =>
      console.error(
        `raftcache: Next.js runs without a cache, because that could not be opened: ${error}. ` +
          "With connect, pass wait: false"
      )
    )
    this.#started = after(LOOKUP_MILLIS, reported)
  }

  async storeSoon(): Promise<Store | undefined> {
    if (this.store === undefined) await this.#started
    return this.store
  }

  async invalidate(tags: ReadonlyArray<string>, graceMillis: number): Promise<void> {
    const store = this.store ?? await after(INVALIDATION_MILLIS, this.#opened) ?? this.store
    if (store !== undefined) return await store.tags.invalidate(tags, graceMillis)
    const early = this.#early.get(graceMillis) ?? new Set()
    this.#early.set(graceMillis, early)
    for (const tag of tags) early.add(tag)
    throw new Error(NOT_OPEN)
  }
}
