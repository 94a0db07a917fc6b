/**
 * `raftcache/effect4/testing`: tests applications with Effect 4 on simulated clusters. It works in
 * any test runner.
 */
export * as ClusterTest from "./ClusterTest.js"
