/**
 * Does not compile if `raftcache/effect4` lacks a function of the embedded API for Effect 3.
 */
import type * as Effects4 from "../../src/effect4/index.js"
import type * as Effects from "../../src/index.js"

/** `true` if there are no such names; otherwise the missing names. */
type Without<Names, Known> = [Exclude<Names, Known>] extends [never] ? true : Exclude<Names, Known>

export const functions: Without<
  keyof typeof Effects.RaftCache,
  keyof typeof Effects4.RaftCache
> = true

export const keys: Without<keyof typeof Effects.Keys, keyof typeof Effects4.Keys> = true
/** `guardOf`, `holdWith` and `acquireIfAbandoned` are internal, and the others are constants. */
export const leases: Without<
  keyof typeof Effects.Lease,
  keyof typeof Effects4.Lease | Uppercase<string> | "guardOf" | "holdWith" | "acquireIfAbandoned"
> = true

export const messages: Without<
  keyof typeof Effects.Messages,
  keyof typeof Effects4.Messages
> = true

export const modules: Without<
  keyof typeof Effects,
  keyof typeof Effects4 | "RedisServer" | "StateMachine"
> = true

type Reasoned = "NetworkError" | "RedisClientError" | "StorageError" | "Unavailable"

type Reasons = InstanceType<typeof Effects.RaftCache[Reasoned]>["reason"]

/** The errors have the same reasons in both APIs. */
export const reasons = (
  of3: Reasons,
  of4: InstanceType<typeof Effects4.RaftCache[Reasoned]>["reason"]
): [typeof of3, typeof of4] => [of4, of3]
