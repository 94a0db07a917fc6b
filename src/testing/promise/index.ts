/**
 * `raftcache/promise/testing`: tests ordinary asynchronous code on a simulated cluster. It has no
 * dependencies, and works in any test runner.
 */
export type * from "./Api.js"
export { entry } from "./entry/Entry.js"
export { checkMachine, failing } from "./Helpers.js"
export { ProcessEnded } from "./ProcessEnded.js"
export { simulate } from "./Simulate.js"
