/**
 * The package `raftcache` for applications: the cache as an Effect layer, and the Redis server as a
 * further layer on top. The consensus core alone is exported as `raftcache/raft`.
 */
export * as Keys from "./cache/Keys.js"
export * as Lease from "./cache/Lease.js"
export * as Messages from "./cache/Messages.js"
export * as RaftCache from "./cache/RaftCache.js"
export * as StateMachine from "./machine/StateMachine.js"
export * as RedisServer from "./redis/server/Server.js"
