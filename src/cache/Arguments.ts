/**
 * Checks the arguments of the embedded API, and converts them to arguments of commands in the log.
 * A request with an invalid argument is refused before it is sent.
 */
import { Duration, Either, Option } from "effect"
import * as Command from "../kv/Command.js"
import * as Key from "../kv/Key.js"
import { Invalid } from "./CacheError.js"
import type { Revision, Value, WriteOptions } from "./CacheService.js"

const encoder = new TextEncoder()

const invalid = (message: string): Either.Either<never, Invalid> =>
  Either.left(new Invalid({ message }))

/** Describes an argument of a wrong type, which a program in plain JavaScript may pass. */
const kindOf = (given: unknown): string => given === null ? "null" : typeof given

/**
 * Whether this is a `Uint8Array`, even one of another JavaScript realm. Some test runners run
 * programs in a realm of their own.
 */
const isBytes = (given: unknown): boolean =>
  ArrayBuffer.isView(given) && Reflect.get(given, Symbol.toStringTag) === "Uint8Array"

export const key = (text: string): Either.Either<Key.Key, Invalid> => {
  if (typeof text !== "string") return invalid(`the key is ${kindOf(text)}, not a string`)
  const bytes = encoder.encode(text)
  return bytes.length > Key.LIMIT_BYTES
    ? invalid(`the key has ${bytes.length} bytes, but the limit is ${Key.LIMIT_BYTES}`)
    : Either.right(Key.fromBytes(bytes))
}

export const keys = (texts: Iterable<string>): Either.Either<Array<Key.Key>, Invalid> =>
  Either.all(Array.from(texts, key))

export const value = (given: Value): Either.Either<Uint8Array, Invalid> => {
  if (typeof given !== "string" && !isBytes(given)) {
    return invalid(`the value is ${kindOf(given)}, not a string or bytes`)
  }
  const bytes = typeof given === "string" ? encoder.encode(given) : given
  const limit = Command.VALUE_LIMIT_BYTES
  return bytes.length > limit
    ? invalid(`the value has ${bytes.length} bytes, but the limit is ${limit}`)
    : Either.right(bytes)
}

export const revision = (given: Revision): Either.Either<Revision, Invalid> =>
  Number.isSafeInteger(given) && given >= 0
    ? Either.right(given)
    : invalid(`${given} is not a revision`)

/**
 * Converts a TTL to whole milliseconds, rounded up. Returns 0 if the key is to be deleted, and
 * `Infinity` if it does not expire.
 */
export const ttlMillis = (
  ttl: Duration.DurationInput | undefined
): Either.Either<number, Invalid> => {
  if (ttl === undefined) return Either.right(Infinity)
  const duration = Number.isNaN(ttl) ? Option.none() : Duration.decodeUnknown(ttl)
  if (Option.isNone(duration)) return invalid(`ttl: ${String(ttl)} is not a duration`)
  const millis = Math.ceil(Duration.toMillis(duration.value))
  return Either.right(millis === Infinity ? millis : Math.min(millis, Number.MAX_SAFE_INTEGER))
}

/** Makes the request that sets a key to a value, or deletes it if it would expire at once. */
export const set = (
  name: string,
  given: Value,
  { keepTtl, ttl }: WriteOptions = {}
): Either.Either<Command.Words, Invalid> =>
  Either.gen(function*() {
    const [checked, bytes, millis] = [yield* key(name), yield* value(given), yield* ttlMillis(ttl)]
    if (keepTtl === true && ttl !== undefined) {
      return yield* invalid("the options ttl and keepTtl cannot be used together")
    }
    if (millis === 0) return Command.words("del", checked)
    const request = Command.words("set", checked, bytes)
    if (keepTtl === true) return [...request, ...Command.words("keepttl")]
    return millis === Infinity ? request : [...request, ...Command.words("px", String(millis))]
  })

/** Makes the request that publishes a message. */
export const publish = (
  channel: string,
  message: Value
): Either.Either<Command.Words, Invalid> =>
  Either.map(value(message), (bytes) => Command.words("publish", encoder.encode(channel), bytes))
