/** Carries out the calls of a collection (Collection.ts), whatever library its schema is of. */
import { Effect, identity, Option, Predicate, Result, Stream } from "effect"
import type * as Options from "../../api/Options.ts"
import type { Undecodable } from "../CacheError.ts"
import { Invalid } from "../CacheError.ts"
import type { DurationInput, Service, WriteOptions } from "../CacheService.ts"
import { RaftCache } from "../CacheService.ts"
import * as GetOrSet from "../getorset/GetOrSet.ts"
import type { Change } from "../keys/Changes.ts"
import * as Changes from "../keys/Changes.ts"
import * as KeyRequests from "../keys/KeyRequests.ts"
import * as Keys from "../keys/Keys.ts"
import * as ValueCalls from "../keys/ValueCalls.ts"
import * as Arguments from "../requests/Arguments.ts"
import * as Call from "../requests/Call.ts"
import * as CallOptions from "../requests/CallOptions.ts"
import type * as Traces from "../requests/Traces.ts"
import * as Modifications from "../transactions/Modifications.ts"
import type { Collection } from "./Collection.ts"
import type { Codec } from "./CollectionCodec.ts"
import * as CollectionCodec from "./CollectionCodec.ts"
import * as StoredJson from "./StoredJson.ts"

const prefixOf = <A>(
  { encode = identity, prefix }: Partial<CollectionCodec.Options<A>>
): Result.Result<string, Invalid> =>
  typeof prefix === "string"
    ? Result.map(Arguments.callback("the option encode", encode), () => prefix)
    : Arguments.invalid(
      `the prefix is ${CallOptions.kindOf(prefix)}. Pass ${CallOptions.collection.example}`
    )

const BY_ENCODE = ". If the schema restores the value from JSON data, give the collection the " +
  "option encode, which makes that data"

/** Advises the option `encode` only for a value that JSON cannot hold by itself. */
const withAdvice = (error: Invalid, value: unknown): Invalid =>
  error.reason !== undefined ||
    Result.isSuccess(StoredJson.encoderOf(StoredJson.unchecked())(value))
    ? error
    : new Invalid({ message: error.message + BY_ENCODE })

const lookUpAll = <A>(
  names: ReadonlyArray<string>,
  read: (name: string) => (text: Option.Option<string>) => Result.Result<A, Undecodable>
) =>
  Call.andThen(
    KeyRequests.textsLookup(names),
    (texts) => Result.all(texts.map((text, at) => read(names[at]!)(text)))
  )

/** Checks the arguments of a collection's functions, and converts them to those of the cache's. */
const makeConverter = <A>(
  schema: StoredJson.Schema<A>,
  given: CollectionCodec.Options<A>,
  form: CallOptions.Form
) => {
  const options = CallOptions.check(given, form)
  const { prefix = "", ttl } = Result.getOrElse(options, (): Partial<typeof given> => ({}))
  const codec = CollectionCodec.make(schema, Result.getOrElse(options, () => ({})))
  // Wrong options fail each request, and not the start of the application.
  const checked = Result.flatMap(options, prefixOf)
  const lacksEncode = form.names.has("encode") && given?.encode === undefined
  /** The key in the cache. */
  const nameOf = (key: string): Result.Result<string, Invalid> =>
    Result.flatMap(
      checked,
      (prefix) => Result.map(Arguments.name("the key", key), (key) => prefix + key)
    )
  const encode = (name: string, value: A) =>
    Result.mapError(codec.encode(value), (error) => {
      const about = Arguments.about(`${name.slice(0, StoredJson.SHOWN_LENGTH)} cannot be stored`)
      return about(lacksEncode ? withAdvice(error, value) : error)
    })
  /** Does without `Result.gen`, which would take longer than to encode a small value. */
  const write = (key: string, value: A, given?: WriteOptions, kind = CallOptions.write) =>
    Result.flatMap(
      Result.all([nameOf(key), CallOptions.check(given, kind)]),
      ([name, own]) => {
        const options = own.ttl === undefined && own.keepTtl !== true ? { ...own, ttl } : own
        return Result.map(encode(name, value), (stored) => ({
          name,
          options,
          text: stored.text,
          stored
        }))
      }
    )
  const read = (key: string) => (text: Option.Option<string>) =>
    Option.match(text, {
      onNone: () => Result.succeed(Option.none<A>()),
      onSome: (text) => Result.map(codec.decode(key, text), Option.some)
    })
  const getOrSetCall = (key: string, given: Partial<GetOrSet.GetOrSetOptions<A>> | undefined) =>
    Result.gen(function*() {
      const name = yield* nameOf(key)
      const own = yield* CallOptions.check(given, CallOptions.getOrSet)
      const { inTransaction, maxWait, staleFor } = own
      return yield* GetOrSet.callOf(
        name,
        { ttl: own.ttl ?? ttl ?? Infinity, inTransaction, maxWait, staleFor },
        {
          encode: (value: A) => encode(name, value),
          decode: (text) => codec.decode(key, text),
          isOlder: codec.isOlder
        }
      )
    })
  return {
    ...codec,
    getOrSetCall,
    nameOf,
    prefix,
    read,
    ttl,
    write,
    valueLookup: (key: string) =>
      Call.andThen(Result.flatMap(nameOf(key), KeyRequests.textLookup), read(key)),
    valuesLookup: (keys: Iterable<string>) =>
      Result.flatMap(
        Arguments.keys(keys, nameOf),
        (names) => lookUpAll(names, (name) => read(name.slice(prefix.length)))
      )
  }
}

type Converter<A> = ReturnType<typeof makeConverter<A>>

/** `toStored` converts the schemas of an entry point. Wrong options are left to be refused. */
export const converterOf = <A, S>(
  toStored: (schema: S) => StoredJson.Schema<A>,
  schema: S,
  options: Options.Collection<DurationInput, S>,
  form: CallOptions.Form = CallOptions.collection
): Converter<A> => {
  const older = Object.entries(options?.older ?? {})
    .map(([version, each]) => [version, toStored(each)] as const)
  return makeConverter(
    toStored(schema),
    older.length === 0
      ? options as Omit<typeof options, "older">
      : { ...options, older: Object.fromEntries(older) },
    form
  )
}

/** The writes that are one request. */
export const callsOf = <A>({ nameOf, read, write }: Converter<A>) => ({
  set: (key: string, value: A, given?: WriteOptions) =>
    Result.flatMap(write(key, value, given), (it) => KeyRequests.set(it.name, it.text, it.options)),
  setIfAbsent: (key: string, value: A, given?: WriteOptions) =>
    Result.flatMap(
      write(key, value, given, CallOptions.ttl),
      ({ name, options, text }) => ValueCalls.setIfAbsent(name, text, options)
    ),
  setMany: (entries: Parameters<Collection<A>["setMany"]>[0]) =>
    ValueCalls.setManyWith<A>(entries, (key, value, given) =>
      Result.flatMap(
        write(key, value, given, CallOptions.entry),
        ({ name, options, text }) => Arguments.set(name, text, options)
      )),
  delete: (key: string) => Result.flatMap(nameOf(key), (name) => KeyRequests.remove(name)),
  getAndTouch: (key: string, ttl: DurationInput) =>
    Call.andThen(
      Result.flatMap(nameOf(key), (name) => ValueCalls.getAndTouch(name, ttl)),
      read(key)
    )
})

const inside = <A>({ nameOf, read, write }: Converter<A>): Collection<A>["in"] => (tx) => ({
  get: (key) => read(key)(tx.get(Arguments.orThrow(nameOf(key)))),
  set: (key, value, given) =>
    Result.map(
      write(key, value, given, CallOptions.inTransaction),
      ({ name, options, text }) => tx.set(name, text, options)
    ),
  delete: (key, misplaced?: unknown) => {
    Arguments.orThrow(Arguments.noOptions(misplaced, CallOptions.deleteInTransaction))
    tx.delete(Arguments.orThrow(nameOf(key)))
  }
})

const changeOf =
  <A>(
    { read, write }: Converter<A>,
    key: string,
    name: string,
    change: (value: A) => A
  ): Modifications.Change<Option.Option<A>, Invalid | Undecodable> =>
  (stored) =>
    Result.gen(function*() {
      const entry = yield* KeyRequests.entryOf(name, stored)
      const before = yield* read(key)(Option.map(entry, KeyRequests.textOf))
      if (Option.isNone(before)) return { result: before }
      const changed = change(before.value)
      if (Predicate.isPromiseLike(changed)) {
        // Prevent an unhandled rejection: the result of this promise is not used.
        changed.then(undefined, () => {})
        return yield* Arguments.invalid(ASYNCHRONOUS)
      }
      const { stored: { text, value } } = yield* write(key, changed, { keepTtl: true })
      return { result: Option.some(value), value: yield* Arguments.value(text) }
    })

export const modifyCall = <A>(converter: Converter<A>, key: string, change: (value: A) => A) =>
  Result.flatMap(
    Result.flatMap(Arguments.callback("the change", change), () => converter.nameOf(key)),
    (name) =>
      Result.map(
        Arguments.key(name),
        (checked) => Modifications.call(checked, changeOf(converter, key, name, change))
      )
  )

const ASYNCHRONOUS = "the function of `modify` returned a promise, but it must be synchronous. " +
  "Wait for other systems before or after the call"

/** The caller of `entries` cannot split a page whose values are too large for one reply. */
const inParts = <A>(
  getMany: Collection<A>["getMany"],
  keys: ReadonlyArray<string>
): ReturnType<Collection<A>["getMany"]> =>
  Effect.catchTag(getMany(keys), "Invalid", (error) => {
    if (error.reason !== "TooLarge" || keys.length === 1) return Effect.fail(error)
    const halves = [keys.slice(0, keys.length >> 1), keys.slice(keys.length >> 1)]
    return Effect.map(
      Effect.forEach(halves, (half) => inParts(getMany, half)),
      (all) => all.flat(1)
    )
  })

const entriesOf = <A>(
  prefix: string,
  begin: string,
  getMany: Collection<A>["getMany"]
): ReturnType<Collection<A>["entries"]> =>
  Keys.withPrefix(begin).pipe(
    Stream.map((key) => key.slice(prefix.length)),
    Stream.chunks,
    Stream.mapEffect((keys) =>
      Effect.map(
        inParts(getMany, keys),
        (values) =>
          values.flatMap((value, at) =>
            Option.isSome(value) ? [[keys[at]!, value.value] as const] : []
          )
      )
    ),
    Stream.flattenIterable
  )

/** Decodes the value of a change, and removes the prefix from its key. */
const typed =
  <A>(prefix: string, decode: Codec<A>["decode"]) =>
  (change: Change): Result.Result<Change<A>, Undecodable> => {
    if (change._tag !== "Set" && change._tag !== "Removed") return Result.succeed(change)
    const key = change.key.slice(prefix.length)
    return change._tag === "Removed"
      ? Result.succeed({ ...change, key })
      : Result.map(decode(key, KeyRequests.textOf(change)), (value) => ({ ...change, key, value }))
  }

export const fromConverter = <A>(converter: Converter<A>): Collection<A> => {
  const { decode, getOrSetCall, nameOf, prefix, read, ttl, valuesLookup, write } = converter
  const calls = callsOf(converter)
  const run = <B, E extends Traces.Tagged>(call: Call.Checked<B, E>) => Call.ofService(() => call)
  // `get`, `set` and `delete` use those of the service, so that they work with a mock.
  const onService = <Checked, B, E>(
    checked: Result.Result<Checked, Invalid>,
    use: (cache: Service, checked: Checked) => Effect.Effect<B, E>
  ): Effect.Effect<B, E | Invalid, RaftCache> =>
    Result.isFailure(checked)
      ? Effect.fail(checked.failure)
      : RaftCache.use((cache) => use(cache, checked.success))
  const get: Collection<A>["get"] = (key, reads) =>
    onService(
      nameOf(key),
      (cache, name) =>
        Effect.flatMap(cache.get(name, reads), (text) => Effect.fromResult(read(key)(text)))
    )
  const getMany: Collection<A>["getMany"] = (keys, reads) =>
    Call.ofService(() => valuesLookup(keys), reads)
  return {
    get,
    getMany,
    set: (key, value, given) =>
      onService(write(key, value, given), (cache, it) => cache.set(it.name, it.text, it.options)),
    setIfAbsent: (key, value, given) => run(calls.setIfAbsent(key, value, given)),
    setMany: (entries, misplaced?: unknown) =>
      run(Result.flatMap(Arguments.afterEntries(misplaced), () => calls.setMany(entries))),
    delete: (key, misplaced?: unknown) =>
      onService(
        Result.flatMap(Arguments.noOptions(misplaced), () => nameOf(key)),
        (cache, name) => cache.delete(name)
      ),
    entries: (begin = "") =>
      Result.match(nameOf(begin), {
        onFailure: Stream.fail,
        onSuccess: (name) => entriesOf(prefix, name, getMany)
      }),
    changes: (given) =>
      Result.match(nameOf(""), {
        onFailure: Stream.fail,
        onSuccess: (name) =>
          Stream.mapEffect(
            Changes.changes(name, given),
            (change) => Effect.fromResult(typed(prefix, decode)(change))
          )
      }),
    getAndTouch: (key, given = ttl, misplaced?: unknown) =>
      given === undefined
        ? get(key)
        : Call.withoutOptions(misplaced, () => calls.getAndTouch(key, given)),
    modify: (key, change, misplaced?: unknown) =>
      Call.withoutOptions(misplaced, () => modifyCall(converter, key, change)),
    getOrSet: (key, make, given) => GetOrSet.getOrSetWith(() => getOrSetCall(key, given), make),
    in: inside(converter)
  }
}
