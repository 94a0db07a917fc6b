/**
 * Part of the cache model (CacheModel.ts): RATELIMIT. The cache computes how many tokens have come
 * back; the model adds them one by one. Clients use multiples of 0.25, so all sums are exact.
 */
import * as EncodedReply from "../../contract/replies/EncodedReply.ts"
import type { Call, Entry } from "./ModelState.ts"
import { bulks, find, put, remove, wrongType } from "./ModelState.ts"

interface Limit {
  readonly limit: number
  readonly interval: number
  readonly now: number
}

interface Counter {
  /** The tokens that may be taken. */
  readonly available: number
  /**
   * The value of the key after `tokens` were taken. The limit is reset `millis` after `start`; for
   * a key without a TTL, their sum is too large to be exact.
   */
  readonly after: (tokens: number) => readonly [value: string, start: number, millis: number]
}

type Algorithm = (entry: Entry | undefined, limit: Limit) => Counter | undefined

const window: Algorithm = (entry, { interval, limit, now }) => {
  if (entry !== undefined && !/^-?\d+(\.\d+)?$/.test(String(entry.value))) return undefined
  const count = Number(entry?.value ?? 0)
  const dueMillis = Math.min(entry?.dueMillis ?? now, Number.MAX_SAFE_INTEGER)
  const start = dueMillis - Math.ceil(count * interval)
  return {
    available: limit - count,
    after: (tokens) => [String(count + tokens), start, (count + tokens) * interval]
  }
}

const bucket: Algorithm = (entry, { interval, limit, now }) => {
  const stored = /^\{"tokens":([-.\d]+),"refilledAt":([.\d]+)\}$/.exec(String(entry?.value))
  if (entry !== undefined && stored === null) return undefined
  let [available, refilledAt] = [Number(stored?.[1] ?? limit), Number(stored?.[2] ?? now)]
  for (; available < limit && refilledAt + interval <= now; refilledAt += interval) available++
  if (available >= limit) [available, refilledAt] = [limit, now]
  return {
    available,
    after: (tokens) => [
      `{"tokens":${available - tokens},"refilledAt":${refilledAt}}`,
      refilledAt,
      Math.ceil(limit - available + tokens) * interval
    ]
  }
}

const notACounter = EncodedReply.error(
  "ERR the key holds another value than the counter of this algorithm"
)

export const rateLimit = ({ revision, state, words }: Call): Uint8Array => {
  const [key = "", algorithm, limit, interval, tokens, overflow] = words
  const entry = find(state, key)
  if (entry !== undefined && typeof entry.value !== "string") return wrongType
  const now = state.nowMillis
  const settings = { limit: Number(limit), interval: Number(interval), now }
  const counter = (algorithm === "window" ? window : bucket)(entry, settings)
  if (counter === undefined) return notACounter
  const remaining = counter.available - Number(tokens)
  const isTaken = remaining >= 0 || overflow !== undefined
  const [value, start, millis] = counter.after(isTaken ? Number(tokens) : 0)
  const dueMillis = Math.min(
    Math.ceil(start % 1 + millis) + Math.trunc(start),
    Number.MAX_SAFE_INTEGER
  )
  if (isTaken && dueMillis <= now) remove(state, key)
  else if (isTaken) put(state, key, { value, revision, dueMillis }, "ratelimit")
  return bulks([String(remaining), String(Math.max(0, start - now + millis))])
}
