/**
 * Finds the unprocessed messages of Effect Cluster. A runner asks for them whenever a message
 * arrives, so the time for this must not grow with the requests to other shards, or with those that
 * are due next week.
 */
import { Effect } from "effect"
import type * as RaftCache from "../../cache/RaftCache.js"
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

export interface Inbox {
  /**
   * Returns a request again and again until it is processed: Effect Cluster skips requests that are
   * in progress. Returns any other kind of message, such as an interruption, only once.
   */
  readonly read: (
    shards: ReadonlyArray<string>,
    now: number
  ) => Listing.Request<Array<Unprocessed>>
  /** Lets `read` return all messages again, for a process that has locked further shards. */
  readonly reset: Effect.Effect<void>
}

export const make = (requests: RaftCache.Collection<Request>): Inbox => {
  const unfinished = new Unfinished()
  const { update } = Listing.follow(requests, unfinished)
  let delivered = new Set<string>()
  return {
    read: (shards, now) =>
      Effect.map(update, () => {
        const before = delivered
        delivered = new Set()
        const isNew = ({ envelope }: Unprocessed): boolean => {
          if (envelope._tag === "Request") return true
          delivered.add(envelope.id)
          return !before.has(envelope.id)
        }
        return unfinished.due(shards, now)
          .flatMap((request) => StoredRequest.unprocessed(request, now).filter(isNew))
      }),
    reset: Effect.sync(() => delivered.clear())
  }
}
