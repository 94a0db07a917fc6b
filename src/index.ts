/**
 * The package `raftcache` for applications with Effect: the cache as a layer, and the services of
 * `effect/persistence` on top. The consensus core alone is exported as `raftcache/raft`.
 */
export { layerKeyValueStore } from "./adapters/effect/KeyValueStore.js"
export type { StoreOptions } from "./adapters/effect/KeyValueStore.js"
export { layerRedis } from "./adapters/effect/Redis.js"
export * as Keys from "./cache/Keys.js"
export * as Lease from "./cache/Lease.js"
export * as Messages from "./cache/Messages.js"
export * as RaftCache from "./effect/RaftCache.js"
export * as RedisServer from "./effect/RedisServer.js"
export * as StateMachine from "./effect/StateMachine.js"
