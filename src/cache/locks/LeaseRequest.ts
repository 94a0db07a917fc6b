/** A request for a lease, as its caller sees it. LeaseKeeper.ts carries it out. */
import type { Deferred } from "effect"
import type { Failure, WriteOutcome } from "../../access/Access.ts"
import type { Mode, TakeLease } from "../../contract/LeaseCommand.ts"
import type { UnknownOutcome } from "../../node/Node.ts"

/**
 * The lease that a caller asks for. `name` is its name in the log, as `nameOf` or `claimOf` returns
 * it (kv/leases/Leases.ts).
 */
export interface Wanted {
  readonly name: string
  readonly ttlMillis: number
  readonly permits: number
  readonly mode: Mode
}

/**
 * Why a lease was not granted. `NotFree`: others hold it or wait for it. `Ended`: the request ended
 * while it waited, because this process could not renew its leases. A request for a claim (the
 * lease to compute a key's value, kv/leases/Leases.ts) also ends when the key is written or
 * deleted. `Failed`: the state machine refused the request with an error reply.
 */
export type Refusal =
  | { readonly _tag: "NotFree" }
  | { readonly _tag: "Ended" }
  | { readonly _tag: "Failed"; readonly message: string }
  | Failure
  | UnknownOutcome

/**
 * A request for a lease and, once it is granted, the lease itself. The caller must end it with
 * `release`, unless the request is refused.
 */
export interface Request {
  /** Identifies the request in this process. */
  readonly number: number
  /** Whether the write of the request has been answered. */
  readonly isApplied: boolean
  /** Above 0 once the cluster has granted it, even if its caller still waits for a renewal. */
  readonly token?: number
  /** Whether it has ended because this process was paused, and so sent no renewal in time. */
  readonly hasExpired?: boolean
}

/** A request that a fiber can wait for. */
export interface Lease extends Request {
  /**
   * Succeeds with the fencing token when the lease is granted. Fails if the request is refused, and
   * is interrupted if the request is released first.
   */
  readonly granted: Deferred.Deferred<number, Refusal>
  /**
   * Succeeds when the lease has been granted and ends before it is released. This may be noticed
   * only by `release`, for example after the event loop was blocked.
   */
  readonly lost: Deferred.Deferred<void>
}

/** `isLate` tells whether the lease was not renewed in time. */
export type OnLost = (isLate: boolean) => void

/** Is told what `Lease.granted` and `Lease.lost` tell. */
export interface Listener {
  readonly granted: (token: number) => void
  /** May be called again. Without a refusal, the request was released before it was granted. */
  readonly refused: (refusal?: Refusal) => void
  readonly lost: OnLost
}

/** A request whose command is yet to be written. */
export interface Prepared {
  readonly request: Request
  /** Undefined if the request is already refused. */
  readonly command: TakeLease | undefined
  /** Takes the outcome of the write. Until then, a release could overtake the command. */
  readonly answered: (outcome: WriteOutcome) => void
}
