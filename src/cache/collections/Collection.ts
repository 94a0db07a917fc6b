/** Keys with a common prefix, whose values have a schema and are stored as JSON. */
import type { Effect, Option, Result, Scope, Stream } from "effect"
import type { Change, ReadMode, Revision } from "../../api/Data.ts"
import type * as Options from "../../api/Options.ts"
import type { ChangesOptions } from "../../api/Options.ts"
import type { Invalid, Undecodable } from "../CacheError.ts"
import type {
  DurationInput,
  RaftCache,
  ReadError,
  TtlOption,
  WriteError,
  WriteOptions
} from "../CacheService.ts"
import type { GetOrSetOptions } from "../getorset/GetOrSet.ts"
import type { Transaction } from "../transactions/Transaction.ts"
import * as CollectionCalls from "./CollectionCalls.ts"
import type { SchemaOf } from "./Schemas.ts"
import * as Schemas from "./Schemas.ts"

/** Options of `collection`. */
export interface CollectionOptions<A> extends Options.Collection<DurationInput, SchemaOf<A>> {}

type Read<A> = Effect.Effect<A, ReadError | Undecodable, RaftCache>
type Streamed<A> = Stream.Stream<A, ReadError | Undecodable, RaftCache>
type Write<A, E = never> = Effect.Effect<A, WriteError | E, RaftCache>

/**
 * The requests for the values of a collection. Keys are given without the prefix of the collection.
 */
export interface Collection<A> {
  readonly get: (key: string, reads?: ReadMode) => Read<Option.Option<A>>
  /** Returns the values as they are at one moment, in the order of `keys`. */
  readonly getMany: (keys: ReadonlyArray<string>, reads?: ReadMode) => Read<Array<Option.Option<A>>>
  readonly set: (key: string, value: A, options?: WriteOptions) => Write<Revision>
  /** Sets a key only if it does not exist. Returns whether it was set. */
  readonly setIfAbsent: (key: string, value: A, options?: TtlOption) => Write<boolean>
  /** Sets several keys atomically, and returns their common revision. At most 9 MiB. */
  readonly setMany: (
    entries: Iterable<readonly [key: string, value: A, options?: WriteOptions]>
  ) => Write<Revision>
  /** Returns whether the key existed. */
  readonly delete: (key: string) => Write<boolean>
  /**
   * Returns the value and sets its TTL to `ttl`, by default to the TTL of the collection. If
   * neither is set, the key keeps its TTL.
   */
  readonly getAndTouch: (
    key: string,
    ttl?: DurationInput
  ) => Write<Option.Option<A>, Undecodable>
  /**
   * Replaces an existing value, keeps its TTL, and returns the new value. `change` runs again if
   * another request changes the key meanwhile. Concurrent calls on one key share a write.
   */
  readonly modify: (
    key: string,
    change: (value: A) => A
  ) => Write<Option.Option<A>, Undecodable>
  /**
   * Returns a value, or computes and stores it, as `RaftCache.getOrSet` does. The default of `ttl`
   * is the TTL of the collection. If the stored value cannot be decoded, a new value is computed
   * and returned. The new value is stored only if the stored value has a lower version.
   */
  readonly getOrSet: <E, R>(
    key: string,
    make: Effect.Effect<A, E, R>,
    options?: Partial<GetOrSetOptions<A>>
  ) => Effect.Effect<A, E | WriteError, Exclude<R, Scope.Scope> | RaftCache>
  /**
   * Returns the collection's keys and values, unordered. With `prefix`, returns only keys that
   * begin with it. Scans the whole cache, as `Keys.withPrefix` does.
   */
  readonly entries: (prefix?: string) => Streamed<readonly [key: string, value: A]>
  /** Returns the changes of all keys of the collection. See `Keys.changes`. */
  readonly changes: (options?: ChangesOptions) => Streamed<Change<A>>
  /** Gives access to the values within a transaction. */
  readonly in: (tx: Transaction) => {
    readonly get: (key: string) => Result.Result<Option.Option<A>, Undecodable>
    readonly set: (
      key: string,
      value: A,
      options?: WriteOptions
    ) => Result.Result<void, Invalid>
    readonly delete: (key: string) => void
  }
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
export const collection = <A>(schema: SchemaOf<A>, options: CollectionOptions<A>): Collection<A> =>
  CollectionCalls.fromConverter(CollectionCalls.converterOf(Schemas.toStored, schema, options))
