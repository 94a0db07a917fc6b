/**
 * The memory limit and the eviction policy of a node. CONFIG sets them under the same names as in
 * Redis, such as `maxmemory`. Each node has settings of its own, but those of the leader decide for
 * the whole cluster (Eviction.ts).
 * https://redis.io/docs/latest/develop/reference/eviction
 */
/** In the order in which Redis lists them. */
export const policiesOfRedis = [
  "volatile-lru",
  "volatile-lfu",
  "volatile-random",
  "volatile-ttl",
  "allkeys-lru",
  "allkeys-lfu",
  "allkeys-random",
  "noeviction"
] as const

export const policies = [...policiesOfRedis, "volatile-lrfu", "allkeys-lrfu"] as const

export type Policy = typeof policies[number]

export interface Settings {
  /** Maximum memory usage of all keys (`Store.usedBytes`); 0 for no limit. */
  readonly limitBytes: number
  readonly policy: Policy
  /** Number of keys that are sampled to find one to evict. */
  readonly samples: number
  /**
   * How much of the V8 heap the keys may use, independently of `limitBytes`. The limit is necessary
   * because a process whose heap is full crashes (live/memory/HeapLimit.ts). Undefined if the node
   * does not know the size of its heap.
   */
  readonly heapLimitBytes?: number
}

export const defaults: Settings = { limitBytes: 0, policy: "noeviction", samples: 5 }

/**
 * Which key is evicted first: the longest unused, the least frequently used, that with the highest
 * age for each of its uses, the next to expire, or a random one.
 */
export type Order = "idle" | "frequency" | "weighted" | "due" | "random"

/** Whether the order depends on which keys are read. */
export const needsReads = (order: Order | undefined): boolean =>
  order === "idle" || order === "frequency" || order === "weighted"

export interface Rule {
  /** The order in which keys are evicted; undefined if no keys are evicted. */
  readonly order: Order | undefined
  /** Whether only keys with a TTL are evicted. */
  readonly isVolatile: boolean
}

export const rules: Readonly<Record<Policy, Rule>> = {
  "volatile-lru": { order: "idle", isVolatile: true },
  "volatile-lfu": { order: "frequency", isVolatile: true },
  "volatile-random": { order: "random", isVolatile: true },
  "volatile-ttl": { order: "due", isVolatile: true },
  "allkeys-lru": { order: "idle", isVolatile: false },
  "allkeys-lfu": { order: "frequency", isVolatile: false },
  "allkeys-random": { order: "random", isVolatile: false },
  "volatile-lrfu": { order: "weighted", isVolatile: true },
  "allkeys-lrfu": { order: "weighted", isVolatile: false },
  noeviction: { order: undefined, isVolatile: false }
}
