/**
 * Knows when each key of the cache was last changed. It learns this from the stores as they apply
 * commands, and so does not depend on what a node predicts of a command (kv/Footprint.ts).
 */
import type { Key } from "../../../contract/Key.ts"
import * as Expiry from "../../../kv/store/Expiry.ts"
import type { Replica } from "../../cluster/ReplicaWatch.ts"

export interface Changed {
  readonly key: Key
  readonly database: number
  /** The index of the command before the last one that has changed the key. */
  readonly after: number
}

export class KeyChanges {
  /** By database and key. */
  readonly #changed = new Map<string, Changed>()

  /** Call this once for each replica. */
  watch(replica: Replica): void {
    replica.machine.cacheStore?.observers.add({
      touched: (key, database) => {
        const id = `${database} ${key}`
        const after = Math.max(replica.appliedIndex, this.#changed.get(id)?.after ?? 0)
        this.#changed.set(id, { key, database, after })
      },
      // A store is also cleared to load a snapshot, which may change nothing.
      cleared: () => {},
      applied: () => {}
    })
  }

  /** The keys that another replica has changed by a command that this one has not applied. */
  outdated({ appliedIndex }: Replica): ReadonlyArray<Changed> {
    return [...this.#changed.values()].filter(({ after }) => after >= appliedIndex)
  }
}

/** Whether a read at `nowMillis` sees by itself that the key, or a field of it, has expired. */
export const hasExpired = (
  { machine }: Replica,
  { database, key }: Changed,
  nowMillis: number
): boolean => {
  const store = machine.cacheStore!
  const record = store.database(database).keys.get(key)
  const millis = Math.max(nowMillis, store.timeMillis)
  return record !== undefined &&
    (Expiry.isDue(record, millis) || Expiry.hasExpiredFields(record, millis))
}
