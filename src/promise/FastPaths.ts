/**
 * The most frequent calls, without a fiber, which would cost several times their work. A read is
 * direct if the node allows it. Otherwise a call waits for the node's callback. One that is
 * traced, or has invalid options, runs as an effect (Calls.ts).
 */
import type { Clock } from "effect"
import { Effect, Either, Option, Runtime } from "effect"
import type { Cancel, Fetched } from "../access/Access.js"
import * as Direct from "../api/Direct.js"
import * as Tracing from "../api/Tracing.js"
import * as Arguments from "../cache/Arguments.js"
import type { RaftCache as Service } from "../cache/CacheService.js"
import * as Forms from "../cache/CallOptions.js"
import * as GetOrSet from "../cache/GetOrSet.js"
import * as KeyRequests from "../cache/KeyRequests.js"
import * as Lookup from "../cache/Lookup.js"
import type { Pending } from "../cache/RequestOptions.js"
import type { Applied, Requests } from "../cache/Requests.js"
import { ofService } from "../cache/Requests.js"
import * as Traces from "../cache/Traces.js"
import * as CallTimer from "../live/CallTimer.js"
import * as Aborts from "./Aborts.js"
import * as Calls from "./Calls.js"
import type { PendingCalls } from "./PendingCalls.js"
import type { RaftCache } from "./PromiseCache.js"
import type { ReadOptions } from "./Requests.js"

/** What the shortcuts of one cache need. `clock` is that of its effects. */
export interface Parts extends Pick<Calls.Calls, "run" | "runUncounted"> {
  readonly requests: Requests
  readonly pending: PendingCalls
  readonly clock: Clock.Clock
  readonly timer: CallTimer.Timer
}

const timer = Effect.withFiberRuntime<CallTimer.Timer>((fiber) =>
  Effect.succeed(CallTimer.ofFiber(fiber))
)

export const partsOf = (
  runtime: Runtime.Runtime<Service>,
  { run, runUncounted }: Calls.Calls,
  pending: PendingCalls
): Parts => ({
  ...Runtime.runSync(runtime)(Effect.all({ requests: ofService, clock: Effect.clock, timer })),
  run,
  runUncounted,
  pending
})

const NO_OPTIONS: ReadOptions = {}

/** The options of a call, unless they end it at once: they are invalid, or it is aborted. */
export const accepted = (
  given: ReadOptions | undefined,
  form?: Forms.Form
): Calls.Common | undefined => {
  if (given === undefined) return NO_OPTIONS
  const options = Either.getOrUndefined(Calls.common(given, form))
  if (options === undefined || options.signal?.aborted === true) return undefined
  const isValid = Either.isRight(Arguments.reads(options.reads)) &&
    Either.isRight(Arguments.timeout(options.timeout))
  return isValid ? options : undefined
}

const needsNoFiber = (options: Calls.Common | undefined): options is Calls.Common =>
  options !== undefined && options[Tracing.observer] === undefined && !Traces.hasSubscribers()

type Result<A> = Either.Either<A, Calls.Failure>

/** Begins a request, and waits for its result or its `timeout`. Rejects if the call is aborted. */
const wait = <A>(
  timer: CallTimer.Timer,
  { signal, timeout }: Calls.Common,
  begin: (answer: (result: Result<A>) => void) => Pending<Calls.Failure> | undefined
): Promise<Result<A>> =>
  new Promise((resolve, reject) => {
    let stopTimer: Cancel | undefined
    let unwatch: Cancel | undefined
    const end = (): void => {
      stopTimer?.()
      unwatch?.()
    }
    const pending = begin((result) => {
      end()
      resolve(result)
    })
    if (pending === undefined) return
    const giveUp = (): void => {
      end()
      pending.cancel()
      if (signal?.aborted === true) reject(signal.reason)
      else resolve(Either.left(pending.late()))
    }
    const millis = Calls.orThrow(Arguments.timeout(timeout))
    if (millis !== undefined) stopTimer = timer(millis, giveUp)
    if (signal !== undefined) unwatch = Aborts.watch(signal, giveUp)
  })

/** Makes a read of `lookupOf`. `convert` gives its result the form that promises have. */
export const read = <Keys, A, B>(
  { pending, requests, run, timer }: Parts,
  lookupOf: (keys: Keys) => Lookup.Checked<A, Calls.Failure>,
  convert: (result: A) => B
): Direct.WithSync<[keys: Keys, options?: ReadOptions], B> => {
  const now = (lookup: Lookup.Checked<A, Calls.Failure>, options: ReadOptions | undefined) => {
    if (options === undefined || Either.isLeft(lookup)) return undefined
    const fetched = requests.readNow(lookup.right.query, options.reads, true)
    return fetched && lookup.right.finish(fetched)
  }
  const promised = async (keys: Keys, given?: ReadOptions): Promise<B> => {
    const lookup = lookupOf(keys)
    const options = accepted(given, Forms.read)
    const direct = now(lookup, options)
    if (direct !== undefined) return convert(Calls.orThrow(direct))
    if (Either.isLeft(lookup) || !needsNoFiber(options)) {
      return convert(await run(Lookup.run(requests, lookup), given, Forms.read))
    }
    const refusal = pending.refusal()
    if (refusal !== undefined) return refusal
    pending.begin("plain")
    try {
      const fetched = await wait<Fetched>(
        timer,
        options,
        (answer) => requests.readThen(lookup.right.query, options.reads, answer, true)
      )
      return convert(Calls.orThrow(lookup.right.finish(Calls.orThrow(fetched))))
    } finally {
      pending.end("plain")
    }
  }
  const sync = (keys: Keys, given?: ReadOptions): Direct.Answer<B> => {
    // An iterator can be read only once, and the promise may need it.
    if (typeof keys === "object" && !Array.isArray(keys)) return undefined
    const result = now(lookupOf(keys), accepted(given, Forms.read))
    return result === undefined || Either.isLeft(result)
      ? undefined
      : { value: convert(result.right) }
  }
  return Object.assign(promised, { [Direct.sync]: sync })
}

type Compute<A> = (signal: AbortSignal) => A | Promise<A>

/** Makes a `getOrSet` that runs `effectOf` only if a direct read finds no fresh value. */
export const getOrSet = <A, Options extends object | undefined>(
  { clock, pending, requests, runUncounted }: Parts,
  callOf: (key: string, options: Options) => Either.Either<GetOrSet.Call<A>, unknown>,
  effectOf: (
    key: string,
    make: Effect.Effect<A>,
    options: Options
  ) => Effect.Effect<A, Calls.Failure, Service>
): Direct.WithSync<[key: string, make: Compute<A>, options: Options], A> => {
  const sync = (key: string, make: Compute<A>, given: Options): Direct.Answer<A> => {
    const options = accepted(given)
    if (options === undefined || typeof make !== "function") return undefined
    const call = callOf(key, Forms.own(given))
    if (Either.isLeft(call)) return undefined
    const hit = GetOrSet.hitNow(requests, call.right, clock, options.reads)
    return Option.isSome(hit) ? hit : undefined
  }
  const promised = async (key: string, make: Compute<A>, given: Options): Promise<A> => {
    const hit = sync(key, make, given)
    if (hit !== undefined) return hit.value
    const effect = Effect.flatMap(
      Calls.compute(make, pending),
      (make) => effectOf(key, make, Forms.own(given))
    )
    return await pending.count("loading", () => runUncounted(effect, given))
  }
  return Object.assign(promised, { [Direct.sync]: sync })
}

export const set =
  ({ pending, requests, run, timer }: Parts): RaftCache["set"] => async (key, value, given) => {
    const command = KeyRequests.setCommand(key, value, Forms.own(given))
    const options = accepted(given)
    if (Either.isLeft(command) || !needsNoFiber(options)) {
      return (await run(Effect.flatMap(command, requests.write), given)).index
    }
    // The client itself waits for a single write.
    const refusal = pending.refusal()
    if (refusal !== undefined) return refusal
    const applied = await wait<Applied>(
      timer,
      options,
      (answer) => requests.writeThen(command.right, answer)
    )
    return Calls.orThrow(applied).index
  }
