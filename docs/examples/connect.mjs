/**
 * Connects the examples to their servers. A single address is Redis, a node or a proxy. Several
 * addresses are nodes of a cluster. Each of them answers as Redis Sentinel does, so that the client
 * finds the leader, also after a failover.
 */
import { Redis } from "ioredis"

// Only for ioredis 5, where the timeout of a closed connection would end the next connection.
const reconnect = Redis.prototype.connect
Redis.prototype.connect = function(callback) {
  this.socketTimeoutTimer = clearTimeout(this.socketTimeoutTimer)
  return reconnect.call(this, callback)
}

/**
 * A former master of Redis has refused the write, so the client repeats it at the current master.
 * Reconnecting after other errors would also repeat writes that a node may still execute.
 */
const isRefused = ({ message }) => message.startsWith("READONLY ")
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
    // A machine that loses power closes no connection.
    socketTimeout: 12_000,
    connectTimeout: 2_000,
    sentinelCommandTimeout: 2_000,
    reconnectOnError: (error) => isRefused(error) ? RECONNECT_AND_SEND_AGAIN : false,
    retryStrategy: () => 50,
    ...options
  })
  // The client reconnects by itself, and each failed request reports its own error.
  redis.on("error", () => {})
  return redis
}
