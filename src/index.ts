/**
 * The package `raftcache` for applications with Effect: the cache as a layer, and the services of
 * `effect/persistence` on top. The consensus core alone is exported as `raftcache/raft`.
 */
export { layerKeyValueStore } from "./adapters/effect/KeyValueStore.ts"
export type { StoreOptions } from "./adapters/effect/KeyValueStore.ts"
export { layerRedis } from "./adapters/effect/Redis.ts"
export * as Keys from "./cache/keys/Keys.ts"
export * as Lease from "./cache/locks/Lease.ts"
export * as Messages from "./cache/messages/Messages.ts"
export * as RaftCache from "./effect/RaftCache.ts"
export * as RedisServer from "./effect/RedisServer.ts"
export * as StateMachine from "./effect/StateMachine.ts"
