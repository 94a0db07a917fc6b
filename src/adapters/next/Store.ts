/**
 * What both handlers of Next.js keep in the cluster. A value records when its computation began,
 * and each lookup judges it by the marks of its own tags and of the reader's (Marks.ts).
 */
import { createHash } from "node:crypto"
import * as Shelves from "../../api/Shelf.js"
import type { Looked, Shelf, Ticket } from "../../api/Shelf.js"
import type { OpenCache } from "../../promise/PromiseCache.js"
import { Births } from "./Births.js"
import * as Entries from "./Entries.js"
import type { Entry } from "./Entries.js"
import * as Marks from "./Marks.js"
import { Tags } from "./Tags.js"

/** An instance remembers the tags of so many values, and reads their marks with them. */
const REMEMBERED_VALUES = 10_000

/** A lookup looks so often. Then its caller computes the value without a ticket. */
const LOOKS = 6

/** A longer name is replaced by its hash. */
const NAME_CHARACTERS = 200

/** Nothing is stored for longer, so that the values of old builds end. */
export const LONGEST_MILLIS = 30 * 24 * 60 * 60 * 1_000

export interface Wanted {
  /** Further tags by which the value is gone for this reader, such as those of its path. */
  readonly tags?: ReadonlyArray<string> | undefined
  /** Whether a stale value counts as gone, because it would enter something that is cached. */
  readonly needsFresh?: boolean | undefined
  /** Finds what counts if nothing is stored, such as a page of the build. */
  readonly seed?: (() => Promise<Entry | undefined>) | undefined
  /** When the lookup asks for a ticket. Only with `Always`, the default, it waits for others. */
  readonly claims?: "Always" | "IfStale" | "Never" | undefined
}

/** A stale entry without a ticket is being replaced by another caller. */
export interface Found {
  readonly entry?: Entry | undefined
  readonly isStale?: boolean | undefined
  /** It is released after `maxWait`, because Next.js does not tell of a computation that fails. */
  readonly ticket?: Ticket | undefined
}

export interface Computed extends Omit<Entry, "born"> {
  /** When the computation began, or any earlier time of `Births.now`. */
  readonly beganMillis: number
  readonly freshMillis: number
  /** Including the time for which it is fresh. */
  readonly usableMillis: number
}

/** One look. `verdict` is undefined if it must be repeated. */
interface Judged {
  readonly verdict?: Marks.Verdict
  readonly entry?: Entry | undefined
  readonly revision: number
}

const shortened = (name: string): string =>
  name.length <= NAME_CHARACTERS && name.isWellFormed()
    ? name
    : `#${createHash("sha256").update(name, "utf16le").digest("base64url")}`

export class Store {
  readonly births = new Births()
  readonly tags: Tags
  readonly #shelf: Shelf
  readonly #maxWaitMillis: number
  readonly #tagsByName = new Map<string, ReadonlyArray<string>>()

  constructor(cache: OpenCache & Shelves.Provider, options: Shelves.Options) {
    const make = cache[Shelves.shelf]
    if (make === undefined) throw new TypeError("the cache is of an older version of raftcache")
    this.#shelf = make(options)
    this.#maxWaitMillis = options.maxWaitMillis
    this.tags = new Tags(cache, this.#shelf, options.prefix)
  }

  /** Never rejects for the cluster. Without it, nothing is found. */
  async lookUp(given: string, wanted: Wanted): Promise<Found> {
    const name = shortened(given)
    let { seed } = wanted
    for (let looks = 0; looks < LOOKS; looks++) {
      const judged = await this.#look(name, wanted, seed)
      if (judged === undefined) break
      const { entry, revision, verdict } = judged
      if (verdict === undefined) continue
      const isStale = verdict === "Stale" && wanted.needsFresh !== true
      if (isStale || verdict === "Fresh") this.#shelf.meter(isStale ? "staleHits" : "hits", 1)
      if (verdict === "Fresh") return { entry }
      const found = isStale ? { entry, isStale } : {}
      if (wanted.claims === "Never" || (wanted.claims === "IfStale" && !isStale)) return found
      const { payload, ticket } = await this.#shelf.contend(name, revision, !isStale)
      if (ticket !== undefined) return { ...found, ticket: this.#limited(ticket) }
      if (payload !== undefined) seed = async () => this.#decode(name, payload)
      else if (isStale) return found
    }
    return {}
  }

  /** Never rejects. A value is left out if this process does not know how old it is. */
  async save(given: string, computed: Computed, ticket: Ticket | undefined): Promise<void> {
    const name = shortened(given)
    const { about, beganMillis, fields, tags } = computed
    const { born } = this.births.of(beganMillis, tags)
    if (born === undefined) return ticket?.release()
    const [freshMillis, usableMillis] = [computed.freshMillis, computed.usableMillis]
      .map((millis) => Math.ceil(Math.max(0, Math.min(millis, LONGEST_MILLIS)))) as [number, number]
    try {
      const payload = Entries.encode({ born, tags, about, fields })
      const item = { payload, freshMillis, staleMillis: Math.max(0, usableMillis - freshMillis) }
      this.#remember(name, tags)
      await (ticket === undefined ? this.#shelf.put(name, item) : ticket.store(item))
    } catch (error) {
      ticket?.release()
      this.#shelf.report("NotStored", name, error)
    }
  }

  /** Undefined if the cluster is of no use. */
  async #look(name: string, wanted: Wanted, seed: Wanted["seed"]): Promise<Judged | undefined> {
    const underWay = [...this.tags.underWay]
    const readers = wanted.tags ?? []
    const expected = [...new Set([...this.#tagsByName.get(name) ?? [], ...readers])]
    const first = await this.#read(name, expected)
    if (first === undefined) return undefined
    const { revision, value } = first
    const stored = value && this.#decode(name, value.payload)
    const entry = stored ?? await seed?.()
    const tags = entry === undefined ? [] : [...new Set([...entry.tags, ...readers])]
    if (entry !== undefined) this.#remember(name, entry.tags)
    // A route handler does not wait for its invalidation, and its client may be back before that.
    const own = underWay.filter((batch) => tags.some((tag) => batch.tags.has(tag)))
    if (own.length > 0) {
      await Promise.allSettled(own.map(({ sent }) => sent))
      return { revision }
    }
    const isKnown = tags.every((tag) => expected.includes(tag))
    const looked = isKnown ? first : await this.#read(undefined, tags)
    if (looked === undefined) return undefined
    const judged = await this.#judge(name, entry, isKnown ? expected : tags, tags, looked)
    const isOld = judged === "Fresh" && stored !== undefined && !value!.isFresh
    if (judged === "Unavailable") return undefined
    return judged === "Mended"
      ? { revision }
      : { verdict: isOld ? "Stale" : judged, entry, revision }
  }

  #read(name: string | undefined, tags: ReadonlyArray<string>): Promise<Looked | undefined> {
    const shards = tags.map((tag) => this.tags.keyOf(Marks.placeOf(tag).shard))
    return this.#shelf.look(name, [this.tags.clockKey, ...shards])
  }

  /** `looked` has the clock, and a shard for each tag of `read`. */
  async #judge(
    name: string,
    entry: Entry | undefined,
    read: ReadonlyArray<string>,
    tags: ReadonlyArray<string>,
    { texts: [clock, ...shards], timeMillis }: Looked
  ): Promise<Marks.Verdict | "Mended" | "Unavailable"> {
    const moment = Marks.momentOf(clock ?? undefined)
    const lacking: Array<number> = []
    let verdict: Marks.Verdict = "Fresh"
    if (moment !== undefined) {
      this.births.read(moment)
      if (entry === undefined || (entry.born.epoch ?? moment.epoch) !== moment.epoch) return "Gone"
      for (const tag of tags) {
        const [place, shard] = [Marks.placeOf(tag), shards[read.indexOf(tag)]]
        if (shard === null) return "Gone"
        const own = Marks.isShard(shard, moment)
          ? Marks.judge(shard, place, entry.born, timeMillis)
          : undefined
        if (own === undefined) lacking.push(place.shard)
        else if (own !== "Fresh" && verdict !== "Gone") verdict = own
      }
      if (lacking.length === 0) return verdict
    }
    return await this.tags.mend(moment && lacking).then(() => "Mended", (error: unknown) => {
      this.#shelf.report("Unavailable", name, error)
      return "Unavailable"
    })
  }

  #decode(name: string, payload: Uint8Array): Entry | undefined {
    try {
      return Entries.decode(payload)
    } catch (error) {
      return void this.#shelf.report("Undecodable", name, error)
    }
  }

  #remember(name: string, tags: ReadonlyArray<string>): void {
    if (this.#tagsByName.set(name, tags).size > REMEMBERED_VALUES) this.#tagsByName.clear()
  }

  #limited({ release, store }: Ticket): Ticket {
    const timer = setTimeout(release, this.#maxWaitMillis)
    timer.unref()
    return {
      store: (item) => (clearTimeout(timer), store(item)),
      release: () => (clearTimeout(timer), release())
    }
  }
}
