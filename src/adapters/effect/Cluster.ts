/**
 * `raftcache/cluster`: the cache as the storage of `effect/cluster`, which then needs no database.
 */
export { layerMessageStorage } from "./MessageStore.js"
export type { MessageStoreOptions } from "./MessageStore.js"
export { layerRunnerStorage } from "./RunnerStore.js"
export type { RunnerStoreOptions } from "./RunnerStore.js"
