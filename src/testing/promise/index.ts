/**
 * `raftcache/promise/testing`: tests ordinary asynchronous code on a simulated cluster. Only
 * `entry` has a dependency, and it works in any test runner.
 */
export type * from "./Api.js"
export { entry } from "./entry/Entry.js"
export { checkMachine, failing, simulate } from "./Helpers.js"
export { ProcessEnded } from "./ProcessEnded.js"
