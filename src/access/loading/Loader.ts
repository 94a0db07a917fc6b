/**
 * A loading cache in one process (docs/adr/0043-cached.md). For the values that a caller misses, it
 * claims their keys, looks again, loads them, and stores them unless they were invalidated. If the
 * cluster is of no use, only the load remains.
 */
import { Array, Cause, Clock, Effect, Either, Exit, FiberId } from "effect"
import type { Key } from "../../kv/Key.js"
import type { Mode } from "../../kv/leases/LeaseCommand.js"
import type { Lease } from "../leases/LeaseKeeper.js"
import { Caller, Flights } from "./Flights.js"
import type { Batch, Flight } from "./Flights.js"
import { SLOW_REFRESH } from "./Ports.js"
import type { Cluster, Definition, Load, Trouble } from "./Ports.js"
import { Shelf } from "./Shelf.js"

/** More keys are handled in parts of this size, one after the other. */
export const BATCH_KEYS = 1_000

const LATE = "this process did not reach the cluster for seconds during the load. Check whether " +
  "its event loop was blocked"

export type Wanted<Id> = readonly [key: Key, id: Id]

interface Job<Id> extends Flight {
  readonly id: Id
  lease?: Lease
  /** The token of its claim, from the grant until the claim is lost or used. */
  token?: number | undefined
  /** Whether it has lost its claim by the time, and not by a write of the key. */
  isLate?: boolean
}

/** What the jobs of a batch have in common. */
interface Errand<Id, A, E, R> {
  readonly load: Load<Id, A, E, R>
  /** `Refresh` replaces stale values in the background. `Bypass` leaves out the cluster. */
  readonly kind: "Miss" | "Refresh" | "Bypass"
}

/** Runs once. Methods are generators, because V8 makes a prototype for each generator closure. */
const run = <A, E, R>(steps: Effect.fn.Return<A, E, R>): Effect.Effect<A, E, R> =>
  Effect.gen(() => steps)

/** A single effect needs no fiber, which takes kilobytes. */
const atOnce = <E, R>(all: ReadonlyArray<Effect.Effect<void, E, R>>): Effect.Effect<void, E, R> =>
  all.length === 1 ? all[0]! : Effect.all(all, { concurrency: "unbounded", discard: true })

export class Loader<Id, A, E, T extends Trouble> {
  readonly shelf: Shelf<Id, A, T>
  readonly #cluster: Cluster<T>
  readonly #definition: Definition<Id, A>
  readonly #flights = new Flights<A, E | T>()
  /** When the refresh of each key has ended without a new value, the oldest first. */
  readonly #paused = new Map<Key, number>()
  /** Whether the last value could not be stored. It is then no use to wait for other processes. */
  #isRefused = false

  constructor(cluster: Cluster<T>, definition: Definition<Id, A>) {
    this.shelf = new Shelf(cluster, definition)
    this.#cluster = cluster
    this.#definition = definition
  }

  /** Returns a value for each of `wanted`. A load that this call begins runs in its context. */
  get<R>(
    wanted: ReadonlyArray<Wanted<Id>>,
    load: Load<Id, A, E, R>
  ): Effect.Effect<Array<A>, E | T, R> {
    return Effect.suspend(() => {
      const arrival = ++this.#flights.arrivals
      const parts = Effect.forEach(Array.chunksOf(wanted, BATCH_KEYS), (part) => {
        // A caller for each part, because its results also hold the encoded values.
        const caller = new Caller<A, E | T>(arrival)
        const keys = part.map(([key]) => key)
        return run(this.#getPart(caller, [...new Map(part)], load)).pipe(
          Effect.ensuring(Effect.sync(() => this.#flights.leave(caller, keys))),
          Effect.map(() => keys.map((key) => caller.results.get(key)!()))
        )
      })
      return Effect.map(parts, Array.flatten)
    })
  }

  *#getPart<R>(
    caller: Caller<A, E | T>,
    wanted: ReadonlyArray<Wanted<Id>>,
    load: Load<Id, A, E, R>
  ): Effect.fn.Return<void, E | T, R> {
    const { meter } = this.#definition
    yield* this.#cluster.pace(wanted.length)
    const found = yield* Effect.either(run(this.shelf.find(wanted.map(([key]) => key), "Lookup")))
    if (Either.isLeft(found)) {
      if (found.left._tag === "Invalid") return yield* Effect.fail(found.left)
      yield* this.#endure("Unavailable", wanted[0]![0], found.left)
      return yield* this.#await(caller, wanted, { load, kind: "Bypass" })
    }
    const hits = found.right
    for (const [key, { copy, isFresh }] of hits) {
      caller.results.set(key, copy)
      meter(isFresh ? "hits" : "staleHits", 1)
    }
    const nowMillis = yield* Clock.currentTimeMillis
    const stale = wanted.filter(([key]) =>
      hits.get(key)?.isFresh === false && !this.#isPaused(key, nowMillis)
    )
    if (stale.length > 0) {
      yield* Effect.uninterruptible(run(this.#launch(caller, stale, { load, kind: "Refresh" })))
    }
    const missing = wanted.filter(([key]) => !hits.has(key))
    if (missing.length > 0) yield* this.#await(caller, missing, { load, kind: "Miss" })
  }

  /** Waits for the flights of these keys, and begins those that are needed. */
  *#await<R>(
    caller: Caller<A, E | T>,
    wanted: ReadonlyArray<Wanted<Id>>,
    errand: Errand<Id, A, E, R>
  ): Effect.fn.Return<void, E | T, R> {
    this.#definition.meter("misses", wanted.length)
    for (const [key] of wanted) this.#flights.join(caller, key)
    while (caller.pending.size > 0 && caller.failure === undefined) {
      caller.news.unsafeClose()
      yield* Effect.uninterruptible(
        run(this.#launch(caller, wanted.filter(([key]) => caller.pending.has(key)), errand))
      )
      yield* caller.news.await
    }
    if (caller.failure !== undefined) return yield* Effect.failCause(caller.failure)
  }

  /** Begins a batch for those of the keys that have no flight for which the caller could wait. */
  *#launch<R>(
    { arrival }: Caller<A, E | T>,
    wanted: ReadonlyArray<Wanted<Id>>,
    errand: Errand<Id, A, E, R>
  ): Effect.fn.Return<void, never, R> {
    const flights = this.#flights
    const needed = wanted.filter(([key]) => flights.isNeeded(key, arrival))
    if (needed.length === 0) return
    const batch: Batch = { keys: needed.map(([key]) => key), abandon: () => {} }
    const jobs = needed.map(([key, id]): Job<Id> => (
      { key, id, batch, began: Infinity, hasLapsed: false }
    ))
    // A lapsed flight may still hold the claim.
    const mode = this.#isRefused || batch.keys.some((key) => flights.has(key))
      ? "Beside"
      : "IfFree"
    for (const job of jobs) flights.add(job)
    const endsAtMillis = (yield* Clock.currentTimeMillis) + this.#definition.maxWaitMillis
    const work = errand.kind === "Bypass"
      ? this.#loadAll(jobs, errand)
      : run(this.#claimAndLoad(jobs, errand, mode, endsAtMillis))
    const fiber = yield* Effect.forkIn(Effect.interruptible(work), this.#cluster.scope)
    fiber.addObserver((exit) => Exit.isFailure(exit) && this.#broken(jobs, exit.cause))
    if (errand.kind === "Refresh") return
    batch.abandon = () => {
      for (const job of jobs) flights.end(job)
      fiber.unsafeInterruptAsFork(FiberId.none)
    }
  }

  /** If callers wait for a batch that was interrupted, the cache is being closed. */
  #broken(jobs: ReadonlyArray<Job<Id>>, cause: Cause.Cause<T>): void {
    const failure = Cause.isInterruptedOnly(cause)
      ? Cause.fail(this.#cluster.troubleOf({ _tag: "Refused", reason: "Stopping" }))
      : cause
    for (const job of jobs) {
      this.#release(job)
      this.#flights.fail(job, failure)
    }
  }

  /**
   * Keys that other processes have claimed are tried again, and from `endsAtMillis` beside them.
   */
  *#claimAndLoad<R>(
    jobs: ReadonlyArray<Job<Id>>,
    errand: Errand<Id, A, E, R>,
    mode: Mode,
    endsAtMillis: number
  ): Effect.fn.Return<void, T, R> {
    const claimed = yield* Effect.either(run(this.#claim(jobs, errand, mode, endsAtMillis)))
    if (Either.isLeft(claimed)) {
      for (const job of jobs) this.#release(job)
      yield* this.#endure("Unavailable", jobs[0]!.key, claimed.left, errand)
    }
    const [own, busy] = Either.getOrElse(claimed, () => [jobs, []] as const)
    const nowMillis = yield* Clock.currentTimeMillis
    // A refresh that could not be stored would serve nobody.
    const [useful, futile] = Array.partition(
      own,
      ({ token }) => errand.kind === "Refresh" && token === undefined
    )
    for (const job of futile) {
      this.#pause(job.key, nowMillis)
      this.#flights.end(job)
    }
    if (busy.length === 0) return yield* this.#loadAll(useful, errand)
    const next = nowMillis >= endsAtMillis ? "Beside" : mode === "Wait" ? "IfFree" : "Wait"
    const again = this.#claimAndLoad(busy, errand, next, endsAtMillis)
    yield* atOnce([this.#loadAll(useful, errand), run(again)])
  }

  /**
   * Asks for the claims, and ends the jobs whose values were stored meanwhile. Returns the jobs to
   * load, and those that are left to other processes.
   */
  *#claim<R>(
    jobs: ReadonlyArray<Job<Id>>,
    errand: Errand<Id, A, E, R>,
    mode: Mode,
    endsAtMillis: number
  ): Effect.fn.Return<readonly [own: ReadonlyArray<Job<Id>>, busy: ReadonlyArray<Job<Id>>], T> {
    const { shelf } = this
    const leases = jobs.map((job) =>
      job.lease = shelf.take(job.key, mode, (isLate) => this.#lost(job, isLate))
    )
    const leftMillis = endsAtMillis - (yield* Clock.currentTimeMillis)
    const claims = yield* mode === "Wait" ? shelf.turns(leases, leftMillis) : shelf.answers(leases)
    const busy = new Set(jobs.filter((_, at) => claims[at] === "Busy" && mode !== "Beside"))
    for (const [at, job] of jobs.entries()) {
      const claim = claims[at]!
      if (typeof claim === "number") job.token = claim
      else this.#release(job)
      if (typeof claim === "object") yield* this.#endure("NotStored", job.key, claim, errand)
    }
    const { arrivals } = this.#flights
    const hits = yield* shelf.find(jobs.map(({ key }) => key), "Use", "linearizable")
    const missing = jobs.filter((job) => {
      const hit = hits.get(job.key)
      if (hit === undefined || (!hit.isFresh && errand.kind === "Refresh")) return true
      this.#release(job)
      this.#flights.succeed(job, arrivals, hit.copy)
      return false
    })
    return Array.partition(missing, (job) => busy.has(job))
  }

  #loadAll<R>(
    jobs: ReadonlyArray<Job<Id>>,
    errand: Errand<Id, A, E, R>
  ): Effect.Effect<void, never, R> {
    const groups = this.#definition.loadsMany && jobs.length > 0 ? [jobs] : jobs.map((job) => [job])
    return atOnce(groups.map((group) => run(this.#load(group, errand))))
  }

  *#load<R>(
    jobs: ReadonlyArray<Job<Id>>,
    errand: Errand<Id, A, E, R>
  ): Effect.fn.Return<void, never, R> {
    const { maxWaitMillis, meter, report } = this.#definition
    let isLoading = true
    const lapse = Effect.suspend(() => {
      for (const job of jobs) this.#flights.lapse(job)
      return isLoading && errand.kind === "Refresh"
        ? report("NotRefreshed", jobs[0]!.key, Cause.fail(new Error(SLOW_REFRESH)))
        : Effect.void
    })
    yield* Effect.fork(Effect.delay(lapse, maxWaitMillis))
    const beganAtNanos = yield* Clock.currentTimeNanos
    for (const job of jobs) job.began = this.#flights.arrivals
    meter("loads", 1)
    const loaded = yield* Effect.exit(errand.load(jobs.map(({ id }) => id)))
    isLoading = false
    meter("loadSeconds", Number((yield* Clock.currentTimeNanos) - beganAtNanos) / 1e9)
    if (Exit.isFailure(loaded)) {
      meter("loadErrors", 1)
      return yield* this.#fail(jobs, loaded.cause, errand)
    }
    yield* atOnce(jobs.map((job, at) =>
      Effect.catchAllCause(
        run(this.#finish(job, loaded.value[at]!, errand)),
        (cause) => this.#fail([job], cause, errand)
      )
    ))
  }

  #fail<R>(
    jobs: ReadonlyArray<Job<Id>>,
    cause: Cause.Cause<E | T>,
    { kind }: Errand<Id, A, E, R>
  ): Effect.Effect<void> {
    return Effect.flatMap(Clock.currentTimeMillis, (nowMillis) => {
      const seen = jobs.filter((job) => {
        if (kind === "Refresh") this.#pause(job.key, nowMillis)
        this.#release(job)
        return this.#flights.fail(job, cause)
      })
      const { report } = this.#definition
      return seen.length > 0 ? Effect.void : report("NotRefreshed", jobs[0]!.key, cause)
    })
  }

  /** Stores a loaded value if it can, and gives it to the callers. */
  *#finish<R>(job: Job<Id>, value: A, errand: Errand<Id, A, E, R>): Effect.fn.Return<void, T> {
    const { meter, report } = this.#definition
    const encoded = yield* Effect.either(this.shelf.encode(value, job.id))
    if (Either.isLeft(encoded)) {
      this.#isRefused = true
      yield* report("NotStored", job.key, Cause.fail(encoded.left))
    }
    const { copy = (): A => value, packed } = Either.getOrUndefined(encoded) ?? {}
    const { key, token } = job
    // A value that the cluster accepts was not invalidated before this moment.
    const { arrivals } = this.#flights
    const isWanted = packed !== undefined && packed.freshMillis > 0
    let isStored = false
    job.token = undefined
    if (token !== undefined && (isWanted || errand.kind === "Refresh")) {
      const written = yield* Effect.either(
        isWanted ? this.shelf.store(key, token, packed) : this.shelf.remove(key, token)
      )
      this.#isRefused = Either.isLeft(written)
      if (Either.isRight(written)) isStored = isWanted && written.right
      else {
        if (errand.kind === "Refresh") this.#pause(key, yield* Clock.currentTimeMillis)
        yield* this.#endure("NotStored", key, written.left, errand)
      }
    }
    if (job.isLate && !isStored) yield* report("NotStored", key, Cause.fail(new Error(LATE)))
    if (!isStored) meter("notStored", 1)
    this.#release(job)
    this.#flights.succeed(job, isStored ? arrivals : job.began, copy)
  }

  /** Reports an error of the cluster, or fails with it if the application wants that. */
  #endure<R>(
    mishap: "Unavailable" | "NotStored",
    key: Key,
    trouble: T,
    errand?: Errand<Id, A, E, R>
  ): Effect.Effect<void, T> {
    const { failsIfUnavailable, report } = this.#definition
    return failsIfUnavailable && trouble._tag === "Unavailable" && errand?.kind !== "Refresh"
      ? Effect.fail(trouble)
      : report(mishap, key, Cause.fail(trouble))
  }

  #lost(job: Job<Id>, isLate: boolean): void {
    if (job.token !== undefined) this.#flights.lapse(job)
    job.isLate = isLate
    job.token = undefined
  }

  #release(job: Job<Id>): void {
    job.token = undefined
    if (job.lease !== undefined) this.#cluster.leases.release(job.lease)
  }

  #pause(key: Key, nowMillis: number): void {
    for (const earlier of this.#paused.keys()) {
      if (this.#isPaused(earlier, nowMillis)) break
      this.#paused.delete(earlier)
    }
    this.#paused.delete(key)
    this.#paused.set(key, nowMillis)
  }

  #isPaused(key: Key, nowMillis: number): boolean {
    // The clock may have been set back.
    const ageMillis = Math.abs(nowMillis - (this.#paused.get(key) ?? Infinity))
    return ageMillis < this.#definition.retryAfterMillis
  }
}
