/**
 * The service `RaftCache` for Effect 4. It has the same fields as the service for Effect 3
 * (cache/CacheService.ts).
 */
import type { Duration, Effect, Option, Result, Scope, Stream } from "effect-4"
import { Context } from "effect-4"
import type * as Interfaces from "../api/Interfaces.js"
import type * as Options from "../api/Options.js"
import type { MembersChange, Membership, Status } from "../promise/index.js"
import type * as Errors from "./CacheError.js"

export { node } from "../api/Interfaces.js"

/** A duration of Effect, or a text such as `"5m"`. */
export type DurationInput = Duration.Input | Options.ShortDuration

/** The errors of a write. */
export type WriteError = Errors.Unavailable | Errors.UnknownOutcome | Errors.Invalid

/** The errors of a read. */
export type ReadError = Errors.Unavailable | Errors.Invalid

/** The option `ttl`, for writes that have no option `keepTtl`. */
export interface TtlOption extends Options.Ttl<DurationInput> {}

/** Options of a write. */
export interface WriteOptions extends Options.Write<DurationInput> {}

/** The types with which the interfaces of api/Interfaces.ts become those of Effect 4. */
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
  StopError: Errors.StorageError | Errors.Removed
  Invalid: Errors.Invalid
  Unavailable: Errors.Unavailable
  Undecodable: Errors.Undecodable
  MessagesLost: Errors.MessagesLost
}

/** The requests that the service `RaftCache` offers. */
export interface Service extends Interfaces.Service<Types> {}

/**
 * The cache as a service of Effect 4. `layer`, `layerClient` and `layerMemory` provide it.
 *
 * ```ts
 * const cache = yield* RaftCache.RaftCache
 * yield* cache.set("greeting", "hello")
 * ```
 */
export class RaftCache extends Context.Service<RaftCache, Service>()("raftcache/RaftCache") {}
