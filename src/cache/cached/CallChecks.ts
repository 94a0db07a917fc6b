/** Checks the arguments of `cachedCalls` and of its calls (api/CachedCalls.ts). */
import { Predicate, Result } from "effect"
import * as CachedCalls from "../../api/CachedCalls.ts"
import type { Invalid } from "../CacheError.ts"
import type { DurationInput } from "../CacheService.ts"
import * as Arguments from "../requests/Arguments.ts"
import * as CallOptions from "../requests/CallOptions.ts"
import * as Names from "./Names.ts"

type Checked = Result.Result<unknown, Invalid>

const FORM: CallOptions.Form = {
  owner: "cachedCalls",
  names: CallOptions.cached.names.difference(new Set(CachedCalls.OMITTED)),
  example: `{ prefix: "app:", ttl: "5m" }`
}

export const options = (given: unknown): Checked => {
  const name = CachedCalls.OMITTED.find((each) => Object(given)[each] !== undefined)
  return name === undefined
    ? Result.flatMap(
      CallOptions.check(given as Record<string, never>, FORM),
      ({ ttl }) => Arguments.millis("ttl", ttl!)
    )
    : Arguments.invalid(
      `cachedCalls has no option ${name}. Call get(key, load, { ttl, tags }), or use cached`
    )
}

const ifFixed = <A>(
  given: A | ((value: never) => unknown) | undefined,
  check: (fixed: A) => Checked
): Checked => given === undefined || typeof given === "function" ? Result.void : check(given as A)

/**
 * Also refuses the wrong options of a call, which would otherwise only leave its value unstored.
 */
export const nameOf: Names.NameOf = (id) => {
  if (!Predicate.hasProperty(id, CachedCalls.key)) return Arguments.name("the key", id)
  const call = id as CachedCalls.Call<DurationInput, unknown>
  return CallOptions.check(call.options, CallOptions.cachedCall).pipe(
    Result.flatMap(({ tags, ttl }) =>
      Result.all([
        ifFixed<DurationInput>(ttl, (fixed) => Arguments.millis("ttl", fixed)),
        ifFixed(tags, Names.tagKeys)
      ])
    ),
    Result.flatMap(() => Arguments.name("the key", call[CachedCalls.key]))
  )
}
