/**
 * RATELIMIT, which Redis does not have: there a rate limiter needs a script. It takes tokens from a
 * limit in one log entry and by the log's clock, so concurrent requests never conflict. The two
 * algorithms are those of Effect's `RateLimiter`.
 */
import * as Latin1 from "../../../../base/bytes/Latin1.ts"
import { keyAt, matches } from "../../../../contract/Words.ts"
import type { DataCommand, Run } from "../../../commands/DataCommand.ts"
import {
  entriesOf,
  erase,
  NOT_A_FLOAT,
  READS_AND_CHANGES,
  SYNTAX_ERROR
} from "../../../commands/DataCommand.ts"
import { stringAt } from "./StringAccess.ts"

const FEATURE_LEVEL = 6

export interface Wanted {
  readonly algorithm: "window" | "bucket"
  readonly limit: number
  /** For how long one token counts against the limit. It may be a fraction of a millisecond. */
  readonly intervalMillis: number
  /** A negative number gives tokens back. */
  readonly tokens: number
  /** Whether the tokens are taken even if they exceed the limit. */
  readonly overflows: boolean
}

/** The key of a limit. It expires when no token counts any more, so an absent key has none. */
interface Counter {
  readonly value: Uint8Array
  readonly expiresAtMillis: number | undefined
}

export interface Outcome {
  /** The tokens that are left after the request; negative if it exceeds the limit. */
  readonly remaining: number
  /** The time until the whole limit is available again. */
  readonly resetMillis: number
  /** What the key becomes; undefined if the request is refused. */
  readonly next: { readonly text: string; readonly expiresAtMillis: number } | undefined
}

/** Maximum magnitude of all numbers. Their products are then finite, and times fit the store. */
export const NUMBER_LIMIT = Number.MAX_SAFE_INTEGER

/** Maximum length of an argument or a counter. It bounds the cost of the command. */
const TEXT_LIMIT_BYTES = 128

const NOT_A_COUNTER = "ERR the key holds another value than the counter of this algorithm"

const NEGATIVE = "ERR the limit and the interval must not be negative"

export const clamp = (value: number): number =>
  Math.max(-NUMBER_LIMIT, Math.min(NUMBER_LIMIT, value))

const textOf = (bytes: Uint8Array): string =>
  bytes.length > TEXT_LIMIT_BYTES ? "" : Latin1.decode(bytes, 0, bytes.length)

const numberOf = (text = ""): number | undefined =>
  /^-?\d+(\.\d+)?(e[+-]?\d+)?$/.test(text) && Math.abs(Number(text)) <= NUMBER_LIMIT
    ? Number(text)
    : undefined

type Algorithm = (wanted: Wanted, counter: Counter | undefined, now: number) => Outcome | undefined

/**
 * A fixed window: the key holds the number of tokens taken, and each of them extends the window by
 * the interval. Keys expire at whole milliseconds, so the length of the whole window is rounded up.
 * To round each extension would make a limit of more than 1,000 tokens a second too strict.
 */
const window: Algorithm = ({ intervalMillis, limit, overflows, tokens }, counter, now) => {
  const before = counter === undefined ? 0 : numberOf(textOf(counter.value))
  if (before === undefined) return undefined
  const endedAt = counter === undefined ? now : counter.expiresAtMillis ?? NUMBER_LIMIT
  const remaining = limit - (before + tokens)
  const isTaken = overflows || remaining >= 0
  const count = isTaken ? clamp(before + tokens) : before
  const startedAt = endedAt - Math.ceil(before * intervalMillis)
  const lengthMillis = count * intervalMillis
  const expiresAtMillis = clamp(startedAt + Math.ceil(lengthMillis))
  return {
    remaining,
    resetMillis: Math.max(0, clamp(startedAt - now + lengthMillis)),
    next: isTaken ? { text: String(count), expiresAtMillis } : undefined
  }
}

const BUCKET = /^\{"tokens":([^,]+),"refilledAt":([^}]+)\}$/

/** A token bucket: the key holds the tokens left, and the time at which the last one came back. */
const bucket: Algorithm = ({ intervalMillis, limit, overflows, tokens }, counter, now) => {
  const [before, since] = counter === undefined
    ? [limit, now]
    : BUCKET.exec(textOf(counter.value))?.slice(1).map((text) => numberOf(text)) ?? []
  if (before === undefined || since === undefined) return undefined
  const refills = intervalMillis === 0
    ? Infinity
    : Math.floor(Math.max(0, now - since) / intervalMillis)
  const isFull = before + refills >= limit
  const available = isFull ? limit : before + refills
  const refilledAt = isFull ? now : since + refills * intervalMillis
  const remaining = available - tokens
  const isTaken = overflows || remaining >= 0
  const left = isTaken ? clamp(remaining) : available
  const resetMillis = clamp(refilledAt - now + Math.ceil(limit - left) * intervalMillis)
  const text = JSON.stringify({ tokens: left, refilledAt })
  return {
    remaining,
    resetMillis: Math.max(0, resetMillis),
    next: isTaken ? { text, expiresAtMillis: clamp(now + Math.ceil(resetMillis)) } : undefined
  }
}

const algorithms = { window, bucket }

/** Takes tokens at the time `now`. Returns undefined if the key holds something else. */
const take: Algorithm = (wanted, counter, now) => {
  const isOver = (counter?.expiresAtMillis ?? Infinity) <= now
  return algorithms[wanted.algorithm](wanted, isOver ? undefined : counter, now)
}

/** When the window began, or the last token came back. NaN if the key holds no such time. */
const startOf = (
  { algorithm, intervalMillis }: Wanted,
  { expiresAtMillis = NaN, value }: Counter
): number =>
  algorithm === "window"
    ? expiresAtMillis - Math.ceil((numberOf(textOf(value)) ?? NaN) * intervalMillis)
    : numberOf(BUCKET.exec(textOf(value))?.[2]) ?? NaN

const parse = (words: Parameters<Run>[0]): Wanted | string => {
  const algorithm = (["window", "bucket"] as const).find((name) => matches(words[2]!, name))
  const overflows = words.length === 7 && matches(words[6]!, "overflow")
  if (algorithm === undefined || (words.length > 6 && !overflows)) return SYNTAX_ERROR
  const [limit, intervalMillis, tokens] = [3, 4, 5].map((at) => numberOf(textOf(words[at]!)))
  if (limit === undefined || intervalMillis === undefined || tokens === undefined) {
    return NOT_A_FLOAT
  }
  if (limit < 0 || intervalMillis < 0) return NEGATIVE
  return { algorithm, limit, intervalMillis, tokens, overflows }
}

const rateLimit: Run = (words, context) => {
  const { index, reply, store } = context
  const wanted = parse(words)
  if (typeof wanted === "string") return reply.error(wanted)
  const key = keyAt(words, 1)
  const value = stringAt(context, key)
  if (typeof value === "string") return reply.error(value)
  const counter = value && { value, expiresAtMillis: store.find(key)?.expiresAtMillis }
  const { timeMillis, timeResetIndex } = store.shared
  // A limit that began before the log's clock was set back would give no tokens until that time.
  const isVoid = counter !== undefined && store.revision(key) < timeResetIndex &&
    startOf(wanted, counter) > timeMillis
  const outcome = take(wanted, isVoid ? undefined : counter, store.timeMillis)
  if (outcome === undefined) return reply.error(NOT_A_COUNTER)
  const { next, remaining, resetMillis } = outcome
  if (next !== undefined && next.expiresAtMillis <= store.timeMillis) erase(context, key)
  else if (next !== undefined) {
    store.put(key, Latin1.encode(next.text), index, next.expiresAtMillis)
    store.notify("string", "ratelimit", key)
  }
  reply.array(2)
  reply.bulk(Latin1.encode(String(remaining)))
  reply.bulk(Latin1.encode(String(resetMillis)))
}

export const commands: ReadonlyArray<DataCommand> = [
  entriesOf("string").write(
    "ratelimit",
    "key <WINDOW | BUCKET> limit:double interval:double tokens:double [OVERFLOW]",
    "array",
    "0.2.0",
    rateLimit,
    "Takes tokens from a rate limit, and returns the tokens left and the time until its reset.",
    {
      access: READS_AND_CHANGES,
      featureLevel: FEATURE_LEVEL,
      values: {
        limit: ["2", "5", "40"],
        interval: ["0.25", "100.75", "2000"],
        tokens: ["1", "1", "3", "0.5", "-1"]
      }
    }
  )
]
