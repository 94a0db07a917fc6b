/**
 * Does not compile if `raftcache/promise` lacks an operation of the embedded API for Effect, or has
 * it under another name.
 */
import type * as Effects from "../../src/index.ts"
import type * as Promises from "../../src/promise/index.ts"

/** `true` if there are no such names; otherwise the missing names. */
type Without<Names, Known> = [Exclude<Names, Known>] extends [never] ? true : Exclude<Names, Known>

/** What only programs of Effect need. `open`, `connect` and `openMemory` replace the layers. */
type OfEffect =
  | "Cache"
  | "Endpoints"
  | "Node"
  | "RaftCache"
  | "launch"
  | "layer"
  | "layerClient"
  | "layerClientConfig"
  | "layerConfig"
  | "layerMemory"
  | "validate"
  | "withRequestOptions"

/** The classes of errors, which are the codes of one class. */
type Errors = Promises.Code

export const functions: Without<
  keyof typeof Effects.RaftCache,
  keyof Promises.RaftCache | OfEffect | Errors
> = true

export const service: Without<
  keyof Effects.RaftCache.Service,
  keyof Promises.RaftCache | "~raftcache/node"
> = true

export const collections: Without<
  keyof Effects.RaftCache.Collection<string>,
  keyof Promises.Collection<string>
> = true

export const transactions: Without<
  keyof Effects.RaftCache.Transaction,
  keyof Promises.Transaction
> = true

export const keys: Without<
  keyof typeof Effects.Keys,
  keyof Promises.Keys
> = true

/** `guardOf`, `holdWith` and `acquireIfAbandoned` are internal, and the others are constants. */
export const leases: Without<
  keyof typeof Effects.Lease,
  keyof Promises.Lease | Uppercase<string> | "guardOf" | "holdWith" | "acquireIfAbandoned"
> = true

export const messages: Without<keyof typeof Effects.Messages, keyof Promises.Messages> = true

/** The modules of the package, so that a new one is not forgotten. */
export const modules: Without<
  keyof typeof Effects,
  "Keys" | "Lease" | "Messages" | "RaftCache" | "RedisServer" | "StateMachine" | `layer${string}`
> = true

export const options: Without<keyof Effects.RaftCache.Options, keyof Promises.Options> = true
