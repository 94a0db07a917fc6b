/**
 * Lets blocking commands wait, which `command` does not. It polls with a read, and repeats the
 * command only when there is something to take, so that waiting adds nothing to the log.
 */
import { Effect, Fiber } from "effect-4"
import * as BlockOption from "../api/BlockOption.js"
import * as Direct from "../api/Direct.js"
import type { Reply } from "../promise/index.js"
import { command } from "./RaftCache.js"
import * as Splitting from "./Splitting.js"
import type { Request, Words } from "./Splitting.js"

const POLL_MILLIS = 50

const POLLING: object = { [Direct.polls]: true }

interface Blocking {
  /** Zero means no limit. */
  readonly timeoutMillis: number
  readonly words: Words
  /** Runs before each attempt. Returns a read that finds something when another may succeed. */
  readonly probe: Request<Words>
}

const pop = (words: Words, keys: Words, seconds: string | undefined): Request<Blocking> =>
  Effect.succeed({
    timeoutMillis: Number(seconds) * 1000,
    words,
    probe: Effect.succeed(["EXISTS", ...keys])
  })

const lastId = (key: string): Request<string> =>
  Effect.map(
    command(["XREVRANGE", key, "+", "-", "COUNT", 1]),
    (entries) => (entries as Array<[id: string]>)[0]?.[0] ?? "0-0"
  )

const streamRead = (words: Words, isOfGroup: boolean): Request<Blocking | undefined> =>
  Effect.gen(function*() {
    const { at, timeoutMillis } = BlockOption.parse(words)
    const count = (words.length - at) / 2
    if (Number.isNaN(timeoutMillis) || !Number.isInteger(count)) return undefined
    const keys = words.slice(at, at + count)
    // `$` is the last entry at the time of the call, not at the time of each attempt.
    const ids = yield* Effect.forEach(
      words.slice(at + count),
      (id, index) => id === "$" && !isOfGroup ? lastId(keys[index]!) : Effect.succeed(id)
    )
    return {
      timeoutMillis,
      words: [...words.slice(0, at), ...keys, ...ids],
      probe: Effect.map(
        Effect.forEach(keys, lastId),
        (last) => ["XREAD", "COUNT", "1", "STREAMS", ...keys, ...last]
      )
    }
  })

/** Does not check the arguments: the first attempt fails if they are wrong. */
const parse = (words: Words): Request<Blocking | undefined> => {
  switch (String(words[0]).toUpperCase()) {
    case "BLPOP":
    case "BRPOP":
    case "BZPOPMIN":
    case "BZPOPMAX":
      return pop(words, words.slice(1, -1), words.at(-1))
    case "BLMOVE":
    case "BRPOPLPUSH":
      return pop(words, words.slice(1, 2), words.at(-1))
    case "BLMPOP":
    case "BZMPOP":
      return pop(words, words.slice(3, 3 + Number(words[2])), words[1])
    case "XREAD":
      return streamRead(words, false)
    case "XREADGROUP":
      return streamRead(words, true)
    default:
      return Effect.undefined
  }
}

/**
 * Like `command`, but a blocking command waits. If `closed` fails, so does the wait. Neither that
 * nor the timeout interrupts an attempt, which may have taken an element.
 */
export const send = (words: Words, closed: Request<never>): Request<Reply> =>
  Effect.gen(function*() {
    const blocking = yield* parse(words)
    if (blocking === undefined) return yield* Splitting.send(words)
    // A timer follows fake timers, unlike the monotonic clock, and does not depend on the date.
    const timeout = blocking.timeoutMillis ? Effect.sleep(blocking.timeoutMillis) : Effect.never
    const timer = yield* Effect.forkScoped(timeout, { startImmediately: true })
    while (true) {
      const probe = yield* blocking.probe
      const reply = yield* command(blocking.words, POLLING)
      if (reply !== null) return reply
      do {
        if (timer.pollUnsafe() !== undefined) return null
        yield* Effect.raceFirst(closed, Effect.timeoutOption(Fiber.await(timer), POLL_MILLIS))
      } while (!(yield* command(probe)))
    }
  }).pipe(Effect.scoped)
