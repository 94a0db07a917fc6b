/**
 * Finds the clients that have been idle for too long. Only the leader does this, and proposes to
 * end their rows (`Chore` in service/StateMachine.ts). It looks at all rows at intervals, so a
 * write costs it nothing. A client's idle time begins at the first look after its last entry, and
 * anew for a new leader: a row may end late, but never early.
 */
import type { Idle } from "../../contract/ClientCommand.ts"
import * as Command from "../../contract/Command.ts"
import type { Store } from "../store/Store.ts"

/** The time between two looks at the table. */
export const INTERVAL_MILLIS = 1_000

interface Seen {
  readonly lastIndex: number
  /** When this leader first found the row with this `lastIndex`. */
  readonly atMillis: number
}

export class ClientTimeouts {
  readonly #store: Pick<Store, "clients" | "leases">
  /** By the id of the client. */
  #seen = new Map<number, Seen>()
  #nextLookMillis = 0

  constructor(store: Pick<Store, "clients" | "leases">) {
    this.#store = store
  }

  elected(): void {
    this.#seen.clear()
    this.#nextLookMillis = 0
  }

  get dueMillis(): number {
    return this.#store.clients.size === 0 ? Infinity : this.#nextLookMillis
  }

  /** The command that ends the rows of all idle clients; undefined if there are none. */
  propose(nowMillis: number): Uint8Array | undefined {
    if (nowMillis < this.dueMillis) return undefined
    const { clients, leases } = this.#store
    const before = this.#seen
    this.#seen = new Map()
    this.#nextLookMillis = nowMillis + INTERVAL_MILLIS
    const idle: Array<Idle> = []
    for (const { id, idleMillis, lastIndex } of clients.rows) {
      const known = before.get(id)
      const seen = known?.lastIndex === lastIndex ? known : { lastIndex, atMillis: nowMillis }
      this.#seen.set(id, seen)
      const isIdle = seen.atMillis + idleMillis <= nowMillis && !leases.hasProcess(id)
      if (isIdle) idle.push({ client: id, lastIndex })
    }
    return idle.length === 0 ? undefined : Command.encode({ _tag: "EndClients", idle })
  }
}
