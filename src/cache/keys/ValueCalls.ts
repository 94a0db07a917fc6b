/** The calls (Call.ts) behind the functions of Values.ts, and behind `publish`. */
import { Duration, Effect, Option, Result } from "effect"
import type { Fetched } from "../../access/Access.ts"
import * as Command from "../../contract/Command.ts"
import * as Key from "../../contract/Key.ts"
import type {
  DurationInput,
  ReadError,
  Revision,
  TtlOption,
  Value,
  WriteError,
  WriteOptions
} from "../CacheService.ts"
import * as Arguments from "../requests/Arguments.ts"
import * as Backend from "../requests/Backend.ts"
import * as Call from "../requests/Call.ts"
import * as CallOptions from "../requests/CallOptions.ts"
import * as Encoding from "../requests/Encoding.ts"
import type * as Requests from "../requests/Requests.ts"
import * as Traces from "../requests/Traces.ts"
import * as KeyRequests from "./KeyRequests.ts"

/** Like `setMany`, for values of any type. The second argument makes the request for one entry. */
export const setManyWith = <V>(
  ...given: Parameters<typeof Arguments.entries<V>>
): Call.Checked<Revision, WriteError> =>
  Result.map(
    Arguments.entries(...given),
    (calls) =>
      Call.write(Encoding.transaction(calls), ({ index }) => index, { ignoresReplies: true })
  )

export const setMany = (
  entries: Iterable<readonly [key: string, value: Value, options?: WriteOptions]>
): Call.Checked<Revision, WriteError> =>
  setManyWith(
    entries,
    (key, value, options) => Arguments.set(key, value, options, CallOptions.entry)
  )

export const deleteMany = (keys: Iterable<string>): Call.OrEffect<number, WriteError> =>
  Result.map(
    Arguments.keys(keys, Arguments.key),
    (checked) =>
      checked.length === 0 ? Effect.succeed(0) : Call.write(
        // The keys are not spread as arguments, because the stack limits their number.
        Command.encodeCall(Command.words("del").concat(checked.map(Key.toBytes))),
        ({ answer }) => answer._tag === "Integer" ? Number(answer.value) : 0
      )
  )

export const setIfAbsent = (
  name: string,
  value: Value,
  options?: TtlOption
): Call.Checked<boolean, WriteError> =>
  CallOptions.check(options, CallOptions.ttl).pipe(
    Result.flatMap(({ ttl }) => Arguments.write(name, value, { ttl })),
    Result.map(({ key, words }) =>
      Call.write(Encoding.ifRevision(key, 0, words), ({ answer }) => answer._tag === "List")
    )
  )

const keyWithTtl = (name: string, ttl: DurationInput) =>
  Result.all([Arguments.key(name), Arguments.millis("ttl", ttl)])

export const expire = (name: string, ttl: DurationInput): Call.Checked<boolean, WriteError> =>
  Result.map(keyWithTtl(name, ttl), ([key, millis]) => {
    // Send EXISTS, too, because PERSIST does not say whether a key without a TTL exists.
    const change = millis === Infinity
      ? Command.words("persist", key)
      : Command.words("pexpire", key, String(millis))
    return Call.write(
      Encoding.transaction([Command.words("exists", key), change]),
      ({ answer }) => answer._tag === "List" && KeyRequests.isOne(answer.items[0])
    )
  })

export const ttl = (
  requests: Requests.Requests,
  name: string
): Call.Checked<Option.Option<Duration.Duration>, ReadError> =>
  Result.map(Arguments.key(name), (key) => {
    const query = { _tag: "Fetch", keys: [key], purpose: "Peek" } as const
    const request: Call.Request<Fetched, ReadError> = {
      kind: "Read",
      name: () => Traces.nameOfQuery(query),
      // A read that names its mode passes a near cache.
      begin: (_, reads, answer) => requests.readThen(query, reads ?? requests.reads, answer, true)
    }
    return Call.make(request, (fetched) => {
      const nowMillis = Backend.nowOf(requests.backend, fetched)
      return Result.succeed(Option.map(
        Option.fromNullishOr(fetched.found[0]),
        ({ expiresAtMillis = Infinity }) =>
          Duration.millis(Math.max(0, expiresAtMillis - nowMillis))
      ))
    })
  })

const touch = (key: Key.Key, ttlMillis: number): Uint8Array => {
  if (ttlMillis === 0) return Encoding.call("getdel", key)
  return ttlMillis === Infinity
    ? Encoding.call("getex", key, "persist")
    : Encoding.call("getex", key, "px", String(ttlMillis))
}

export const getAndTouch = (
  name: string,
  ttl: DurationInput
): Call.Checked<Option.Option<string>, WriteError> =>
  Result.map(keyWithTtl(name, ttl), ([key, millis]) =>
    Call.write(
      touch(key, millis),
      ({ answer }) =>
        answer._tag === "Bulk" ? Option.some(KeyRequests.textOf(answer)) : Option.none()
    ))

export const publish = (name: string, message: string): Call.Checked<void, WriteError> =>
  Result.map(
    Arguments.publish(name, message),
    (words) => Call.write(Command.encodeCall(words), () => {})
  )
