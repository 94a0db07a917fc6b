/**
 * What the stores for Keyv and for sessions need of a cache with promises, beyond its API. Not for
 * applications.
 */

export const bypass: unique symbol = Symbol.for("raftcache/bypass")
export const stayRegistered: unique symbol = Symbol.for("raftcache/stayRegistered")

/** How `cached` does without the cluster. */
export interface Bypass {
  /** Resolves with undefined if the cluster is unavailable, at once in an outage, and warns. */
  readonly read: <A>(key: string, request: () => Promise<A>) => Promise<A | undefined>
  /** Lets a request that waits show an outage. */
  readonly watch: <A>(request: Promise<A>) => Promise<A>
  /** A rejection, if there is an outage that is too long for an election. */
  readonly refusal: () => Promise<never> | undefined
  /** The keys that are being deleted in the background, until the cluster has that. */
  readonly unsent: {
    readonly add: (keys: ReadonlyArray<string>) => void
    readonly delete: (key: string) => void
    readonly has: (key: string) => boolean
  }
}

export interface Provider {
  readonly [bypass]?: (prefix: string) => Bypass
  /** Without it, a client's first write after a pause takes three round trips. */
  readonly [stayRegistered]?: () => void
}
