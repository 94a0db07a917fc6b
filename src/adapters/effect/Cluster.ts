/**
 * `raftcache/cluster`: the cache as the storage of `effect/cluster`, which then needs no database.
 */
export { layerMessageStorage } from "./MessageStore.ts"
export type { MessageStoreOptions } from "./MessageStore.ts"
export { layerRunnerStorage } from "./RunnerStore.ts"
export type { RunnerStoreOptions } from "./RunnerStore.ts"
