/** What a loading cache (Loader.ts) needs of the cluster, and of the application. */
import type { Cause, Effect, Scope } from "effect"
import type { Meter } from "../../api/Loading.js"
import type { Key } from "../../kv/Key.js"
import type { ReadMode } from "../../node/Node.js"
import type { Failure, Fetch, Fetched } from "../Access.js"
import type { LeaseKeeper } from "../leases/LeaseKeeper.js"
import type { Contents, Packed } from "./Envelope.js"
import type { Outages } from "./Outages.js"
import type { Pace } from "./Pacing.js"

/** The error of a request. `Invalid` does not pass by itself, as for a lack of permissions. */
export interface Trouble {
  readonly _tag: "Unavailable" | "Invalid"
}

/**
 * Makes a request and waits for its answer. A callback, so that an outage needs no fiber to end it.
 */
export type Wait<T> = <A>(
  begin: (answer: (result: Effect.Effect<A, T>) => void) => void
) => Effect.Effect<A, T>

export interface Cluster<T extends Trouble> {
  /** Without `reads`, as current as the calling effect has asked for. */
  readonly fetch: (wait: Wait<T>, query: Fetch, reads?: ReadMode) => Effect.Effect<Fetched, T>
  /** Returns false if the command was refused because its value was invalidated. */
  readonly write: (wait: Wait<T>, command: Uint8Array) => Effect.Effect<boolean, T>
  /** The time by which to judge what was fetched. */
  readonly timeOf: (fetched: Fetched) => number
  readonly troubleOf: (failure: Failure) => T
  readonly leases: LeaseKeeper
  readonly outages: Outages
  readonly pace: Pace
  readonly claimMillis: number
  /** The scope in which values are loaded. */
  readonly scope: Scope.Scope
}

/** A kind of error that no caller sees. */
export type Mishap = "Unavailable" | "Undecodable" | "NotStored" | "NotRefreshed"

export const SLOW_REFRESH = "the source has not answered within maxWait. Give its requests a " +
  "timeout, or raise maxWait"

export interface Definition<Id, A> {
  /** These two may throw. */
  readonly pack: (value: A, id: Id) => Packed
  readonly unpack: (contents: Contents) => A
  readonly loadsMany: boolean
  readonly failsIfUnavailable: boolean
  readonly maxWaitMillis: number
  readonly retryAfterMillis: number
  readonly meter: Meter
  readonly report: (mishap: Mishap, key: Key, cause: Cause.Cause<unknown>) => Effect.Effect<void>
}

/** Returns a value for each id. Gets several only if `Definition.loadsMany`. */
export type Load<Id, A, E, R> = (ids: ReadonlyArray<Id>) => Effect.Effect<ReadonlyArray<A>, E, R>
