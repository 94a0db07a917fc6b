/**
 * Implements the single-key requests of the service `RaftCache`. Writes go through the Raft log.
 * Reads use the node's own store.
 */
import { Effect, Option } from "effect"
import * as Slab from "../kv/bytes/Slab.js"
import * as Command from "../kv/Command.js"
import type * as Key from "../kv/Key.js"
import type * as EncodedReply from "../kv/replies/EncodedReply.js"
import type { Stored } from "../kv/store/Store.js"
import { isString, typeOf } from "../kv/values/Types.js"
import * as Arguments from "./Arguments.js"
import * as CacheError from "./CacheError.js"
import { Invalid } from "./CacheError.js"
import type { Entry, Service, WriteError } from "./CacheService.js"
import * as Requests from "./Requests.js"

const decoder = new TextDecoder()

export const textOf = ({ value }: Pick<Entry, "value">): string => decoder.decode(value)

/** Converts a result of `Store.read` to an `Entry`. Fails if the value is not a string. */
export const entryOf = (
  name: string,
  stored: Stored | undefined
): Effect.Effect<Option.Option<Entry>, Invalid> => {
  if (stored === undefined) return Effect.succeedNone
  const { revision, value } = stored
  return isString(value)
    ? Effect.succeedSome({ value: Slab.own(value), revision })
    : new Invalid({ message: `${name} holds a ${typeOf(value).name}` })
}

const getEntry = ({ read }: Requests.Requests): Service["getEntry"] => (name, reads) =>
  Effect.gen(function*() {
    const key = yield* Arguments.key(name)
    return yield* entryOf(name, yield* read((store) => store.read(key), reads))
  })

const remove = ({ write }: Requests.Requests): Service["delete"] => (name, options) =>
  Effect.gen(function*() {
    const key = yield* Arguments.key(name)
    if (options?.ifRevision === undefined) {
      const { answer } = yield* write(Requests.call("del", key))
      return answer._tag === "Integer" && answer.value === 1
    }
    const revision = yield* Arguments.revision(options.ifRevision)
    const { answer } = yield* write(
      Requests.ifRevision(key, revision, Command.words("del", key))
    )
    return answer._tag === "List" && revision > 0
  })

const compareAndSet =
  ({ write }: Requests.Requests): Service["compareAndSet"] => (name, expected, value, options) =>
    Effect.gen(function*() {
      const revision = yield* Arguments.revision(expected)
      const words = yield* Arguments.set(name, value, options)
      const key = yield* Arguments.key(name)
      const isDeleted = (yield* Arguments.ttlMillis(options?.ttl)) === 0
      let current = 0
      const { answer, index } = yield* write(
        Requests.ifRevision(key, revision, words),
        (store) => void (current = store.revision(key))
      )
      return answer._tag === "List"
        ? { succeeded: true, revision: isDeleted ? 0 : index }
        : { succeeded: false, revision: current }
    })

const NO_TTL = -1

/**
 * Adds `by` to a counter, and sets its TTL if it has none. One transaction creates a missing
 * counter with its TTL, and runs INCRBY. An existing counter without a TTL needs PEXPIRE. That is a
 * separate write, because a transaction would run it even after a failed INCRBY. If PEXPIRE fails,
 * the next call repeats it.
 */
const countWithin = (
  { write }: Requests.Requests,
  key: Key.Key,
  by: string,
  ttlMillis: number
): Effect.Effect<EncodedReply.Decoded, WriteError> =>
  Effect.gen(function*() {
    const { answer, index } = yield* write(Requests.transaction([
      Command.words("set", key, "0", "nx", "px", String(Math.max(1, ttlMillis))),
      Command.words("incrby", key, by),
      Command.words("pttl", key)
    ]))
    const [, sum = answer, ttl] = answer._tag === "List" ? answer.items : []
    if (sum._tag === "Integer" && ttl?._tag === "Integer" && ttl.value === NO_TTL) {
      const expire = Command.words("pexpire", key, String(ttlMillis))
      yield* Effect.ignore(write(Requests.ifRevision(key, index, expire)))
    }
    return sum
  })

const increment = (requests: Requests.Requests): Service["increment"] => (name, by = 1, options) =>
  Effect.gen(function*() {
    if (!Number.isSafeInteger(by)) {
      return yield* new Invalid({ message: `${by} is not a whole number below 2^53` })
    }
    const key = yield* Arguments.key(name)
    const ttlMillis = yield* Arguments.ttlMillis(options?.ttl)
    const sum = ttlMillis === Infinity
      ? (yield* requests.write(Requests.call("incrby", key, String(by)))).answer
      : yield* countWithin(requests, key, String(by), ttlMillis)
    if (sum._tag === "Error") return yield* CacheError.ofAnswer(sum.message)
    return sum._tag === "Integer" ? Number(sum.value) : by
  })

type Requested = Pick<
  Service,
  "compareAndSet" | "delete" | "get" | "getEntry" | "increment" | "set"
>

export const make = (requests: Requests.Requests): Requested => ({
  get: (name, reads) => Effect.map(getEntry(requests)(name, reads), Option.map(textOf)),
  getEntry: getEntry(requests),
  set: (name, value, options) =>
    Effect.gen(function*() {
      const words = yield* Arguments.set(name, value, options)
      return (yield* requests.write(Command.encodeCall(words))).index
    }),
  delete: remove(requests),
  compareAndSet: compareAndSet(requests),
  increment: increment(requests)
})
