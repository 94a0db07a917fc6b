/** Implements the single-key requests of the service `RaftCache`. */
import { Effect, Option, Result } from "effect"
import type { Found } from "../../access/Access.ts"
import * as Command from "../../contract/Command.ts"
import type * as Key from "../../contract/Key.ts"
import type * as EncodedReply from "../../contract/replies/EncodedReply.ts"
import * as Reply from "../../contract/replies/Reply.ts"
import type { Invalid } from "../CacheError.ts"
import * as CacheError from "../CacheError.ts"
import type { Entry, ReadError, Revision, Service, WriteError } from "../CacheService.ts"
import * as Arguments from "../requests/Arguments.ts"
import * as Call from "../requests/Call.ts"
import * as CallOptions from "../requests/CallOptions.ts"
import * as Encoding from "../requests/Encoding.ts"
import type * as Requests from "../requests/Requests.ts"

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
): Result.Result<Option.Option<Entry>, Invalid> => {
  if (stored === undefined) return Result.succeed(Option.none())
  const { revision, value } = stored
  return typeof value !== "string"
    ? Result.succeed(Option.some({ value, revision }))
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
  <A>(convert: (entry: Entry) => A) => (name: string): Call.Checked<Option.Option<A>, ReadError> =>
    Result.map(
      Arguments.key(name),
      (key) =>
        Call.lookup([key], ({ found }) => Result.map(entryOf(name, found[0]), Option.map(convert)))
    )

export const textLookup = lookupOf(textOf)
export const entryLookup = lookupOf(copyOf)

const sizeOf = (found: ReadonlyArray<Found | undefined>): number =>
  found.reduce((sum, each) => sum + (each?.value.length ?? 0), 0)

/** Looks up the texts of several keys at one moment. */
export const textsLookup = (
  given: Iterable<string>
): Call.Checked<Array<Option.Option<string>>, ReadError> => {
  const names: Array<string> = []
  const keys = Arguments.keys(given, (name) => {
    names.push(name)
    return Arguments.key(name)
  })
  return Result.map(
    keys,
    (keys) =>
      Call.lookup(keys, ({ found }) =>
        sizeOf(found) > Reply.LIMIT_BYTES
          ? Result.fail(Arguments.tooLarge("the reply", sizeOf(found), Reply.LIMIT_BYTES))
          : Result.map(
            Result.all(names.map((name, at) => entryOf(name, found[at]))),
            (entries) => entries.map(Option.map(textOf))
          ))
  )
}

export const set = (
  ...[name, value, options]: Parameters<Service["set"]>
): Call.Checked<Revision, WriteError> =>
  Result.map(
    Arguments.set(name, value, options),
    (words) => Call.write(Command.encodeCall(words), ({ index }) => index)
  )

export const remove = (
  ...[name, options]: Parameters<Service["delete"]>
): Call.Checked<boolean, WriteError> =>
  Result.flatMap(
    Result.all([Arguments.key(name), CallOptions.check(options, CallOptions.remove)]),
    ([key, { ifRevision }]) =>
      ifRevision === undefined
        ? Result.succeed(Call.write(Encoding.call("del", key), ({ answer }) => isOne(answer)))
        : Result.map(Arguments.revision(ifRevision), (revision) =>
          Call.write(
            Encoding.ifRevision(key, revision, Command.words("del", key)),
            ({ answer }) => answer._tag === "List" && revision > 0
          ))
  )

export const isOne = (reply: EncodedReply.Decoded | undefined): boolean =>
  reply?._tag === "Integer" && reply.value === 1

export const compareAndSet = (
  ...[name, expected, value, options]: Parameters<Service["compareAndSet"]>
): Call.Checked<Effect.Success<ReturnType<Service["compareAndSet"]>>, WriteError> =>
  Result.map(
    Result.all([Arguments.revision(expected), Arguments.write(name, value, options)]),
    ([revision, { key, ttlMillis, words }]) =>
      Call.write(
        Encoding.ifRevision(key, revision, words),
        ({ answer, index, revision: current = 0 }) =>
          answer._tag === "List"
            ? { succeeded: true, revision: ttlMillis === 0 ? 0 : index }
            : { succeeded: false, revision: current },
        { watched: key }
      )
  )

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
      const { answer, index } = yield* requests.write(Encoding.transaction(calls))
      const [, sum = answer, ttl] = answer._tag === "List" ? answer.items : []
      if (sum._tag !== "Integer" || ttl?._tag !== "Integer" || ttl.value !== NO_TTL) return sum
      const words = Command.words("pexpire", key, String(ttlMillis), "nx")
      const expire = counter.isOverwritten()
        ? Encoding.ifRevision(key, index, words)
        : Command.encodeCall(words)
      // The call must not fail, because it has counted. But a refusal would recur for ever.
      yield* Effect.catch(requests.write(expire), ({ _tag, message }) =>
        _tag === "Invalid"
          ? Effect.logWarning(`increment has not set the TTL: ${message}`)
          : Effect.void)
      return sum
    }).pipe(Effect.ensuring(Effect.sync(counter.end)))
  })

const stepOf = (by: number): Result.Result<string, Invalid> =>
  Number.isSafeInteger(by) ? Result.succeed(String(by)) : Arguments.invalid(
    `${Arguments.show(by)} is not a whole number below 2^53. Call increment(key, 1, options)`
  )

const sumOf = (sum: EncodedReply.Decoded, by: number): number =>
  sum._tag === "Integer" ? Number(sum.value) : by

/** With a TTL, it is an effect, because it may need two requests. */
export const increment = (
  requests: Requests.Requests,
  ...[name, by = 1, options]: Parameters<Service["increment"]>
): Call.OrEffect<number, WriteError> =>
  Result.map(
    Result.all([
      stepOf(by),
      Arguments.key(name),
      Result.flatMap(
        CallOptions.check(options, CallOptions.ttl),
        ({ ttl }) => Arguments.ttlMillis(ttl)
      )
    ]),
    ([step, key, ttlMillis]) =>
      ttlMillis === Infinity
        ? Call.write(Encoding.call("incrby", key, step), ({ answer }) => sumOf(answer, by))
        : Effect.flatMap(
          countWithin(requests, key, step, ttlMillis),
          (sum): Effect.Effect<number, WriteError> =>
            sum._tag === "Error" ? CacheError.ofAnswer(sum.message) : Effect.succeed(sumOf(sum, by))
        )
  )

type Requested = Pick<
  Service,
  "compareAndSet" | "delete" | "get" | "getEntry" | "increment" | "set"
>

export const make = (requests: Requests.Requests): Requested => {
  const run = <A>(checked: () => Call.OrEffect<A, WriteError>) =>
    Effect.suspend(() => Call.run(requests, checked()))
  return {
    get: (name, reads) => Call.run(requests, textLookup(name), reads),
    getEntry: (name, reads) => Call.run(requests, entryLookup(name), reads),
    set: (...given) => run(() => set(...given)),
    delete: (...given) => run(() => remove(...given)),
    compareAndSet: (...given) => run(() => compareAndSet(...given)),
    increment: (...given) => run(() => increment(requests, ...given))
  }
}
