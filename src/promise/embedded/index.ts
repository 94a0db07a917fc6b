/** The part of `raftcache/promise` that runs a node. ../NodeCode.ts loads it when it is needed. */
export { openMachine, openMemoryMachine } from "./Machines.ts"
export { open, openMemory } from "./Open.ts"
