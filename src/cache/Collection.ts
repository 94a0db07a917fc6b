/**
 * Keys with a common prefix, whose values have a schema. Values are stored as JSON. From version 2
 * of a schema on, the version precedes the JSON, as in `2;{"name":"Ann"}`. No JSON text begins like
 * that, so a value without such a prefix has version 1.
 */
import { Chunk, Effect, Either, Option, Schema, Stream } from "effect"
import type { Duration, Scope } from "effect"
import type { ReadMode } from "../node/Node.js"
import { Invalid, Undecodable } from "./CacheError.js"
import { RaftCache } from "./CacheService.js"
import type { ReadError, Revision, TtlOption, WriteError, WriteOptions } from "./CacheService.js"
import * as Changes from "./Changes.js"
import type { Change, ChangesOptions } from "./Changes.js"
import * as GetOrSet from "./GetOrSet.js"
import * as KeyRequests from "./KeyRequests.js"
import * as Keys from "./Keys.js"
import type { Transaction } from "./Transaction.js"
import * as Transactions from "./Transaction.js"
import * as Values from "./Values.js"

/**
 * A schema that decodes values to `A` and needs no services.
 *
 * ```ts
 * const amount: RaftCache.SchemaOf<number> = Schema.NumberFromString
 * ```
 */
export type SchemaOf<A> = Schema.Schema.AnyNoContext & { readonly Type: A }

/**
 * Options of `collection`.
 *
 * ```ts
 * const User = Schema.Struct({ name: Schema.String })
 * const options: RaftCache.CollectionOptions<typeof User.Type> = { prefix: "user:", ttl: "1 day" }
 * const users = RaftCache.collection(User, options)
 * ```
 */
export interface CollectionOptions<A> {
  /** The prefix of all keys of the collection in the cache, such as `"session:"`. */
  readonly prefix: string
  /** TTL of values that are written without one. Default infinite. */
  readonly ttl?: Duration.DurationInput | undefined
  /** Version of the schema, a whole number. Default 1. */
  readonly version?: number | undefined
  /** The schema of each earlier version. Each schema must decode to the current type `A`. */
  readonly older?: { readonly [version: number]: SchemaOf<A> } | undefined
  /**
   * The version in which values are written. As long as some processes do not know the newest
   * version, choose the previous one. Default `version`.
   */
  readonly write?: number | undefined
}

/**
 * The requests for the values of a collection. Keys are given without the prefix of the collection.
 *
 * ```ts
 * const rename = (users: RaftCache.Collection<{ readonly name: string }>, id: string) =>
 *   users.modify(id, (user) => ({ ...user, name: "ann" }))
 * ```
 */
export interface Collection<A> {
  readonly get: (
    key: string,
    reads?: ReadMode
  ) => Effect.Effect<Option.Option<A>, ReadError | Undecodable, RaftCache>
  /** Returns the values as they are at one moment, in the order of `keys`. */
  readonly getMany: (
    keys: ReadonlyArray<string>,
    reads?: ReadMode
  ) => Effect.Effect<Array<Option.Option<A>>, ReadError | Undecodable, RaftCache>
  readonly set: (
    key: string,
    value: A,
    options?: WriteOptions
  ) => Effect.Effect<Revision, WriteError, RaftCache>
  /** Sets a key only if it does not exist. Returns whether it was set. */
  readonly setIfAbsent: (
    key: string,
    value: A,
    options?: TtlOption
  ) => Effect.Effect<boolean, WriteError, RaftCache>
  /** Sets several keys, all or none, and returns their common revision. At most 9 MiB. */
  readonly setMany: (
    entries: Iterable<readonly [key: string, value: A, options?: WriteOptions]>
  ) => Effect.Effect<Revision, WriteError, RaftCache>
  /** Returns whether the key existed. */
  readonly delete: (key: string) => Effect.Effect<boolean, WriteError, RaftCache>
  /**
   * Returns the value and sets its TTL to `ttl`, by default to the TTL of the collection. If
   * neither is set, the key keeps its TTL.
   */
  readonly getAndTouch: (
    key: string,
    ttl?: Duration.DurationInput
  ) => Effect.Effect<Option.Option<A>, WriteError | Undecodable, RaftCache>
  /**
   * Replaces an existing value, keeps its TTL, and returns the new value. `change` runs again if
   * another request changes the key meanwhile.
   */
  readonly modify: (
    key: string,
    change: (value: A) => A
  ) => Effect.Effect<Option.Option<A>, WriteError | Undecodable, RaftCache>
  /**
   * Returns a value, or computes and stores it, as `RaftCache.getOrSet` does. The default of `ttl`
   * is the TTL of the collection. If the stored value cannot be decoded, a new value is computed
   * for this caller only, and not stored.
   */
  readonly getOrSet: <E, R>(
    key: string,
    make: Effect.Effect<A, E, R>,
    options?: Partial<GetOrSet.GetOrSetOptions<A>>
  ) => Effect.Effect<A, E | WriteError, Exclude<R, Scope.Scope> | RaftCache>
  /**
   * Returns the collection's keys and values, unordered. With `prefix`, returns only keys that
   * begin with it. Scans the whole cache, as `Keys.withPrefix` does.
   */
  readonly entries: (
    prefix?: string
  ) => Stream.Stream<readonly [key: string, value: A], ReadError | Undecodable, RaftCache>
  /** Returns the changes of all keys of the collection. See `Keys.changes`. */
  readonly changes: (
    options?: ChangesOptions
  ) => Stream.Stream<Change<A>, ReadError | Undecodable, RaftCache>
  /** Gives access to the values within a transaction. */
  readonly in: (tx: Transaction) => {
    readonly get: (key: string) => Either.Either<Option.Option<A>, Undecodable>
    readonly set: (key: string, value: A, options?: WriteOptions) => Either.Either<void, Invalid>
    readonly delete: (key: string) => void
  }
}

const FIRST = 1

/** Matches a stored value of version 2 or higher: `<version>;<JSON>`. */
const VERSIONED = /^(\d+);([^]*)$/

interface Codec<A> {
  readonly encode: (value: A) => Either.Either<string, Invalid>
  readonly decode: (key: string, text: string) => Either.Either<A, Undecodable>
}

const makeCodec = <A>(newest: SchemaOf<A>, options: CollectionOptions<A>): Codec<A> => {
  const { older = {}, prefix, version = FIRST, write = version } = options
  const schemaOf = (wanted: number) => wanted === version ? newest : older[wanted]
  const written = schemaOf(write)
  if (written === undefined) {
    throw new Error(
      `collection ${prefix}: \`write\` is ${write}, but there is no schema for that version`
    )
  }
  const encode = Schema.encodeEither(Schema.parseJson(written))
  const mark = write === FIRST ? "" : `${write};`
  return {
    encode: (value) =>
      Either.mapBoth(encode(value), {
        onLeft: ({ message }) => new Invalid({ message }),
        onRight: (text) => mark + text
      }),
    decode: (key, text) => {
      const [, stored = String(FIRST), json = text] = VERSIONED.exec(text) ?? []
      const schema = schemaOf(Number(stored))
      if (schema === undefined) {
        const message = `${prefix}${key} was stored with version ${stored} of its schema, which ` +
          "this process does not know"
        return Either.left(new Undecodable({ key, message }))
      }
      return Either.mapLeft(
        Schema.decodeEither(Schema.parseJson(schema))(json),
        ({ message }) => new Undecodable({ key, message })
      )
    }
  }
}

const ifPresent = <A, E>(
  text: Option.Option<string>,
  decode: (text: string) => Either.Either<A, E>
): Either.Either<Option.Option<A>, E> =>
  Option.match(text, {
    onNone: () => Either.right(Option.none()),
    onSome: (text) => Either.map(decode(text), Option.some)
  })

const entriesOf = <A>(
  prefix: string,
  begin: string,
  getMany: Collection<A>["getMany"]
): ReturnType<Collection<A>["entries"]> =>
  Keys.withPrefix(prefix + begin).pipe(
    Stream.map((key) => key.slice(prefix.length)),
    Stream.mapChunksEffect((chunk) => {
      const keys = Chunk.toReadonlyArray(chunk)
      return Effect.map(getMany(keys), (values) =>
        Chunk.fromIterable(values.flatMap((value, at) =>
          Option.isSome(value) ? [[keys[at]!, value.value] as const] : []
        )))
    })
  )

/** Decodes the value of a change, and removes the prefix from its key. */
const typed =
  <A>(prefix: string, decode: Codec<A>["decode"]) =>
  (change: Change): Either.Either<Change<A>, Undecodable> => {
    if (change._tag !== "Set" && change._tag !== "Removed") return Either.right(change)
    const key = change.key.slice(prefix.length)
    return change._tag === "Removed"
      ? Either.right({ ...change, key })
      : Either.map(decode(key, KeyRequests.textOf(change)), (value) => ({ ...change, key, value }))
  }

/**
 * Makes a collection of values that have a schema.
 *
 * ```ts
 * const Session = Schema.Struct({ account: Schema.String, since: Schema.DateTimeUtc })
 * const sessions = RaftCache.collection(Session, { prefix: "session:", ttl: "30 minutes" })
 *
 * yield* sessions.set(id, { account: "ann", since: yield* DateTime.now })
 * const session = yield* sessions.getAndTouch(id)
 * ```
 *
 * To change the schema while processes of an earlier release still run, pass the new schema with
 * `version: 2`, the earlier schema as `older: { 1: ... }`, and `write: 1`. Remove `write` in the
 * release after that.
 */
export const collection = <A, I>(
  schema: Schema.Schema<A, I>,
  options: CollectionOptions<A>
): Collection<A> => {
  const { prefix, ttl } = options
  const { decode, encode } = makeCodec(schema, options)
  const read = (key: string) => (text: Option.Option<string>) =>
    ifPresent(text, (text) => decode(key, text))
  const withTtl = <O extends WriteOptions>(given: O | undefined) =>
    given?.ttl === undefined && given?.keepTtl !== true ? { ttl } : given
  const inside: Collection<A>["in"] = (tx) => ({
    get: (key) => read(key)(tx.get(prefix + key)),
    set: (key, value, given) =>
      Either.map(encode(value), (text) => tx.set(prefix + key, text, withTtl(given))),
    delete: (key) => tx.delete(prefix + key)
  })
  const get: Collection<A>["get"] = (key, reads) =>
    Effect.flatMap(
      Effect.flatMap(RaftCache, (cache) => cache.get(prefix + key, reads)),
      read(key)
    )
  const getMany: Collection<A>["getMany"] = (keys, reads) =>
    Effect.flatMap(
      Values.getMany(keys.map((key) => prefix + key), reads),
      (texts) => Either.all(texts.map((text, at) => read(keys[at]!)(text)))
    )
  return {
    get,
    getMany,
    set: (key, value, given) =>
      Effect.flatMap(
        encode(value),
        (text) =>
          Effect.flatMap(RaftCache, (cache) => cache.set(prefix + key, text, withTtl(given)))
      ),
    setIfAbsent: (key, value, given) =>
      Effect.flatMap(
        encode(value),
        (text) => Values.setIfAbsent(prefix + key, text, withTtl(given))
      ),
    setMany: (entries) =>
      Effect.flatMap(
        Either.all(Array.from(entries, ([key, value, given]) =>
          Either.map(encode(value), (text) =>
            [prefix + key, text, withTtl(given)] as const))),
        Values.setMany
      ),
    delete: (key) => Effect.flatMap(RaftCache, (cache) => cache.delete(prefix + key)),
    entries: (begin = "") => entriesOf(prefix, begin, getMany),
    changes: (given) => Stream.mapEffect(Changes.changes(prefix, given), typed(prefix, decode)),
    getAndTouch: (key, given = ttl) =>
      given === undefined
        ? get(key)
        : Effect.flatMap(Values.getAndTouch(prefix + key, given), read(key)),
    modify: (key, change) =>
      Transactions.transaction((tx) =>
        Either.gen(function*() {
          const own = inside(tx)
          const value = Option.map(yield* own.get(key), change)
          if (Option.isSome(value)) yield* own.set(key, value.value, { keepTtl: true })
          return value
        })
      ),
    getOrSet: (key, make, given) =>
      GetOrSet.getOrSetWith(prefix + key, make, { ...given, ttl: given?.ttl ?? ttl ?? Infinity }, {
        encode,
        decode: (text) => Either.getRight(decode(key, text))
      }),
    in: inside
  }
}
