/**
 * Lets every store save a session that several of them write. One that is nearer to the cluster, or
 * saves without a pause, would win every conflict. So a store that keeps losing takes a lease, and
 * one that keeps winning looks for that. No promise depends on the lease.
 */
import type { Held, Lease } from "../../promise/PromiseCache.ts"

/** Number of conflicts after which a write takes the lease. */
const LOSSES = 3

/** Number of conflicts after which a write fails. */
const LOSSES_LIMIT = 500

/**
 * Number of writes of one session after which a store asks whether another store holds the
 * session's lease.
 */
const WINS = 16

/** Maximum number of sessions whose writes are counted. At the limit, all counts are cleared. */
const COUNTED_SESSIONS = 1_000

/** The TTL of the lease, and the longest wait for it. */
const LEASE_MILLIS = 2_000

const CONFLICTS = "the session was not saved, because other processes changed it during every " +
  "attempt. Keep what changes that often outside the session"

export class Contention {
  readonly #lease: Lease
  /** By key: the writes since the last look for a holder, or that it has found one. */
  readonly #wins = new Map<string, number | "Contested">()

  constructor(lease: Lease) {
    this.#lease = lease
  }

  /** Repeats `attempt` until it has a result. Only the first may do without a read. */
  async win<A>(key: string, attempt: (mayGuess: boolean) => Promise<A | undefined>): Promise<A> {
    const isContested = this.#wins.get(key) === "Contested" && this.#wins.delete(key)
    let held: Held | undefined
    try {
      for (let losses = isContested ? LOSSES : 0; losses < LOSSES_LIMIT; losses++) {
        if (losses >= LOSSES) held ??= await this.#acquire(key)
        const result = await attempt(losses === 0)
        if (result === undefined) continue
        if (held === undefined) this.#count(key)
        return result
      }
      throw Object.assign(new Error(CONFLICTS), { code: "Unavailable", reason: "Overloaded" })
    } finally {
      held?.release().catch(() => {})
    }
  }

  /** If the cluster fails, the next attempt tells of that. */
  #acquire(key: string): Promise<Held | undefined> {
    const signal = AbortSignal.timeout(LEASE_MILLIS)
    return this.#lease.acquire(key, { ttl: LEASE_MILLIS, signal }).catch(() => undefined)
  }

  #count(key: string): void {
    const wins = this.#wins.get(key) ?? 0
    if (wins === "Contested") return
    if (this.#wins.size >= COUNTED_SESSIONS) this.#wins.clear()
    this.#wins.set(key, (wins + 1) % WINS)
    if (wins + 1 < WINS) return
    const look = this.#lease.holders(key)
    look.then(({ length }) => length > 0 && this.#wins.set(key, "Contested"), () => {})
  }
}
