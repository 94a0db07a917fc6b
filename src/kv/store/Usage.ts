/**
 * How recently or how often a key was used, as one small number. Eviction needs it, as in Redis. If
 * the policy is LFU, the number contains a counter of accesses and the minute of its last update.
 * The counter has 8 bits, and grows more slowly the higher it is. With any other policy, the number
 * is the time of the last access.
 *
 * Each node counts only the accesses that it executes itself. So the numbers differ between
 * replicas, and the effect of a command must not depend on them.
 * https://redis.io/docs/latest/develop/reference/eviction
 */
import type { Draw } from "../PseudoRandom.js"
import type { Order } from "./MemoryPolicy.js"

/**
 * The time of the last access is stored in seconds, in 30 bits, so that V8 stores it as a small
 * integer. It wraps around every 34 years.
 */
const SECONDS_MASK = 2 ** 30 - 1

/**
 * If the policy is LFU, the low 8 bits of a usage are the counter of accesses. The 16 bits above
 * are the minute in which the counter was last updated.
 */
const COUNTER_BITS = 8
const COUNTER_MASK = 2 ** COUNTER_BITS - 1
const MINUTES_MASK = 2 ** 16 - 1

/**
 * The LFU counter of a new key. It starts above 0 to protect new keys from immediate eviction. This
 * value and `LOG_FACTOR` are those of Redis.
 */
const COUNTER_FIRST = 5

/**
 * An access increments the counter with probability 1 / (`LOG_FACTOR` × n + 1), where n is the
 * counter minus `COUNTER_FIRST`, but at least 0.
 */
const LOG_FACTOR = 10

const secondsOf = (millis: number): number => Math.floor(millis / 1_000) & SECONDS_MASK

const minutesOf = (millis: number): number => Math.floor(millis / 60_000) & MINUTES_MASK

const counted = (counter: number, nowMillis: number): number =>
  minutesOf(nowMillis) << COUNTER_BITS | counter

/**
 * The usage of a new key: the current time or, if the policy is LFU, the counter `COUNTER_FIRST`.
 */
export const first = (order: Order | undefined, nowMillis: number): number =>
  order === "frequency" ? counted(COUNTER_FIRST, nowMillis) : secondsOf(nowMillis)

/**
 * The usage of a key after one more access: the current time or, if the policy is LFU, the counter,
 * which is incremented with a certain probability (`LOG_FACTOR`).
 */
export const next = (
  usage: number,
  order: Order | undefined,
  nowMillis: number,
  draw: Draw
): number => {
  if (order !== "frequency") return secondsOf(nowMillis)
  const counter = frequency(usage, nowMillis)
  const arity = Math.max(0, counter - COUNTER_FIRST) * LOG_FACTOR + 1
  const grows = counter < COUNTER_MASK && (arity === 1 || draw(arity) === 0)
  return counted(grows ? counter + 1 : counter, nowMillis)
}

export const idleSeconds = (usage: number, nowMillis: number): number =>
  (secondsOf(nowMillis) - usage) & SECONDS_MASK

/** The counter of accesses, minus 1 for each minute since its last update. */
export const frequency = (usage: number, nowMillis: number): number => {
  const minutes = (minutesOf(nowMillis) - (usage >> COUNTER_BITS)) & MINUTES_MASK
  return Math.max(0, (usage & COUNTER_MASK) - minutes)
}
