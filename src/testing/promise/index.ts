/**
 * `raftcache/promise/testing`: tests ordinary asynchronous code on a simulated cluster. Only
 * `entry` has a dependency, and it works in any test runner.
 */
export type * from "./Api.ts"
export { entry } from "./entry/Entry.ts"
export { checkMachine, failing, simulate } from "./Helpers.ts"
export { ProcessEnded } from "./ProcessEnded.ts"
