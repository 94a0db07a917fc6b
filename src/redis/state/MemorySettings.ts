/**
 * The memory settings of a node, such as `maxmemory`, as `CONFIG` reads and changes them. The
 * settings of the leader apply to the whole cluster.
 */
import * as MemoryPolicy from "../../kv/store/MemoryPolicy.ts"
import type { Store } from "../../kv/store/Store.ts"
import type { Setting } from "./Settings.ts"
import * as Settings from "./Settings.ts"

const SAMPLES_MAX = 2 ** 31 - 1

export const make = (store: Store): ReadonlyArray<Setting> => {
  const set = (change: Partial<MemoryPolicy.Settings>): void => {
    store.memory = { ...store.memory, ...change }
  }
  return [
    Settings.memory(
      "maxmemory",
      () => store.memory.limitBytes,
      (limitBytes) => set({ limitBytes })
    ),
    Settings.choice(
      "maxmemory-policy",
      MemoryPolicy.policies,
      () => store.memory.policy,
      (policy) => set({ policy }),
      MemoryPolicy.policiesOfRedis
    ),
    Settings.integer(
      "maxmemory-samples",
      { min: 1, max: SAMPLES_MAX },
      () => store.memory.samples,
      (samples) => set({ samples })
    )
  ]
}
