/**
 * Loads the modules of `effect/persistence` at their first use. Older releases of Effect lack them,
 * and a static import would fail before `raftcache` can say which release it needs.
 */
import type * as KeyValueStore from "effect/persistence/KeyValueStore"
import type * as Redis from "effect/persistence/Redis"

let redis: Promise<typeof Redis> | undefined
let keyValueStore: Promise<typeof KeyValueStore> | undefined

export const loadRedis = (): Promise<typeof Redis> => redis ??= import("effect/persistence/Redis")

export const loadKeyValueStore = (): Promise<typeof KeyValueStore> =>
  keyValueStore ??= import("effect/persistence/KeyValueStore")
