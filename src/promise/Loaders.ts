/** Loading caches (cache/cached), with promises. */
import { Effect, Either } from "effect"
import * as Direct from "../api/Direct.js"
import * as Loading from "../api/Loading.js"
import { Binding, loadOf } from "../cache/cached/Binding.js"
import { invalidate } from "../cache/cached/Cached.js"
import * as Settings from "../cache/cached/Settings.js"
import { Invalid, Unavailable, Undecodable } from "../cache/CacheError.js"
import * as Forms from "../cache/CallOptions.js"
import type { Cached, CachedOptions, LoadContext } from "./Cached.js"
import { toError } from "./Calls.js"
import * as FastPaths from "./FastPaths.js"
import type { ReadOptions } from "./Requests.js"
import * as StandardSchema from "./StandardSchema.js"

interface Hidden {
  readonly [Loading.meter]?: (label: string) => Loading.Meter
  readonly [Loading.caller]?: unknown
}

const exposed = (error: unknown): unknown =>
  error instanceof Invalid || error instanceof Unavailable || error instanceof Undecodable
    ? toError(error)
    : error

/** If the function throws, the effect dies with that error, which `Calls.run` passes on. */
const effectOf = <Given, A>(
  load: ((given: Given, context: LoadContext) => A | PromiseLike<A>) | undefined,
  caller: unknown
) =>
  load &&
  ((given: Given): Effect.Effect<A> =>
    Effect.promise(async (signal) =>
      load(given, { signal, ...caller !== undefined && { [Loading.caller]: caller } })
    ))

export const make =
  ({ clock, requests, run }: FastPaths.Parts) =>
  <Id, A>(options: CachedOptions<Id, A> & Hidden): Cached<Id, A> => {
    const { load, loadMany, onError, schema, [Loading.meter]: meterOf } = options ?? {}
    const checked = Either.flatMap(
      Forms.check(options, Forms.cached),
      () => Settings.check<Id, A>({ ...options, schema: schema && StandardSchema.toEffect(schema) })
    )
    const binding = Either.map(checked, (settings) =>
      new Binding<Id, A, never>(requests, clock, {
        ...settings,
        onError: onError && ((error, context) => onError(exposed(error), context))
      }, meterOf))
    const getMany = (ids: Iterable<Id>, given?: ReadOptions & Hidden): Promise<Array<A>> => {
      const caller = given?.[Loading.caller]
      const source = loadOf({ load: effectOf(load, caller), loadMany: effectOf(loadMany, caller) })
      return run(
        Effect.flatMap(binding, (found) => found.getMany(ids, source)),
        given,
        Forms.loading
      )
    }
    const sync = (id: Id, given?: ReadOptions): Direct.Answer<A> => {
      const own = FastPaths.accepted(given, Forms.loading)
      return own && Either.isRight(binding) ? binding.right.getNow(id, own.reads) : undefined
    }
    const get = async (id: Id, given?: ReadOptions): Promise<A> => {
      const hit = sync(id, given)
      return hit === undefined ? (await getMany([id], given))[0] as A : hit.value
    }
    return {
      get: Object.assign(get, { [Direct.sync]: sync }),
      getMany,
      invalidate: (id, given) => run(invalidate(checked, id), given, Forms.loading)
    }
  }
