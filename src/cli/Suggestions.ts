/** What a user may have meant by a flag or a command that does not exist. */
import * as Spelling from "../api/Spelling.ts"
import * as Signatures from "../contract/Signatures.ts"

/** Names of Redis, redis-cli, etcd and etcdctl. The first of ours that the command has is meant. */
const FOREIGN = new Map<string, ReadonlyArray<string>>(Object.entries({
  "a": ["password"],
  "pass": ["password"],
  "masterauth": ["password"],
  "p": ["at", "redis", "port"],
  "port": ["at", "redis"],
  "host": ["at", "redis"],
  "u": ["at"],
  "url": ["at"],
  "endpoints": ["at"],
  "dir": ["data"],
  "name": ["id"],
  "aclfile": ["users"],
  "appendfsync": ["sync"],
  "replicaof": ["join"],
  "initial-cluster": ["peers"],
  "listen-client-urls": ["redis"],
  "listen-peer-urls": ["bind"],
  "cacert": ["tls-ca"],
  "health": ["doctor"],
  "endpoint": ["doctor", "at"],
  "dump": ["backup"],
  "info": ["status"],
  "move-leader": ["transfer"],
  "failover": ["transfer"]
}))

export const meantBy = (name: string, known: ReadonlyArray<string>): string | undefined =>
  FOREIGN.get(name)?.find((each) => known.includes(each)) ?? Spelling.nearest(name, known)

const OF_SERVERS = ["acl", "client", "cluster", "config", "monitor", "ping", "subscribe"]

export const isRedisCommand = (typed: string): boolean =>
  !FOREIGN.has(typed) &&
  [...Signatures.all.map(({ name }) => name), ...OF_SERVERS].includes(typed.toLowerCase())

/** What follows the name within one argument may be a password, as in "--requirepass secret". */
export const nameIn = (argument: string): string => argument.split(/[\s=:]/)[0]!
