/** Implements the single-key requests of the service `RaftCache`. */
import { Effect, Either, Option } from "effect"
import type { Found } from "../access/Access.js"
import * as Command from "../contract/Command.js"
import type * as Key from "../contract/Key.js"
import type * as EncodedReply from "../contract/replies/EncodedReply.js"
import type { ReadMode } from "../node/Node.js"
import * as Arguments from "./Arguments.js"
import type { Invalid } from "./CacheError.js"
import * as CacheError from "./CacheError.js"
import type { Entry, ReadError, Service, WriteError } from "./CacheService.js"
import * as CallOptions from "./CallOptions.js"
import * as Lookup from "./Lookup.js"
import * as Requests from "./Requests.js"

/** Without `ignoreBOM`, a decoder drops U+FEFF at the beginning of a text. */
const decoder = new TextDecoder("utf-8", { ignoreBOM: true })

export const textOf = ({ value }: Pick<Entry, "value">): string => decoder.decode(value)

/**
 * Converts what was fetched to an `Entry`. Fails if the value is not a string. The bytes
 * may be the replica's own: give an application `textOf` or `copyOf` the entry.
 */
export const entryOf = (
  name: string,
  stored: Pick<Found, "revision" | "value"> | undefined
): Either.Either<Option.Option<Entry>, Invalid> => {
  if (stored === undefined) return Either.right(Option.none())
  const { revision, value } = stored
  return typeof value !== "string"
    ? Either.right(Option.some({ value, revision }))
    : Arguments.invalid(
      `WRONGTYPE: the key ${JSON.stringify(name)} holds a ${value}, not a string. Use command() ` +
        "to read it"
    )
}

export const copyOf = ({ revision, value }: Entry): Entry => ({
  value: new Uint8Array(value),
  revision
})

const lookupOf =
  <A>(convert: (entry: Entry) => A) => (name: string): Lookup.Checked<Option.Option<A>> =>
    Either.map(Arguments.key(name), (key) => ({
      query: { _tag: "Fetch", keys: [key], purpose: "Lookup" },
      finish: ({ found }) => Either.map(entryOf(name, found[0]), Option.map(convert))
    }))

export const textLookup = lookupOf(textOf)
export const entryLookup = lookupOf(copyOf)

/** Looks up the texts of several keys at one moment. */
export const textsLookup = (
  names: Iterable<string>
): Lookup.Checked<Array<Option.Option<string>>> =>
  Either.map(
    Arguments.keys(names, (name) => Either.map(Arguments.key(name), (key) => ({ key, name }))),
    (named) => ({
      query: { _tag: "Fetch", keys: named.map(({ key }) => key), purpose: "Lookup" },
      finish: ({ found }) =>
        Either.map(
          Either.all(named.map(({ name }, at) => entryOf(name, found[at]))),
          (entries) => entries.map(Option.map(textOf))
        )
    })
  )

const getBy =
  <A>(requests: Requests.Requests, lookupOf: (name: string) => Lookup.Checked<A>) =>
  (name: string, reads?: ReadMode): Effect.Effect<A, ReadError> =>
    Lookup.run(requests, lookupOf(name), reads)

export const setCommand = (
  ...given: Parameters<Service["set"]>
): Either.Either<Uint8Array, Invalid> => Either.map(Arguments.set(...given), Command.encodeCall)

const remove = ({ write }: Requests.Requests): Service["delete"] => (name, options) =>
  Effect.gen(function*() {
    const key = yield* Arguments.key(name)
    const { ifRevision } = yield* CallOptions.check(options, CallOptions.remove)
    if (ifRevision === undefined) {
      const { answer } = yield* write(Requests.call("del", key))
      return answer._tag === "Integer" && answer.value === 1
    }
    const revision = yield* Arguments.revision(ifRevision)
    const { answer } = yield* write(
      Requests.ifRevision(key, revision, Command.words("del", key))
    )
    return answer._tag === "List" && revision > 0
  })

const compareAndSet =
  ({ write }: Requests.Requests): Service["compareAndSet"] => (name, expected, value, options) =>
    Effect.gen(function*() {
      const revision = yield* Arguments.revision(expected)
      const { key, ttlMillis, words } = yield* Arguments.write(name, value, options)
      const command = Requests.ifRevision(key, revision, words)
      const { answer, index, revision: current = 0 } = yield* write(command, key)
      return answer._tag === "List"
        ? { succeeded: true, revision: ttlMillis === 0 ? 0 : index }
        : { succeeded: false, revision: current }
    })

const NO_TTL = -1

/**
 * Adds `by` to a counter, and sets its TTL if it has none. One transaction creates a missing
 * counter with its TTL, and runs INCRBY. An existing counter without a TTL needs PEXPIRE. That is a
 * separate write, because a transaction would run it even after a failed INCRBY. If PEXPIRE fails,
 * the next call repeats it. PEXPIRE depends on the revision only if it could otherwise hit a later
 * write of this program, because the revision of a busy counter has always changed.
 */
const countWithin = (
  requests: Requests.Requests,
  key: Key.Key,
  by: string,
  ttlMillis: number
): Effect.Effect<EncodedReply.Decoded, WriteError> =>
  Effect.suspend(() => {
    const counter = requests.ownWrites.counting(key)
    return Effect.gen(function*() {
      const calls = [
        Command.words("set", key, "0", "nx", "px", String(Math.max(1, ttlMillis))),
        Command.words("incrby", key, by),
        Command.words("pttl", key)
      ]
      const { answer, index } = yield* requests.write(Requests.transaction(calls))
      const [, sum = answer, ttl] = answer._tag === "List" ? answer.items : []
      if (sum._tag !== "Integer" || ttl?._tag !== "Integer" || ttl.value !== NO_TTL) return sum
      const words = Command.words("pexpire", key, String(ttlMillis), "nx")
      const expire = counter.isOverwritten()
        ? Requests.ifRevision(key, index, words)
        : Command.encodeCall(words)
      // The call must not fail, because it has counted. But a refusal would recur for ever.
      yield* Effect.catchAll(requests.write(expire), ({ _tag, message }) =>
        _tag === "Invalid"
          ? Effect.logWarning(`increment has not set the TTL: ${message}`)
          : Effect.void)
      return sum
    }).pipe(Effect.ensuring(Effect.sync(counter.end)))
  })

const increment = (requests: Requests.Requests): Service["increment"] => (name, by = 1, options) =>
  Effect.gen(function*() {
    if (!Number.isSafeInteger(by)) {
      return yield* Arguments.invalid(
        `${Arguments.show(by)} is not a whole number below 2^53. Call increment(key, 1, options)`
      )
    }
    const key = yield* Arguments.key(name)
    const { ttl } = yield* CallOptions.check(options, CallOptions.write)
    const ttlMillis = yield* Arguments.ttlMillis(ttl)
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
  get: getBy(requests, textLookup),
  getEntry: getBy(requests, entryLookup),
  set: (name, value, options) =>
    Effect.map(
      Effect.suspend(() => Effect.flatMap(setCommand(name, value, options), requests.write)),
      ({ index }) => index
    ),
  delete: remove(requests),
  compareAndSet: compareAndSet(requests),
  increment: increment(requests)
})
