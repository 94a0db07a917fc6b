/** The clients of a node whose near caches hold keys. It observes the store while there are any. */
import type { Shares } from "../../base/MemoryShares.ts"
import type { Key } from "../../contract/Key.ts"
import type { Observer } from "../../kv/store/Events.ts"
import { limitsOf, TrackingTable } from "./TrackingTable.ts"

/** connect/server/Invalidations.ts implements it. */
interface Client {
  add(key: Key): void
  invalidateAll(): void
  send(): void
}

export class Trackers implements Observer {
  readonly table: TrackingTable<Client>
  readonly clients = new Set<Client>()
  /** The clients that have something to send when the entry ends. */
  readonly due = new Set<Client>()

  constructor(shares: Shares) {
    this.table = new TrackingTable(limitsOf(shares))
  }

  readonly touched = (key: Key): void => {
    for (const client of this.table.take(key)) client.add(key)
  }

  readonly cleared = (): void => {
    this.table.clear()
    for (const client of this.clients) client.invalidateAll()
  }

  readonly applied = (): void => {
    for (const client of this.due) client.send()
  }
}
