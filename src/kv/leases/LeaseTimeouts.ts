/**
 * Finds the application leases (Leases.ts) that were not renewed in time. Only the leader does
 * this, and proposes to end them (`Chore` in service/StateMachine.ts). For the leader, the TTL of a
 * lease begins when the leader applies the renewal. For the holder, it begins earlier, when the
 * holder sends the renewal (cache/locks/LeaseKeeper.ts). For a new leader, all TTLs begin anew,
 * so that holders can renew their leases after an election.
 *
 * The time is that of a monotonic clock: a wall clock that is set forward must not end a lease.
 */
import * as Command from "../../contract/Command.ts"
import type { Overdue } from "../../contract/LeaseCommand.ts"
import type { Leases } from "./Leases.ts"

interface Seen {
  readonly renewal: number
  /** When this leader found that the process had renewed its leases. */
  readonly atMillis: number
}

export class LeaseTimeouts {
  readonly #store: { readonly leases: Leases }
  /** For each process, by its id: the last renewal that this leader knows. */
  #seen = new Map<number, Seen>()
  /** When the first lease ends if its holder does not renew it. */
  #dueMillis = Infinity
  /** The leases from which `#seen` was computed, and their version at that time. */
  #leases: Leases | undefined
  #version = 0

  constructor(store: { readonly leases: Leases }) {
    this.#store = store
  }

  /** Restarts the TTLs of all leases, because this node has become the leader. */
  elected(): void {
    this.#seen.clear()
    this.#leases = undefined
  }

  dueMillis(nowMillis: number): number {
    const { leases } = this.#store
    if (leases === this.#leases && leases.version === this.#version) return this.#dueMillis
    this.#leases = leases
    this.#version = leases.version
    this.#dueMillis = Infinity
    const before = this.#seen
    this.#seen = new Map()
    for (const { id, renewal, ttls } of leases.processes) {
      const known = before.get(id)
      const seen = known?.renewal === renewal ? known : { renewal, atMillis: nowMillis }
      this.#seen.set(id, seen)
      for (const ttlMillis of ttls.keys()) {
        this.#dueMillis = Math.min(this.#dueMillis, seen.atMillis + ttlMillis)
      }
    }
    return this.#dueMillis
  }

  /** The command that ends all overdue leases; undefined if there are none. */
  propose(nowMillis: number): Uint8Array | undefined {
    if (this.dueMillis(nowMillis) > nowMillis) return undefined
    const overdue: Array<Overdue> = []
    for (const { id, ttls } of this.#store.leases.processes) {
      const { atMillis, renewal } = this.#seen.get(id)!
      const ttlMillis = Math.max(...[...ttls.keys()].filter((ttl) => atMillis + ttl <= nowMillis))
      if (ttlMillis >= 0) overdue.push({ process: id, renewal, ttlMillis })
    }
    return Command.encode({ _tag: "EndLeases", overdue })
  }
}
