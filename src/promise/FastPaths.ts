/**
 * Carries out the calls that are one request (cache/requests/Call.ts) without a fiber, which would
 * cost several times their work. A read is direct if the node allows it. Otherwise a call waits for
 * the node's callback. One that is traced, or has invalid arguments, runs as an effect (Calls.ts).
 */
import { Clock, Context, Effect, identity, Option, Result } from "effect"
import type { Cancel } from "../access/Access.ts"
import type { RaftCache as Service } from "../cache/CacheService.ts"
import * as GetOrSet from "../cache/getorset/GetOrSet.ts"
import * as Arguments from "../cache/requests/Arguments.ts"
import * as Call from "../cache/requests/Call.ts"
import * as Forms from "../cache/requests/CallOptions.ts"
import * as RequestOptions from "../cache/requests/RequestOptions.ts"
import type { Requests } from "../cache/requests/Requests.ts"
import { ofService } from "../cache/requests/Requests.ts"
import * as Traces from "../cache/requests/Traces.ts"
import * as CallTimer from "../live/CallTimer.ts"
import * as Aborts from "./Aborts.ts"
import * as Calls from "./Calls.ts"
import type { PendingCalls } from "./PendingCalls.ts"
import type { ReadOptions } from "./Requests.ts"

/** What the shortcuts of one cache need. `clock` is that of its effects. */
export interface Dependencies extends Pick<Calls.Calls, "run" | "runUncounted"> {
  readonly requests: Requests
  readonly pending: PendingCalls
  readonly clock: Clock.Clock
  readonly timer: CallTimer.Timer
}

export const depsOf = (
  context: Context.Context<Service>,
  { run, runUncounted }: Calls.Calls,
  pending: PendingCalls
): Dependencies => ({
  requests: Effect.runSyncWith(context)(ofService),
  clock: Context.get(context, Clock.Clock),
  timer: CallTimer.ofContext(context),
  run,
  runUncounted,
  pending
})

const NO_OPTIONS: ReadOptions = {}

/** The options of a call, unless they end it at once: they are invalid, or it is aborted. */
export const accepted = (
  given: ReadOptions | undefined,
  form?: Forms.Form
): ReadOptions | undefined => {
  if (given === undefined) return NO_OPTIONS
  const options = Result.getOrUndefined(Calls.common(given, form))
  if (options === undefined || options.signal?.aborted === true) return undefined
  const isValid = Result.isSuccess(Arguments.reads(options.reads)) &&
    Result.isSuccess(Arguments.timeout(options.timeout))
  return isValid ? options : undefined
}

/** Begins a request, and waits for its reply or its `timeout`. Rejects if the call is aborted. */
const wait = (
  { requests, timer }: Dependencies,
  request: Call.Request<unknown, Calls.Failure>,
  { reads, signal, timeout }: ReadOptions
): Promise<Result.Result<unknown, Calls.Failure>> =>
  new Promise((resolve, reject) => {
    const millis = Calls.orThrow(Arguments.timeout(timeout))
    let unwatch: Cancel | undefined = undefined
    const leave = RequestOptions.limit<unknown, Calls.Failure>(
      (answer, restart) => request.begin(requests, reads ?? undefined, answer, restart),
      millis === undefined ? undefined : (work) => timer(millis, work),
      (result) => {
        unwatch?.()
        resolve(result)
      }
    )
    if (leave === undefined || signal === undefined) return
    unwatch = Aborts.watch(signal, () => {
      unwatch!()
      leave(true)
      reject(signal.reason)
    })
  })

/**
 * Checks that the options have the `form`. Omit it if `check` does that. `convert` gives the result
 * the form that promises have.
 */
export const call = async <A, B = A>(
  deps: Dependencies,
  check: () => Call.OrEffect<A, Calls.Failure>,
  given: ReadOptions | undefined,
  form?: Forms.Form,
  convert = identity as (result: A) => B
): Promise<B> => {
  const { pending, requests, run } = deps
  const checked = check()
  const options = accepted(given, form)
  if (options === undefined || Result.isFailure(checked) || !Call.isCall(checked.success)) {
    return convert(await run(Call.run(requests, checked), given, form))
  }
  const { finish, request } = checked.success
  const direct = request.now?.(requests, options.reads)
  if (direct !== undefined) return convert(Calls.orThrow(finish(direct)))
  if (Traces.hasSubscribers()) return convert(await run(Call.run(requests, checked), given, form))
  const refusal = pending.refusal()
  if (refusal !== undefined) return refusal
  pending.begin("plain")
  try {
    const reply = Calls.orThrow(await wait(deps, request, options))
    return convert(Calls.orThrow(finish(reply)))
  } finally {
    pending.end("plain")
  }
}

/** Like `call`, for a read. */
export const read =
  <Keys, A, B>(
    deps: Dependencies,
    lookupOf: (keys: Keys) => Call.Checked<A, Calls.Failure>,
    convert: (result: A) => B
  ) =>
  (keys: Keys, given?: ReadOptions): Promise<B> =>
    call(deps, () => lookupOf(keys), given, Forms.read, convert)

type Compute<A> = (signal: AbortSignal) => A | Promise<A>

/** Makes a `getOrSet` that runs `effectOf` only if a direct read finds no fresh value. */
export const getOrSet = <A, Options extends object | undefined>(
  { pending, requests, runUncounted }: Dependencies,
  callOf: (key: string, options: Options) => Result.Result<GetOrSet.Call<A>, unknown>,
  effectOf: (
    key: string,
    make: Effect.Effect<A>,
    options: Options
  ) => Effect.Effect<A, Calls.Failure, Service>
): (key: string, make: Compute<A>, options: Options) => Promise<A> => {
  const hitNow = (key: string, given: Options): Option.Option<A> => {
    const options = accepted(given)
    if (options === undefined) return Option.none()
    const call = callOf(key, Forms.own(given))
    return Result.isFailure(call)
      ? Option.none()
      : GetOrSet.hitNow(requests, call.success, options.reads)
  }
  return async (key, make, given) => {
    const hit = typeof make === "function" ? hitNow(key, given) : Option.none()
    if (Option.isSome(hit)) return hit.value
    const effect = Effect.flatMap(
      Effect.fromResult(Calls.compute(make, pending)),
      (make) => effectOf(key, make, Forms.own(given))
    )
    return await pending.count("loading", () => runUncounted(effect, given))
  }
}
