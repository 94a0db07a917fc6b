/**
 * What the values of a load inherit from the cached values that it reads: their tags, and the
 * implicit tags of their keys and prefixes (contract/TagKeys.ts). The claim of an outer value
 * precedes these reads, so the cluster refuses its fill after any invalidation that one has missed.
 */
import type { Key } from "../../../contract/Key.ts"
import { TAGS_LIMIT } from "../../../contract/LeaseCommand.ts"
import * as TagKeys from "../../../contract/TagKeys.ts"
import type { Cluster } from "./Ports.ts"

/** Each value of one `loadMany` inherits all tags. This limits their sum. */
export const LOAD_TAGS = 50_000

/** A running load collects no more tags than this. */
const COLLECTED_TAGS = 16 * TAGS_LIMIT

/**
 * Replaces tags by wildcards, until at most `most` are left or all are one wildcard. The narrowest
 * come first, and among those the ones that replace the most tags.
 */
const fold = (tags: Set<Key>, most: number): Set<Key> => {
  // The nodes count the colon of a namespace, too.
  for (let colons = TagKeys.WILDCARD_COLONS - 1; colons >= 0 && tags.size > most; colons--) {
    const groups = Map.groupBy(tags, (tag) => TagKeys.wildcardsOf(tag)[colons])
    for (const [wildcard, members] of [...groups].sort(([, a], [, b]) => b.length - a.length)) {
      if (tags.size <= most || members.length === 1) break
      if (wildcard === undefined) continue
      for (const tag of members) tags.delete(tag)
      tags.add(wildcard)
    }
  }
  return tags
}

/** The client or node through which a value is read or stored. */
type Origin = Pick<Cluster, "leases" | "namespace">

export class Inheritance {
  /** Whether the load has refreshed a value, which outdates its own result. */
  hasRefreshed = false
  readonly #origin: Origin
  readonly #most: number
  /** Undefined until the load reads a loading cache. */
  #tags: Set<Key> | undefined
  #merged: WeakSet<Inheritance> | undefined
  /** The results of `fold` by their room, which the values of the load share. */
  #folded: Map<number, Set<Key>> | undefined

  /** Each value inherits up to `most` tags, and wildcards take the place of further ones. */
  constructor(origin: Origin, most: number) {
    this.#origin = origin
    this.#most = most
  }

  get isEmpty(): boolean {
    return this.#tags === undefined
  }

  /** Only on its own link does a claim follow the invalidations that a near cache is told of. */
  sharesLink({ leases }: Origin): boolean {
    return leases === this.#origin.leases
  }

  /** The load asks the cache with this prefix for these keys. */
  addKeys(origin: Origin, prefix: Key, keys: ReadonlyArray<Key>, isRefresh = false): void {
    this.hasRefreshed ||= isRefresh && origin.namespace === this.#origin.namespace
    this.add(origin, [prefix, ...keys].map(TagKeys.ofKey))
  }

  /** The tags of another namespace are left out, because they could not be read with the value. */
  add({ namespace }: Origin, tags: Iterable<Key> | undefined): void {
    if (tags === undefined || namespace !== this.#origin.namespace) return
    this.#tags ??= new Set()
    for (const tag of tags) this.#tags.add(tag)
    if (this.#tags.size > COLLECTED_TAGS) fold(this.#tags, TAGS_LIMIT)
  }

  /** The load gets a value or an error from another load, which has inherited `inner`. */
  merge(inner: Inheritance | undefined): void {
    if (inner === undefined || inner.isEmpty || this.#merged?.has(inner)) return
    this.#merged = (this.#merged ?? new WeakSet()).add(inner)
    inner.passTo(this)
  }

  passTo(outer: Inheritance): void {
    outer.add(this.#origin, this.#tags)
  }

  /**
   * The tags to store with a value of the cache with this prefix, whose own tags are `own`. They
   * exceed `TAGS_LIMIT` if `own` leaves no room.
   */
  tagsOf(prefix: Key, own: ReadonlyArray<Key> = [TagKeys.ofUntagged(prefix)]): Array<Key> {
    const room = this.#roomBeside(own)
    this.#folded ??= new Map()
    const inherited = this.#folded.getOrInsertComputed(room, () => fold(new Set(this.#tags), room))
    return [...new Set(own).union(inherited)]
  }

  /**
   * Like `tagsOf`, below `Levels.NESTED_VALUES`: only explicit tags, and only if all of them fit.
   */
  explicitTagsOf(own: ReadonlyArray<Key> | undefined): ReadonlyArray<Key> | undefined {
    const inherited = [...this.#tags ?? []].filter((tag) => !TagKeys.isImplicit(tag))
    const fits = inherited.length > 0 && inherited.length <= this.#roomBeside(own ?? [])
    return fits ? [...new Set([...own ?? [], ...inherited])] : own
  }

  #roomBeside({ length }: ReadonlyArray<Key>): number {
    return Math.min(TAGS_LIMIT - length, this.#most)
  }
}
