/** Reads and writes the marks of tags (Marks.ts) in the cluster. */
import { randomBytes } from "node:crypto"
import { TAG_PREFIX } from "../../api/Shelf.js"
import type { Shelf } from "../../api/Shelf.js"
import type { OpenCache } from "../../promise/PromiseCache.js"
import type { RaftCacheError } from "../../promise/RaftCacheError.js"
import { partsOf } from "../ManyKeys.js"
import * as Marks from "./Marks.js"

/** Stale values are gone after this time at the latest: about 30 years. */
const LONGEST_GRACE_MILLIS = 1e12

/** The invalidations of one moment that have the same grace. */
export interface Batch {
  readonly tags: Set<string>
  readonly sent: Promise<void>
}

export class Tags {
  readonly clockKey: string
  /** The invalidations whose calls have not ended. */
  readonly underWay = new Set<Batch>()
  readonly #cache: OpenCache
  readonly #shelf: Shelf
  readonly #prefix: string
  /** Next.js tells both handlers of each invalidation, so these collect them for one write. */
  readonly #collecting = new Map<number, Batch>()
  /** Next.js forbids random numbers during a prerender, so a count makes each epoch new. */
  readonly #epoch = randomBytes(8).toString("hex")
  #scripts = 0
  #mending: Promise<unknown> | undefined

  constructor(cache: OpenCache, shelf: Shelf, prefix: string) {
    this.#cache = cache
    this.#shelf = shelf
    this.#prefix = prefix
    this.clockKey = `${prefix}clock`
  }

  keyOf(shard: number): string {
    return `${this.#prefix}marks:${shard}`
  }

  /** Makes these shards, or all and the clock. Concurrent calls share the first one's write. */
  mend(shards: ReadonlyArray<number> = [...Array(Marks.SHARDS).keys()]): Promise<unknown> {
    return this.#mending ??= this.#run(shards.map((shard) => ({ shard, name: "" })), 0, [])
      .finally(() => this.#mending = undefined)
  }

  /** With `graceMillis`, values stay stale for so long. Those of `cached` always end at once. */
  invalidate(tags: Iterable<string>, graceMillis: number): Promise<void> {
    let batch = this.#collecting.get(graceMillis)
    if (batch === undefined) {
      const all = new Set<string>()
      const sent = Promise.resolve().then(() => {
        this.#collecting.delete(graceMillis)
        return this.#send(all, Math.min(graceMillis, LONGEST_GRACE_MILLIS))
      }).finally(() => this.underWay.delete(made))
      const made: Batch = batch = { tags: all, sent }
      this.#collecting.set(graceMillis, made)
      this.underWay.add(made)
    }
    for (const tag of tags) batch.tags.add(tag)
    return batch.sent
  }

  /**
   * Deleting the shards invalidates more than the tags, but needs no memory. So it serves in a full
   * cluster, and as the invalidation that is repeated.
   */
  async #send(tags: ReadonlySet<string>, graceMillis: number): Promise<void> {
    const parts = partsOf(tags, ({ length }) => length).map((part) => {
      const places = part.map(Marks.placeOf)
      const cached = part.map((tag) => TAG_PREFIX + tag.toWellFormed())
      return { places, cached, keys: cached.concat(places.map(({ shard }) => this.keyOf(shard))) }
    })
    for (const [at, { cached, keys, places }] of parts.entries()) {
      try {
        await this.#run(places, graceMillis, cached).catch((error: unknown) => {
          // A script that is refused for memory fails as any other script does.
          const { code, reason } = error as Partial<RaftCacheError>
          if (code !== "Invalid" && reason !== "OutOfMemory") throw error
          return this.#cache.deleteMany(keys)
        })
      } catch (error) {
        this.#shelf.repeat(parts.slice(at).flatMap((each) => each.keys))
        throw error
      }
    }
  }

  #run(
    places: ReadonlyArray<Marks.Place>,
    graceMillis: number,
    deleted: ReadonlyArray<string>
  ): Promise<unknown> {
    const keys = [this.clockKey, ...places.map(({ shard }) => this.keyOf(shard)), ...deleted]
    const epoch = this.#epoch + (this.#scripts++).toString(36)
    const names = places.map(({ name }) => name)
    return this.#cache.command([
      "EVAL",
      Marks.SCRIPT,
      keys.length,
      ...keys,
      epoch,
      graceMillis,
      ...names
    ])
  }
}
