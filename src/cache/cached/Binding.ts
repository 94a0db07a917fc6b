/**
 * Runs a loading cache (access/loading) on the requests of a node or a client, for any entrance.
 */
import { Cause, Effect, Either, Exit, Predicate } from "effect"
import type { Clock } from "effect"
import type { Fetched } from "../../access/Access.js"
import { CLAIM_MILLIS } from "../../access/leases/SharedComputations.js"
import { Loader } from "../../access/loading/Loader.js"
import type { Wanted } from "../../access/loading/Loader.js"
import type { Cluster, Definition, Load } from "../../access/loading/Ports.js"
import type * as Direct from "../../api/Direct.js"
import type { Meter } from "../../api/Loading.js"
import * as Key from "../../kv/Key.js"
import * as AsyncContext from "../../live/AsyncContext.js"
import type { ReadMode } from "../../node/Node.js"
import * as Arguments from "../Arguments.js"
import * as CacheError from "../CacheError.js"
import type { Invalid } from "../CacheError.js"
import type { ReadError, WriteError } from "../CacheService.js"
import { kindOf, typeOf } from "../CallOptions.js"
import { textOf } from "../KeyRequests.js"
import * as Requests from "../Requests.js"
import * as Traces from "../Traces.js"
import type { Settings } from "./Settings.js"

/** The functions of the application that load. At least one is there. */
export interface Source<Id, A, E, R> {
  readonly load: ((id: Id) => Effect.Effect<A, E, R>) | undefined
  readonly loadMany: ((ids: Array<Id>) => Effect.Effect<ReadonlyMap<Id, A>, E, R>) | undefined
}

/** The keys of the map count by their texts, because a database may return `"7"` for `7`. */
export const loadOf =
  <Id, A, E, R>({ load, loadMany }: Source<Id, A, E, R>): Load<Id, A, E | Invalid, R> => (ids) =>
    load !== undefined && ids.length === 1
      ? Effect.map(load(ids[0]!), (value) => [value])
      : Effect.flatMap(loadMany!([...ids]), (found) => {
        if (typeOf(found) !== "Map") {
          return Arguments.invalid(`loadMany has returned ${kindOf(found)}. Return a Map by id`)
        }
        const byName = new Map(Array.from(found, ([id, value]) => [String(id), value]))
        return Either.right(ids.map((id) => byName.get(String(id)) as A))
      })

export const nameOf = (prefix: string, id: unknown): Either.Either<string, Invalid> =>
  Either.map(Arguments.name("the id", id), (name) => prefix + name)

const TOO_OLD = "values with tags need a newer cluster. Upgrade every node (docs/upgrades.md)"

const refusalOf = (error: WriteError): Effect.Effect<false, ReadError> => {
  const { message } = error
  if (CacheError.isLeaseLost(error)) return Effect.succeed(false)
  if (error._tag === "UnknownOutcome") {
    return CacheError.unavailable({ reason: "NoLeader", message })
  }
  return error.reason === "NotUnderstood" ? Arguments.invalid(TOO_OLD) : error
}

const late = (): ReadError =>
  CacheError.unavailable({ reason: "Behind", message: "no answer within the timeout of the call" })

const clusterOf = (requests: Requests.Requests, clock: Clock.Clock): Cluster<ReadError> => ({
  fetch: (wait, query, given) =>
    Effect.flatMap(Requests.currentOptions, (options) => {
      const reads = given ?? options.reads
      const fetched = requests.readNow(query, reads)
      if (fetched !== undefined) return Effect.succeed(fetched)
      const read = wait<Fetched>((answer) => requests.readThen(query, reads, answer))
      return Traces.traced(() => Traces.nameOfQuery(query), Requests.within(read, options, late))
    }),
  write: (wait, command) =>
    Effect.flatMap(Requests.currentOptions, (options) => {
      const written = wait<boolean>((answer) =>
        requests.writeThen(command, (result) =>
          answer(Either.isLeft(result) ? refusalOf(result.left) : Effect.succeed(true)))
      )
      return Traces.traced(() =>
        Traces.nameOfWrite(command), Requests.within(written, options, late))
    }),
  timeOf: (fetched) => Requests.nowOf(requests, fetched, clock),
  troubleOf: CacheError.ofFailure,
  leases: requests.leases,
  outages: requests.outages,
  pace: requests.pace,
  claimMillis: CLAIM_MILLIS,
  scope: requests.scope
})

/** Nobody waits for `onError`. If it fails, the default warning takes its place. */
const reportOf = <Id, A>(
  { mishaps, scope }: Requests.Requests,
  { onError }: Settings<Id, A>,
  label: string
): Definition<Id, A>["report"] =>
(mishap, stored, cause) => {
  const key = textOf({ value: Key.toBytes(stored) })
  const warn = mishaps.warn(`cached ${label}`, mishap, key, cause)
  if (onError === undefined) return warn
  const result = Either.try(() => onError(Cause.squash(cause), { key }))
  if (Either.isLeft(result)) return warn
  // The fiber may look at a promise too late to prevent an unhandled rejection.
  if (Predicate.isPromiseLike(result.right)) result.right.then(undefined, () => {})
  else if (!Effect.isEffect(result.right)) return Effect.void
  const rest = Effect.andThen(Effect.void, () => result.right as Effect.Effect<unknown>)
  return Effect.forkIn(Effect.catchAllCause(Effect.interruptible(rest), () => warn), scope)
}

export class Binding<Id, A, E> {
  readonly #requests: Requests.Requests
  readonly #prefix: string
  readonly #meter: Meter
  readonly #loader: Loader<Id, A, E | Invalid, ReadError>

  /** `meterOf` makes a further meter for a label, beside that of the process's own metrics. */
  constructor(
    requests: Requests.Requests,
    clock: Clock.Clock,
    settings: Settings<Id, A>,
    meterOf?: (label: string) => Meter
  ) {
    const label = requests.loadFigures.labelOf(settings.prefix)
    const [own, further] = [requests.loadFigures.meterOf(label), meterOf?.(label)]
    this.#requests = requests
    this.#prefix = settings.prefix
    this.#meter = (measure, amount) => {
      own(measure, amount)
      further?.(measure, amount)
    }
    const report = reportOf(requests, settings, label)
    this.#loader = new Loader(clusterOf(requests, clock), {
      ...settings,
      meter: this.#meter,
      report
    })
  }

  /** The value, if direct reads find it and it is fresh. */
  getNow(id: Id, reads: ReadMode | undefined): Direct.Answer<A> {
    const { local, readNow } = this.#requests
    const key = this.#keyOf(id)
    if (Either.isLeft(key)) return undefined
    const hit = this.#loader.shelf.findNow(key.right, (query) => readNow(query, reads))
    if (hit === undefined) return undefined
    this.#meter("hits", 1)
    local?.store.lookups.countUnlogged(true)
    Traces.direct({ _tag: "Fetch", keys: [key.right], purpose: "Lookup" })
    return hit
  }

  getMany<R>(
    ids: Iterable<Id>,
    load: Load<Id, A, E | Invalid, R>
  ): Effect.Effect<Array<A>, E | ReadError, R> {
    const { end } = this.#requests.lifetime
    // A node that has stopped by itself is an outage like any other.
    if (end !== undefined && Exit.isSuccess(end)) {
      return CacheError.unavailable({ reason: "Stopping" })
    }
    const wanted = (id: Id) => Either.map(this.#keyOf(id), (key): Wanted<Id> => [key, id])
    return Effect.flatMap(
      Arguments.list("ids", "[7, 8]", ids, wanted),
      (all) => AsyncContext.keep(this.#loader.get(all, load))
    )
  }

  #keyOf(id: Id): Either.Either<Key.Key, Invalid> {
    return Either.flatMap(nameOf(this.#prefix, id), Arguments.key)
  }
}
