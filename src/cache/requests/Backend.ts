/** What the requests of the typed API are built on: the node of this process, or a client. */
import type { Effect } from "effect"
import type { Access, Fetch, Fetched, Found } from "../../access/Access.ts"
import type { Steps } from "../../base/Steps.ts"
import type { NearCache } from "../../connect/client/NearCache.ts"
import type * as Command from "../../contract/Command.ts"
import type * as Key from "../../contract/Key.ts"
import type { Store } from "../../kv/store/Store.ts"
import type { Node, ReadMode } from "../../node/Node.ts"
import type { Unavailable } from "../CacheError.ts"
import type { Names } from "../namespace/Names.ts"
import type { Senders } from "./Senders.ts"

/** The operations that need a node in this process. NodeRequests.ts implements them. */
export interface Local {
  readonly node: Node["Service"]
  /** Only these parts, so that no name can avoid namespace/Confinement.ts. */
  readonly store: Pick<Store, "lookups" | "timeMillis"> & {
    readonly leases: Pick<Store["leases"], "holders" | "isHeld">
  }
  /** The date by which the node judges TTLs. The clock of a caller may be another one. */
  readonly dateMillis: () => number
  /** Whether it is the cache of a test, which may move the date to let time pass. */
  readonly isInMemory?: boolean
  /** A direct read. Undefined if the node does not allow it now. */
  readonly fetchNow: (query: Fetch, mode: ReadMode) => Fetched | undefined
  /** Runs `look` as a read, in the caller's context. `use` reads a key of the replica. */
  readonly look: <A>(
    ask: Senders["ask"],
    look: (use: (key: Key.Key) => Found | undefined) => A,
    reads?: ReadMode,
    isCurrent?: boolean
  ) => Effect.Effect<A, Unavailable>
  /** Runs long work between the turns of the node. */
  readonly finish: (steps: Steps, done: () => void) => void
  readonly replyTo: (words: Command.Words, logged: Uint8Array) => Uint8Array
}

export interface Backend {
  readonly access: Access
  /** The node of this process and its replica. Undefined for a client. */
  readonly local: Local | undefined
  /** Answers the lookups that name no mode, if a client has a near cache. */
  readonly near?: Pick<NearCache, "now" | "read"> | undefined
  /** Translates replies and errors, if the backend is confined to a namespace. */
  readonly names?: Names
  /** Lets the process of a client end while that has no work (ProcessHold.ts). */
  readonly unref?: () => void
  /** cache/cached/loader/Outages.ts uses `hasLeader` and `awaitsStart`. */
  readonly hasLeader: () => boolean
  readonly awaitsStart: boolean
}

/**
 * The time by which to judge what was fetched. A client goes by the clock of its node, because
 * nothing says that its own agrees with the cluster's.
 */
export const nowOf = ({ local }: Backend, { timeMillis }: Fetched): number =>
  local === undefined ? timeMillis : Math.max(timeMillis, local.dateMillis())
