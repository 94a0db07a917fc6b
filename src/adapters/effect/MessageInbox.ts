/**
 * Finds the unprocessed messages of Effect Cluster. A runner asks for them whenever a message
 * arrives, so the time for this must not grow with the requests to other shards, or with those that
 * are due next week.
 */
import { Effect } from "effect"
import type * as RaftCache from "../../cache/Api.js"
import * as Listing from "./Listing.js"
import type { Request, Unprocessed } from "./StoredRequest.js"
import * as StoredRequest from "./StoredRequest.js"

/** How far a read looks ahead. Requests that are due later are looked at once in this time. */
const LOOK_AHEAD_MILLIS = 10_000

const shardOf = ({ envelope: { address: { shardId } } }: Request): string =>
  `${shardId.group}:${shardId.id}`

/** Compares requests by their ids, which are decimal numbers that grow with time. */
const byAge = ({ envelope: one }: Request, { envelope: other }: Request): number =>
  one.requestId.length - other.requestId.length || (one.requestId < other.requestId ? -1 : 1)

/** The requests that have no result yet. */
class Unfinished implements Listing.Copy<Request> {
  /** The requests that are due by `#horizonMillis`, by shard and id. */
  readonly #near = new Map<string, Map<string, Request>>()
  /** The other requests, by id. */
  readonly #far = new Map<string, Request>()
  /** The shard of each request in `#near`. */
  readonly #shards = new Map<string, string>()
  #horizonMillis = 0

  set(id: string, request: Request): void {
    this.delete(id)
    if (StoredRequest.isFinished(request)) return
    if (this.#isFar(request)) return void this.#far.set(id, request)
    const shard = shardOf(request)
    this.#shards.set(id, shard)
    this.#near.set(shard, (this.#near.get(shard) ?? new Map<string, Request>()).set(id, request))
  }

  delete(id: string): void {
    const shard = this.#shards.get(id)
    if (shard !== undefined) this.#near.get(shard)?.delete(id)
    this.#shards.delete(id)
    this.#far.delete(id)
  }

  clear(): void {
    for (const map of [this.#near, this.#far, this.#shards]) map.clear()
  }

  /** The requests to these shards that are due at `now`, oldest first. */
  due(shards: ReadonlyArray<string>, now: number): ReadonlyArray<Request> {
    if (now > this.#horizonMillis) {
      this.#horizonMillis = now + LOOK_AHEAD_MILLIS
      for (const [id, request] of this.#far) if (!this.#isFar(request)) this.set(id, request)
    }
    return [...new Set(shards)]
      .flatMap((shard) => [...this.#near.get(shard)?.values() ?? []])
      .filter(({ deliverAt }) => (deliverAt ?? 0) <= now)
      .sort(byAge)
  }

  #isFar({ deliverAt }: Request): boolean {
    return (deliverAt ?? 0) > this.#horizonMillis
  }
}

/** The tag of the requests by which a workflow learns who waits for it. */
export const PARENT = "parent"

/** The ids of those requests, by entity. A workflow asks for them whenever it ends. */
class Parents implements Listing.Copy<Request> {
  readonly #ids = new Map<string, Set<string>>()
  readonly #entities = new Map<string, string>()

  set(id: string, { envelope }: Request): void {
    if (envelope.tag !== PARENT) return
    const entity = StoredRequest.entityOf(envelope.address)
    this.#entities.set(id, entity)
    this.#ids.set(entity, (this.#ids.get(entity) ?? new Set<string>()).add(id))
  }

  delete(id: string): void {
    const entity = this.#entities.get(id)
    if (entity === undefined) return
    this.#entities.delete(id)
    const ids = this.#ids.get(entity)!
    if (ids.delete(id) && ids.size === 0) this.#ids.delete(entity)
  }

  clear(): void {
    this.#ids.clear()
    this.#entities.clear()
  }

  of(entity: string): Array<string> {
    return [...this.#ids.get(entity) ?? []]
  }
}

export interface Inbox {
  /**
   * Returns a request again and again until it is processed: Effect Cluster skips requests that are
   * in progress. Returns any other kind of message, such as an interruption, only once.
   * So a read has no limit: the requests in progress would keep all later ones out.
   */
  readonly read: (
    shards: ReadonlyArray<string>,
    now: number,
    /** Leaves out the messages to all other entities (`StoredRequest.entityOf`). */
    entities?: ReadonlySet<string>
  ) => Listing.Request<Array<Unprocessed>>
  /** The ids of the requests to an entity that have the tag `PARENT`. */
  readonly parentsOf: (entity: string) => Listing.Request<Array<string>>
  /** Lets `read` return all messages again, for a process that has locked further shards. */
  readonly reset: Effect.Effect<void>
}

export const make = (requests: RaftCache.Collection<Request>): Inbox => {
  const [unfinished, parents] = [new Unfinished(), new Parents()]
  const both = [unfinished, parents]
  const { update } = Listing.follow(requests, {
    set: (id, request) => both.forEach((copy) => copy.set(id, request)),
    delete: (id) => both.forEach((copy) => copy.delete(id)),
    clear: () => both.forEach((copy) => copy.clear())
  })
  let delivered = new Set<string>()
  return {
    read: (shards, now, entities) =>
      Effect.map(update, () => {
        const before = delivered
        delivered = new Set(entities && before)
        const isNew = ({ envelope }: Unprocessed): boolean => {
          if (envelope._tag === "Request") return true
          delivered.add(envelope.id)
          return !before.has(envelope.id)
        }
        return unfinished.due(shards, now)
          .filter(({ envelope }) => entities?.has(StoredRequest.entityOf(envelope.address)) ?? true)
          .flatMap((request) => StoredRequest.unprocessed(request, now).filter(isNew))
      }),
    parentsOf: (entity) => Effect.map(update, () => parents.of(entity)),
    reset: Effect.sync(() => delivered.clear())
  }
}
