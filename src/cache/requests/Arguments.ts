/**
 * Checks the arguments of the embedded API, and converts them to arguments of commands in the log.
 * A request with an invalid argument is refused before it is sent. The checks do not rely on the
 * declared types, because programs in plain JavaScript have none.
 */
import { Predicate, Result } from "effect"
import * as Durations from "../../api/Durations.ts"
import * as Command from "../../contract/Command.ts"
import * as Key from "../../contract/Key.ts"
import type { ReadMode } from "../../node/Node.ts"
import { readModes } from "../../service/RequestRules.ts"
import { Invalid } from "../CacheError.ts"
import type { DurationInput, Revision, Value, WriteOptions } from "../CacheService.ts"
import * as CallOptions from "./CallOptions.ts"
import { kindOf, typeOf } from "./CallOptions.ts"
import type { CheckedOptions, RequestOptions } from "./RequestOptions.ts"

type Checked<A> = Result.Result<A, Invalid>

export const invalid = (message: string): Checked<never> => Result.fail(new Invalid({ message }))

export const tooLarge = (what: string, bytes: number, limit: number): Invalid =>
  new Invalid({
    message: `${what} has ${bytes} bytes, but the limit is ${limit}`,
    reason: "TooLarge"
  })

/** For a request that was read only up to the limit, so its full size is not known. */
export const requestTooLarge = (): Invalid =>
  new Invalid({
    message: `the request has more than ${Command.LIMIT_BYTES} bytes, which is the limit. ` +
      "Split it into several",
    reason: "TooLarge"
  })

/** Says which argument or key an error is about. */
export const about = (what: string) => ({ message, reason }: Invalid): Invalid =>
  new Invalid({ message: `${what}: ${message}`, ...reason && { reason } })

/** For the functions of a transaction, which ends with the `Invalid` that they throw. */
export const orThrow = <A>(argument: Checked<A>): A =>
  Result.getOrThrowWith(argument, (error) => error)

/** Shows a wrong number, duration or name of a mode in an error message. */
export const show = (given: unknown): string => {
  if (typeof given === "string") return JSON.stringify(given)
  return typeof given === "number" ? String(given) : kindOf(given)
}

/** UTF-8 has only U+FFFD for half of a surrogate pair, so different texts would become one. */
const illFormed = (what: string): Checked<never> =>
  invalid(
    `${what} has half of a surrogate pair, which UTF-8 cannot store. Cut text only between ` +
      "characters, or call toWellFormed()"
  )

/** A text with more characters than the limit has bytes is refused before it is encoded. */
const utf8 = (what: string, given: string, limit: number): Checked<Uint8Array> => {
  if (given.length > limit) return Result.fail(tooLarge(what, Buffer.byteLength(given), limit))
  if (!given.isWellFormed()) return illFormed(what)
  // Unlike a `TextEncoder`, this makes no buffer for each text, which takes microseconds.
  const bytes = Buffer.from(given)
  return bytes.length > limit
    ? Result.fail(tooLarge(what, bytes.length, limit))
    : Result.succeed(bytes)
}

export const text = (what: string, given: string): Checked<string> =>
  typeof given === "string"
    ? Result.succeed(given)
    : invalid(`${what} is ${kindOf(given)}, not a string`)

/** Such a text is its own key, because UTF-8 has one byte for each of its characters. */
const ASCII = /^[^\u0080-\uffff]*$/

export const key = (given: string): Checked<Key.Key> => {
  if (typeof given !== "string") return invalid(`the key is ${kindOf(given)}, not a string`)
  if (given.length <= Key.LIMIT_BYTES && ASCII.test(given)) return Result.succeed(given as Key.Key)
  return Result.map(utf8("the key", given, Key.LIMIT_BYTES), Key.fromBytes)
}

/** What an object without a text of its own shows, also as a part of another. */
const NO_TEXT = /^\[object |\[object Object]/

const isData = (given: unknown): boolean => Array.isArray(given) || typeOf(given) === "Object"

const BY_FIELDS = ". Build a string from its fields"

/** How Effect shows a secret. A label may follow. */
const REDACTED = "<redacted"

/**
 * The text of a key of a collection, or of the name of a channel. Besides a string, it may be a
 * number, or an object with a `toString` of its own, such as the id of a database.
 */
export const name = (what: string, given: unknown, remedy = BY_FIELDS): Checked<string> => {
  if (typeof given === "string") return Result.succeed(given)
  if (Number.isFinite(given) || typeof given === "bigint") return Result.succeed(String(given))
  const hasText = Predicate.isObject(given) && "toString" in given && !ArrayBuffer.isView(given) &&
    typeOf(given) !== "Date"
  const own = hasText ? String(given) : undefined
  if (own === undefined || NO_TEXT.test(own)) {
    return invalid(`${what} is ${show(given)}, not a string${isData(given) ? remedy : ""}`)
  }
  return own.includes(REDACTED)
    ? invalid(
      `${what} is or contains a Redacted, which has the same text for every secret. ` +
        "Pass a hash of its value"
    )
    : Result.succeed(own)
}

/**
 * Converts each item of a list. A string is iterable, but it is not taken for a list. If the list
 * is one request, `sizeOf` gives the bytes of an item. The list may be endless, so it is read only
 * up to the first wrong item, or up to the limit of a request.
 */
export const list = <A, B>(
  what: string,
  example: string,
  given: Iterable<A>,
  convert: (item: A, at: number) => Checked<B>,
  sizeOf: (converted: B) => number = () => 0
): Checked<Array<B>> => {
  if (typeof given !== "object" || !Predicate.isIterable(given)) {
    return invalid(`the ${what} are ${kindOf(given)}, not a list. Pass ${example}`)
  }
  const all: Array<B> = []
  let bytes = 0
  for (const item of given) {
    const converted = convert(item, all.length)
    if (Result.isFailure(converted)) return Result.fail(converted.failure)
    bytes += sizeOf(converted.success)
    if (bytes > Command.LIMIT_BYTES) return Result.fail(requestTooLarge())
    all.push(converted.success)
  }
  return Result.succeed(all)
}

/** The keys of one request. Each key needs at least one more byte for its length. */
export const keys = <K extends string>(
  given: Iterable<string>,
  convert: (key: string) => Checked<K>
): Checked<Array<K>> => list("keys", `["a", "b"]`, given, convert, ({ length }) => length + 1)

const ENTRIES = `[["a", "1"], ["b", "2", { ttl: "1 hour" }]]`

export const entries = <V>(
  given: Iterable<readonly [key: string, value: V, options?: WriteOptions]>,
  convert: (key: string, value: V, options?: WriteOptions) => Checked<Command.Words>
): Checked<Array<Command.Words>> =>
  list("entries", ENTRIES, given, (entry) =>
    Array.isArray(entry)
      ? convert(entry[0], entry[1], entry[2])
      : invalid(`an entry is ${kindOf(entry)}, not an array. Pass ${ENTRIES}`), Command.sizeOfWords)

/**
 * Checks what was passed after the entries of `setMany`, where a TTL would be ignored. A number is
 * the index that `Effect.forEach` passes.
 */
export const afterEntries = (given: unknown): Checked<unknown> =>
  CallOptions.check(given as object, {
    ...CallOptions.none,
    example: CallOptions.setMany.example,
    ignoresIndex: true
  })

/**
 * Refuses options after the last argument of a write that has none. Other extra arguments are those
 * that a function such as `forEach` passes.
 */
export const noOptions = (
  given: unknown,
  form: CallOptions.Form = CallOptions.none
): Checked<unknown> =>
  typeOf(given) === "Object" ? CallOptions.check(given as object, form) : Result.void

/**
 * Defers the check of a list to each run of an effect. An iterator can be read only once, so it is
 * checked at once: otherwise a retry would find it empty, and succeed without doing anything.
 */
export const repeatable = <A>(given: Iterable<unknown>, check: () => A): () => A => {
  if (!Predicate.hasProperty(given, "next")) return check
  const checked = check()
  return () => checked
}

const AS_JSON = ". Pass JSON.stringify(value), or store objects in a collection"

/** Returns bytes that the caller does not have, so that it may reuse its own. */
export const value = (given: Value): Checked<Uint8Array> => {
  const isBytes = ArrayBuffer.isView(given) && typeOf(given) === "Uint8Array"
  if (typeof given !== "string" && !isBytes) {
    const remedy = typeof given === "number" ? ". Pass String(value)" : isData(given) ? AS_JSON : ""
    return invalid(`the value is ${kindOf(given)}, not a string or bytes${remedy}`)
  }
  const limit = Command.VALUE_LIMIT_BYTES
  if (typeof given === "string") return utf8("the value", given, limit)
  return given.length > limit
    ? Result.fail(tooLarge("the value", given.length, limit))
    : Result.succeed(new Uint8Array(given))
}

export const revision = (given: Revision): Checked<Revision> =>
  Number.isSafeInteger(given) && given >= 0
    ? Result.succeed(given)
    : invalid(`${show(given)} is not a revision`)

export const callback = <F>(what: string, given: F): Checked<F> =>
  typeof given === "function"
    ? Result.succeed(given)
    : invalid(`${what} is ${kindOf(given)}, not a function`)

export const reads = (given: ReadMode | undefined): Checked<ReadMode | undefined> => {
  if (Predicate.isNullish(given)) return Result.succeed(undefined)
  return readModes.includes(given)
    ? Result.succeed(given)
    : invalid(
      `reads: ${show(given)} is not a mode. Pass "linearizable", "lease", "local" or "stale"`
    )
}

/** Converts a duration to whole milliseconds, rounded up. A negative one gives 0. */
export const millis = (
  what: string,
  given: DurationInput
): Checked<number> => {
  if (typeof given === "number" && Number.isSafeInteger(given) && given > 0) {
    return Result.succeed(given)
  }
  const exact = Durations.toMillis(given)
  if (Number.isNaN(exact)) {
    return invalid(
      typeOf(given) === "Temporal.Duration"
        ? `${what}: months and years have no fixed length. Pass the duration in days`
        : `${what}: ${show(given)} is not a duration. Pass a number of milliseconds, a text ` +
          `such as "60 seconds", or Infinity`
    )
  }
  const millis = Math.max(0, Math.ceil(exact))
  return Result.succeed(millis === Infinity ? millis : Math.min(millis, Number.MAX_SAFE_INTEGER))
}

/** Converts an optional TTL: 0 if the key is to be deleted, `Infinity` if it does not expire. */
export const ttlMillis = (ttl: DurationInput | undefined): Checked<number> =>
  ttl === undefined ? Result.succeed(Infinity) : millis("ttl", ttl)

export const timeout = (given: DurationInput | undefined): Checked<number | undefined> =>
  Predicate.isNullish(given) ? Result.succeed(undefined) : millis("timeout", given)

export const requestOptions = (given: RequestOptions): Checked<CheckedOptions> =>
  Result.flatMap(
    CallOptions.check(given, CallOptions.requestOptions),
    (options) => Result.all({ reads: reads(options.reads), timeout: timeout(options.timeout) })
  )

/** A write of one key. */
export interface Write {
  readonly key: Key.Key
  readonly value: Uint8Array
  readonly ttlMillis: number
  readonly keepTtl: boolean
  /** The request that sets the key, or deletes it if it would expire at once. */
  readonly words: Command.Words
}

const writeOf = (key: Key.Key, value: Uint8Array, ttlMillis: number, keepTtl: boolean): Write => {
  const expiry = ttlMillis === Infinity ? [] : ["px", String(ttlMillis)]
  const words = ttlMillis === 0
    ? Command.words("del", key)
    : Command.words("set", key, value, ...keepTtl ? ["keepttl"] : expiry)
  return { key, value, ttlMillis, keepTtl, words }
}

/** Does without `Result.gen`, which would take longer than all of the checks. */
export const write = (
  name: string,
  given: Value,
  options?: WriteOptions,
  form: CallOptions.Form = CallOptions.write
): Checked<Write> =>
  Result.flatMap(CallOptions.check(options, form), ({ keepTtl, ttl }) => {
    if (keepTtl && keepTtl !== true) {
      return invalid(`keepTtl: ${show(keepTtl)} is neither true nor false`)
    }
    if (keepTtl && ttl !== undefined) {
      return invalid("the options ttl and keepTtl cannot be used together")
    }
    return Result.map(
      Result.all([key(name), value(given), ttlMillis(ttl)]),
      (parts) => writeOf(...parts, keepTtl === true)
    )
  })

/** Makes the request that sets a key to a value, or deletes it if it would expire at once. */
export const set = (...given: Parameters<typeof write>): Checked<Command.Words> =>
  Result.map(write(...given), ({ words }) => words)

export const channel = (given: string): Checked<Uint8Array> =>
  Result.flatMap(
    name("the channel", given),
    (text) => utf8("the channel", text, Command.LIMIT_BYTES)
  )

/** Makes the request that publishes a message. */
export const publish = (name: string, message: Value): Checked<Command.Words> =>
  Result.map(
    Result.all([channel(name), value(message)]),
    ([to, bytes]) => Command.words("publish", to, bytes)
  )
