/**
 * Finds the unprocessed messages of Effect Cluster. A runner asks for them whenever a message
 * arrives, so the time for this must not grow with the requests to other shards, or with those that
 * are due next week.
 */
import { Effect } from "effect"
import type * as RaftCache from "../../cache/Api.ts"
import * as Listing from "./Listing.ts"
import type { Request, Unprocessed } from "./StoredRequest.ts"
import * as StoredRequest from "./StoredRequest.ts"
import { CLOCK } from "./WorkflowRetention.ts"

/** How long a message that was read is not returned again. Effect's storages use the same time. */
const CLAIM_MILLIS = 600_000

/** How far a read looks ahead. Requests that are due later are looked at once in this time. */
const LOOK_AHEAD_MILLIS = 10_000

const shardOf = ({ envelope: { address: { shardId } } }: Request): string =>
  `${shardId.group}:${shardId.id}`

/** Compares requests by their ids, which are decimal numbers that grow with time. */
const byAge = ({ envelope: one }: Request, { envelope: other }: Request): number =>
  one.requestId.length - other.requestId.length || (one.requestId < other.requestId ? -1 : 1)

export interface Selection {
  readonly shards: ReadonlyArray<string>
  /** Leaves out the messages to all other entities (`StoredRequest.entityOf`). */
  readonly entities?: ReadonlySet<string> | undefined
  readonly limit?: number | undefined
}

/**
 * The requests that have no result yet, and the claims on their messages. Only the runner that has
 * locked a shard reads its messages, so the claims need not be in the cache.
 */
class Unfinished implements Listing.Copy<Request> {
  /** The requests that are due by `#horizonMillis`, by shard and id. */
  readonly #near = new Map<string, Map<string, Request>>()
  /** The other requests, by id. */
  readonly #far = new Map<string, Request>()
  /** The shard of each request in `#near`. */
  readonly #shards = new Map<string, string>()
  /** By request and message, when the message was last read. */
  readonly #claims = new Map<string, Map<string, number>>()
  #horizonMillis = 0

  set(id: string, request: Request): void {
    const claims = this.#claims.get(id)
    this.delete(id)
    if (StoredRequest.isFinished(request)) return
    // Each write ends the claim on the request itself. Another process may have deleted its result,
    // and the changes need not show that it had one.
    const kept = [...claims ?? []].filter(([claimed]) =>
      request.more.some((message) => StoredRequest.idOf(message) === claimed)
    )
    if (kept.length > 0) this.#claims.set(id, new Map(kept))
    if (this.#isFar(request)) return void this.#far.set(id, request)
    const shard = shardOf(request)
    this.#shards.set(id, shard)
    this.#near.getOrInsertComputed(shard, () => new Map()).set(id, request)
  }

  delete(id: string): void {
    const shard = this.#shards.get(id)
    if (shard !== undefined) this.#near.get(shard)?.delete(id)
    this.#shards.delete(id)
    this.#far.delete(id)
    this.#claims.delete(id)
  }

  clear(): void {
    for (const map of [this.#near, this.#far, this.#shards, this.#claims]) map.clear()
  }

  /** Returns the oldest messages that are due at `now` and have no claim, and claims them. */
  read({ entities, limit, shards }: Selection, now: number): Array<Unprocessed> {
    if (now > this.#horizonMillis) {
      this.#horizonMillis = now + LOOK_AHEAD_MILLIS
      for (const [id, request] of this.#far) if (!this.#isFar(request)) this.set(id, request)
    }
    const isFree = ({ envelope }: Unprocessed): boolean =>
      (this.#claims.get(envelope.requestId)?.get(StoredRequest.idOf(envelope)) ?? -Infinity) <=
      now - CLAIM_MILLIS
    const found = this.#select(shards, entities).sort(byAge).values()
      .flatMap((request) => StoredRequest.unprocessed(request, now).filter(isFree))
      .take(limit ?? Infinity)
      .toArray()
    for (const { envelope } of found) {
      const claims = this.#claims.getOrInsertComputed(envelope.requestId, () => new Map())
      claims.set(StoredRequest.idOf(envelope), now)
    }
    return found
  }

  release({ entities, shards }: Selection): void {
    for (const { envelope } of this.#select(shards, entities)) {
      this.#claims.delete(envelope.requestId)
    }
  }

  releaseRequest(id: string): void {
    this.#claims.get(id)?.delete(id)
  }

  #select(shards: Selection["shards"], entities: Selection["entities"]): Array<Request> {
    return [...new Set(shards)]
      .flatMap((shard) => [...this.#near.get(shard)?.values() ?? []])
      .filter(({ envelope }) => entities?.has(StoredRequest.entityOf(envelope.address)) ?? true)
  }

  #isFar({ deliverAt }: Request): boolean {
    return (deliverAt ?? 0) > this.#horizonMillis
  }
}

/**
 * Whether `Inbox.idsFor` knows such requests. A workflow asks for its parents whenever it ends, and
 * deletes its clocks when it is interrupted. An index of all requests would take too much memory.
 */
export const isIndexed = (entityType: string, tag: string | undefined): boolean =>
  tag === "parent" || entityType === CLOCK

/** The ids of the indexed requests, by entity. */
class Index implements Listing.Copy<Request> {
  readonly #ids = new Map<string, Set<string>>()
  readonly #entities = new Map<string, string>()

  set(id: string, { envelope }: Request): void {
    if (!isIndexed(envelope.address.entityType, envelope.tag)) return
    const entity = StoredRequest.entityOf(envelope.address)
    this.#entities.set(id, entity)
    this.#ids.getOrInsertComputed(entity, () => new Set()).add(id)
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
  /** Returns unprocessed messages, oldest first, and claims them, so that later reads skip them. */
  readonly read: (selection: Selection, now: number) => Listing.Request<Array<Unprocessed>>
  /** Ends the claims on all selected messages. */
  readonly release: (selection: Selection) => Effect.Effect<void>
  /** Ends the claims on these requests, but not on their interruptions and confirmations. */
  readonly releaseRequests: (ids: ReadonlyArray<string>) => Effect.Effect<void>
  /** The ids of the requests to an entity for which `isIndexed` holds. */
  readonly idsFor: (entity: string) => Listing.Request<Array<string>>
}

export const make = (requests: RaftCache.Collection<Request>): Inbox => {
  const [unfinished, index] = [new Unfinished(), new Index()]
  const both = [unfinished, index]
  const update = Listing.follow(requests, {
    set: (id, request) => both.forEach((copy) => copy.set(id, request)),
    delete: (id) => both.forEach((copy) => copy.delete(id)),
    clear: () => both.forEach((copy) => copy.clear())
  })
  return {
    read: (selection, now) => Effect.map(update, () => unfinished.read(selection, now)),
    release: (selection) => Effect.sync(() => unfinished.release(selection)),
    releaseRequests: (ids) => Effect.sync(() => ids.forEach((id) => unfinished.releaseRequest(id))),
    idsFor: (entity) => Effect.map(update, () => index.of(entity))
  }
}
