/**
 * Rate limits that all processes share, for the adapter of `RateLimiter`. Taking tokens is one
 * command (kv/types/string/commands/RateLimitCommand.ts). Below its feature level, this process
 * computes the same result and writes it if the key has not changed meanwhile.
 */
import { Effect, Option } from "effect"
import type { Found } from "../access/Access.js"
import * as Command from "../contract/Command.js"
import type * as Key from "../contract/Key.js"
import { WRONG_TYPE } from "../kv/commands/DataCommand.js"
import * as RateLimitCommand from "../kv/types/string/commands/RateLimitCommand.js"
import type { Wanted } from "../kv/types/string/commands/RateLimitCommand.js"
import * as Arguments from "./Arguments.js"
import * as CacheError from "./CacheError.js"
import { Invalid } from "./CacheError.js"
import type { RaftCache, WriteError } from "./CacheService.js"
import * as KeyRequests from "./KeyRequests.js"
import * as Requests from "./Requests.js"
import * as Transactions from "./Transaction.js"

export type { Wanted }

export type Taken = Omit<RateLimitCommand.Outcome, "next">

/** Checks a request, and replaces infinite numbers by the largest that the command takes. */
const check = (wanted: Wanted): Effect.Effect<Wanted, Invalid> => {
  const { intervalMillis, limit, tokens } = wanted
  if (typeof limit !== "number" || !(limit >= 0)) {
    return new Invalid({ message: "the limit must be a number, and not negative" })
  }
  if (typeof tokens !== "number" || Number.isNaN(tokens)) {
    return new Invalid({ message: "tokens must be a number" })
  }
  const { clamp } = RateLimitCommand
  return Effect.succeed({
    ...wanted,
    limit: clamp(limit),
    intervalMillis: clamp(intervalMillis),
    tokens: clamp(tokens)
  })
}

const takeAtOnce = (
  { write }: Requests.Requests,
  key: Key.Key,
  { algorithm, intervalMillis, limit, overflows, tokens }: Wanted
): Effect.Effect<Taken, WriteError> => {
  const words = [...[limit, intervalMillis, tokens].map(String), ...overflows ? ["overflow"] : []]
  return Effect.map(write(Requests.call("ratelimit", key, algorithm, ...words)), ({ answer }) => {
    const [remaining = NaN, resetMillis = NaN] = (answer._tag === "List" ? answer.items : [])
      .map((item) => item._tag === "Bulk" ? Number(KeyRequests.textOf(item)) : NaN)
    return { remaining, resetMillis }
  })
}

/** Computes the outcome from the counter, or returns the error that the command would. */
const foresee = (stored: Found | undefined, wanted: Wanted, now: number) => {
  const value = stored?.value
  if (typeof value === "string") return WRONG_TYPE
  const counter = value && { value, expiresAtMillis: stored?.expiresAtMillis }
  const outcome = RateLimitCommand.take(wanted, counter, now)
  return outcome === undefined
    ? RateLimitCommand.NOT_A_COUNTER
    : { ...outcome, now, revision: stored?.revision ?? 0 }
}

/** Returns `None` if another request has changed the key between the read and the write. */
const takeIfUnchanged = (
  requests: Requests.Requests,
  key: Key.Key,
  wanted: Wanted,
  isRetry: boolean
): Effect.Effect<Option.Option<Taken>, WriteError> =>
  Effect.gen(function*() {
    const { read, write } = requests
    const query = { _tag: "Fetch", keys: [key], purpose: "Use" } as const
    const fetched = yield* read(query, isRetry ? "linearizable" : undefined, isRetry)
    const nowMillis = Requests.nowOf(requests, fetched, yield* Effect.clock)
    const outcome = foresee(fetched.found[0], wanted, nowMillis)
    if (typeof outcome === "string") return yield* CacheError.ofAnswer(outcome)
    const { next, now, revision, ...taken } = outcome
    if (next === undefined) return Option.some(taken)
    // A relative TTL would extend the window by the time that each write takes to reach the log.
    const words = next.expiresAtMillis <= now
      ? Command.words("del", key)
      : Command.words("set", key, next.text, "pxat", String(next.expiresAtMillis))
    const { answer } = yield* write(Requests.ifRevision(key, revision, words))
    return answer._tag === "List" ? Option.some(taken) : Option.none()
  })

/** Takes tokens from the limit whose counter is the key `name`. */
export const take = (name: string, given: Wanted): Effect.Effect<Taken, WriteError, RaftCache> =>
  Effect.gen(function*() {
    const key = yield* Arguments.key(name)
    const wanted = yield* check(given)
    const requests = yield* Requests.ofService
    // Look at the level before each attempt: a new cluster raises it just after its first election.
    const taken = yield* Transactions.untilNoConflict(
      requests,
      (isRetry): Effect.Effect<Option.Option<Taken | undefined>, WriteError> =>
        requests.level() >= RateLimitCommand.FEATURE_LEVEL
          ? Effect.succeedSome(undefined)
          : takeIfUnchanged(requests, key, wanted, isRetry)
    )
    return taken ?? (yield* takeAtOnce(requests, key, wanted))
  })
