/**
 * The service `RaftCache`, and the types of its requests. The functions of this folder require
 * nothing but this service, so an effect that calls any number of them has only one requirement.
 */
import { Context, type Duration, type Effect, type Option, type Result, type Scope, type Stream } from "effect"
import type * as Interfaces from "../api/Interfaces.js"
import type * as Options from "../api/Options.js"
import type { Membership, Removed, Status } from "../node/Node.js"
import type * as Members from "../service/Members.js"
import type { StorageError } from "../service/Storage.js"
import type * as Errors from "./CacheError.js"

export type { CompareAndSet, Entry, Revision, Value } from "../api/Data.js"
export { node } from "../api/Interfaces.js"

/** A duration of Effect, or a text such as `"5m"`. */
export type DurationInput = Duration.Input | Options.ShortDuration

/** The errors of a write. */
export type WriteError = Errors.Unavailable | Errors.UnknownOutcome | Errors.Invalid

/** The errors of a read. */
export type ReadError = Errors.Unavailable | Errors.Invalid

/** The options of writes that can set a TTL, but do not have the option `keepTtl`. */
export interface TtlOption extends Options.Ttl<DurationInput> {}

/** Options of a write. */
export interface WriteOptions extends Options.Write<DurationInput> {}

/** Which members to add, with their addresses, and which to remove, by id. */
export interface MembersChange {
  readonly add?: ReadonlyArray<Members.Member>
  readonly remove?: ReadonlyArray<string>
  /**
   * Makes the change only if the membership still has this index (`Membership.index`), and fails
   * with `Invalid` otherwise. Default: the current membership is changed, whatever its index.
   */
  readonly expected?: Membership["index"]
}

/** The types with which the interfaces of api/Interfaces.ts become those of Effect 3. */
export interface Types extends Interfaces.Types {
  Effect: Effect.Effect<this["A"], this["E"], this["R"]>
  Stream: Stream.Stream<this["A"], this["E"], this["R"]>
  Either: Result.Result<this["A"], this["E"]>
  Option: Option.Option<this["A"]>
  Duration: Duration.Duration
  DurationInput: DurationInput
  Scope: Scope.Scope
  RaftCache: RaftCache
  TtlOption: TtlOption
  WriteOptions: WriteOptions
  Status: Status
  Membership: Membership
  MembersChange: MembersChange
  ReadError: ReadError
  WriteError: WriteError
  StopError: StorageError | Removed
  Invalid: Errors.Invalid
  Unavailable: Errors.Unavailable
  Undecodable: Errors.Undecodable
  MessagesLost: Errors.MessagesLost
}

/** What the service `RaftCache` offers. */
export interface Service extends Interfaces.Service<Types> {}

/**
 * The cache as an Effect service. `layer`, `layerClient` and `layerMemory` provide it.
 *
 * ```ts
 * const cache = yield* RaftCache.RaftCache
 * yield* cache.set("greeting", "hello")
 * ```
 */
export class RaftCache extends Context.Service<RaftCache, Service>()("raftcache/RaftCache") {}
