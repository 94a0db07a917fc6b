/**
 * `raftcache/effect4`: the embedded API for applications that use Effect 4. This project installs
 * Effect 4 as the package `effect-4`. The build replaces that name by `effect`.
 */
export * as Keys from "./Keys.js"
export { layerKeyValueStore } from "./KeyValueStore.js"
export type { StoreOptions } from "./KeyValueStore.js"
export * as Lease from "./Lease.js"
export * as Messages from "./Messages.js"
export * as RaftCache from "./RaftCache.js"
export { layerRedis } from "./Redis.js"
export * as StateMachine from "./StateMachine.js"
