/**
 * `raftcache/sim`: simulates whole clusters in tests. The simulated nodes run the production code.
 * They replicate the cache or another state machine, whose own invariants are checked, too.
 */
export * as Application from "./Application.ts"
export * as CacheApplication from "./cache/CacheApplication.ts"
export * as Check from "./Check.ts"
export * as DecisionLog from "./engine/DecisionLog.ts"
export * as Trace from "./engine/Trace.ts"
export * as Scenario from "./faults/Scenario.ts"
export * as Swarm from "./faults/Swarm.ts"
export * as Contradiction from "./oracles/Contradiction.ts"
export * as LinearizabilitySearch from "./oracles/LinearizabilitySearch.ts"
export * as Replay from "./report/Replay.ts"
export * as Report from "./report/Report.ts"
export * as Shrink from "./report/Shrink.ts"
export * as Story from "./report/Story.ts"
export * as TracePage from "./report/TracePage.ts"
export * as Simulation from "./Simulation.ts"
