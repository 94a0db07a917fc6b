/**
 * `raftcache/testing`: tests applications on simulated clusters. It needs nothing but `effect`, and
 * works with vitest and other test runners.
 */
export * as ClusterTest from "./ClusterTest.ts"
