/** The requests of a loading cache to the cluster: it finds, claims and stores values. */
import { Cause, Deferred, Effect, Either, Option } from "effect"
import * as Command from "../../kv/Command.js"
import type { Key } from "../../kv/Key.js"
import type { Mode } from "../../kv/leases/LeaseCommand.js"
import { claimOf } from "../../kv/leases/Leases.js"
import type { ReadMode } from "../../node/Node.js"
import type { Failure, Fetch, Fetched, Found } from "../Access.js"
import type { Lease, OnLost, Refusal } from "../leases/LeaseKeeper.js"
import * as Envelope from "./Envelope.js"
import { FairSemaphore } from "./FairSemaphore.js"
import type { Cluster, Definition, Trouble, Wait } from "./Ports.js"

export interface Hit<A> {
  readonly isFresh: boolean
  readonly copy: () => A
}

interface Encoded<A> {
  readonly packed: Envelope.Packed
  readonly copy: () => A
}

/** The token of a claim; `Busy` if another process has it or had it; or why there is none. */
export type Claim<T> = number | "Busy" | T

const DOWN: Failure = {
  _tag: "Refused",
  reason: "NoLeader",
  message: "the cluster has no leader, or does not answer. Check that a majority of the nodes " +
    "runs and is reachable"
}

/** So many long values are stored at a time. A whole batch would hold up all other requests. */
const LONG_FILLS = 16
const LONG_BYTES = 8 * 1024

const TOO_LONG = `it has more than ${Command.VALUE_LIMIT_BYTES} bytes. Cache smaller parts of it`

export class Shelf<Id, A, T extends Trouble> {
  readonly #cluster: Cluster<T>
  readonly #definition: Definition<Id, A>
  readonly #down: T
  readonly #longFills = new FairSemaphore(LONG_FILLS)
  readonly #encoder = new FairSemaphore(1)

  constructor(cluster: Cluster<T>, definition: Definition<Id, A>) {
    this.#cluster = cluster
    this.#definition = definition
    this.#down = cluster.troubleOf(DOWN)
  }

  /** The value, if direct reads find it and it is fresh. All else is left to `find`. */
  findNow(key: Key, read: (query: Fetch) => Fetched | undefined): { value: A } | undefined {
    const fetched = read({ _tag: "Fetch", keys: [key], purpose: "Use" })
    if (fetched?.found[0] === undefined) return undefined
    try {
      const envelope = Envelope.open(fetched.found[0])
      if (envelope.freshUntilMillis <= this.#cluster.timeOf(fetched)) return undefined
      const { tags: keys = [] } = envelope
      const tags = keys.length === 0 ? [] : read({ _tag: "Fetch", keys, purpose: "Use" })?.found
      if (tags === undefined || !Envelope.isValid(envelope, tags)) return undefined
      return { value: this.#definition.unpack(envelope) }
    } catch {
      return undefined
    }
  }

  /** A caller's own look has the purpose `Lookup`, and reports what cannot be decoded. */
  *find(
    keys: ReadonlyArray<Key>,
    purpose: "Lookup" | "Use",
    reads?: ReadMode
  ): Effect.fn.Return<ReadonlyMap<Key, Hit<A>>, T> {
    const fetched = yield* this.#fetch({ _tag: "Fetch", keys, purpose }, reads)
    const opened: Array<readonly [Key, Envelope.Envelope, () => A]> = []
    for (const [at, key] of keys.entries()) {
      const found = fetched.found[at]
      if (found === undefined) continue
      const result = Either.try(() => this.#open(key, found))
      if (Either.isRight(result)) opened.push(result.right)
      else if (purpose === "Lookup") {
        yield* this.#definition.report("Undecodable", key, Cause.fail(result.left))
      }
    }
    const tags = [...new Set(opened.flatMap(([, { tags = [] }]) => tags))]
    const { found } = yield* this.#fetch({ _tag: "Fetch", keys: tags, purpose: "Use" }, reads)
    const stamps = new Map(tags.map((tag, at) => [tag, found[at]]))
    const nowMillis = this.#cluster.timeOf(fetched)
    const hits = new Map<Key, Hit<A>>()
    for (const [key, envelope, copy] of opened) {
      if (!Envelope.isValid(envelope, envelope.tags?.map((tag) => stamps.get(tag)) ?? [])) {
        continue
      }
      hits.set(key, { copy, isFresh: envelope.freshUntilMillis > nowMillis })
    }
    return hits
  }

  /** A long value counts as several keys of a round, and the next one waits for that round. */
  encode(value: A, id: Id): Effect.Effect<Encoded<A>, unknown> {
    return this.#encoder.withPermit(Effect.suspend(() => {
      const encoded = Either.try(() => {
        const packed = this.#definition.pack(value, id)
        return { packed, copy: this.#copierOf(packed) }
      })
      const weight = (Either.getOrUndefined(encoded)?.packed.payload.length ?? 0) / LONG_BYTES
      return weight < 1 ? encoded : Effect.zipRight(this.#cluster.pace(weight), encoded)
    }))
  }

  take(key: Key, mode: Mode, onLost: OnLost): Lease {
    const { claimMillis: ttlMillis, leases } = this.#cluster
    return leases.take({ name: claimOf(key), ttlMillis, permits: 1, mode }, onLost)
  }

  /** Waits for the answers to claims that do not queue. */
  answers(leases: ReadonlyArray<Lease>): Effect.Effect<ReadonlyArray<Claim<T>>> {
    return Effect.forEach(leases, ({ granted }) => this.#claimOf(this.#watched(granted, DOWN)))
  }

  /**
   * Waits for claims that queue, until one is granted, all have ended, or the time is up. It never
   * waits while it holds one, so overlapping batches cannot wait for each other.
   */
  turns(leases: ReadonlyArray<Lease>, millis: number): Effect.Effect<ReadonlyArray<Claim<T>>> {
    const waits = leases.map(({ granted }) => this.#watched(granted, DOWN, () => {}, true))
    return Effect.raceAll(waits).pipe(
      Effect.interruptible,
      Effect.timeout(millis),
      Effect.ignore,
      Effect.zipRight(Effect.forEach(leases, (lease) =>
        Effect.flatMap(
          Deferred.poll(lease.granted),
          (done) =>
            Option.isSome(done) ? this.#claimOf(done.value) : Effect.succeed("Busy" as const)
        )))
    )
  }

  /** Returns false if the value was invalidated since its claim was granted. */
  store(key: Key, token: number, packed: Envelope.Packed): Effect.Effect<boolean, T> {
    const stored = Effect.suspend(() => {
      const command = Envelope.fill(key, token, packed)
      return command === undefined
        ? Effect.fail(this.#cluster.troubleOf({ _tag: "Rejected", message: TOO_LONG }))
        : this.#cluster.write(this.#wait, command)
    })
    return packed.payload.length < LONG_BYTES ? stored : this.#longFills.withPermit(stored)
  }

  remove(key: Key, token: number): Effect.Effect<boolean, T> {
    return this.#cluster.write(this.#wait, Envelope.remove(key, token))
  }

  /** Returns a function that makes a value at each call. Throws if it cannot be decoded. */
  #copierOf(contents: Envelope.Contents): () => A {
    const { unpack } = this.#definition
    const spare = [unpack(contents)]
    return () => spare.length > 0 ? spare.pop()! : unpack(contents)
  }

  #open(key: Key, found: Found): readonly [Key, Envelope.Envelope, () => A] {
    const envelope = Envelope.open(found)
    return [key, envelope, this.#copierOf(envelope)]
  }

  #claimOf(granted: Effect.Effect<number, Refusal>): Effect.Effect<Claim<T>> {
    const { troubleOf } = this.#cluster
    return Effect.merge(Effect.mapError(granted, (refusal): Claim<T> => {
      if (refusal._tag === "NotFree" || refusal._tag === "Ended") return "Busy"
      if (refusal._tag === "UnknownOutcome") return this.#down
      return troubleOf(refusal._tag === "Failed" ? { ...refusal, _tag: "Rejected" } : refusal)
    }))
  }

  /** A node rejects a read whose reply is too long for a client. Its halves may fit. */
  #fetch(query: Fetch, reads: ReadMode | undefined): Effect.Effect<Fetched, T> {
    const { keys } = query
    if (keys.length === 0) return Effect.succeed({ found: [], timeMillis: 0, isHeld: true })
    const part = (from: number, to?: number): Effect.Effect<Fetched, T> =>
      this.#fetch({ ...query, keys: keys.slice(from, to) }, reads)
    return Effect.catchIf(
      this.#cluster.fetch(this.#wait, query, reads),
      ({ _tag }) => _tag === "Invalid" && keys.length > 1,
      () =>
        Effect.zipWith(
          part(0, keys.length >> 1),
          part(keys.length >> 1),
          (first, second) => ({ ...second, found: first.found.concat(second.found) })
        )
    )
  }

  readonly #wait: Wait<T> = <B>(begin: (answer: (result: Effect.Effect<B, T>) => void) => void) =>
    Effect.flatMap(
      Deferred.make<B, T>(),
      (result) =>
        this.#watched(
          result,
          this.#down,
          () => begin((answer) => Deferred.unsafeDone(result, answer))
        )
    )

  #watched<B, E>(
    result: Deferred.Deferred<B, E>,
    down: E,
    begin = (): void => {},
    isQueued = false
  ): Effect.Effect<B, E> {
    return this.#definition.failsIfUnavailable
      ? Effect.zipRight(Effect.sync(begin), Deferred.await(result))
      : this.#cluster.outages.within(result, down, begin, isQueued)
  }
}
