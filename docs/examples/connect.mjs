/**
 * Connects the examples to their servers. A single address is Redis, a node or a proxy. Several
 * addresses are nodes of a cluster. Each of them answers as Redis Sentinel does, so that the client
 * finds the leader, also after a failover.
 */
import { Redis } from "ioredis"

/** These requests were not executed: the client connects to the current leader and repeats them. */
const isRefused = ({ message }) => /^(CLUSTERDOWN|TRYAGAIN|READONLY) /.test(message)
const RECONNECT_AND_SEND_AGAIN = 2

/** The servers of "redis://127.0.0.1:6379,redis://127.0.0.1:6380". */
export const serversOf = (addresses = "redis://127.0.0.1:6379") =>
  addresses.split(",").map((address) => {
    const { hostname, password, port } = new URL(address)
    const login = password === "" ? {} : { password: decodeURIComponent(password) }
    return { host: hostname, port: Number(port || 6379), ...login }
  })

/** `options` are those of ioredis. */
export const connect = (addresses, options = {}) => {
  const servers = serversOf(addresses)
  const where = servers.length === 1
    ? servers[0]
    : { sentinels: servers, name: "raftcache", sentinelRetryStrategy: () => 50 }
  const redis = new Redis({
    ...where,
    reconnectOnError: (error) => isRefused(error) ? RECONNECT_AND_SEND_AGAIN : false,
    retryStrategy: () => 50,
    ...options
  })
  // The client reconnects by itself, and each failed request reports its own error.
  redis.on("error", () => {})
  return redis
}
