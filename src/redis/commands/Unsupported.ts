/**
 * The commands of Redis 7.4 that this server does not support, grouped by the missing feature. The
 * error says what is missing, so that users do not look for a typing mistake. The page
 * docs/redis-commands.md has the same list.
 */
import * as Latin1 from "../../base/bytes/Latin1.ts"

export interface Family {
  /** Completes the error message: "ERR PFDEBUG is not supported: ...". */
  readonly why: string
  /** The commands, in lower case. A subcommand follows the name of its container: "script|load". */
  readonly names: ReadonlyArray<string>
}

const family = (why: string, ...names: ReadonlyArray<string>): Family => ({
  why,
  names: names.flatMap((line) => line.split(" "))
})

export const families: ReadonlyArray<Family> = [
  family("it is for the tests of Redis itself", "pfdebug pfselftest"),
  family("a script runs on all nodes, so it cannot wait for a debugger", "script|debug"),
  family("a node does not connect to other servers; use DUMP and RESTORE", "migrate"),
  family(
    "the Raft log replaces RDB and AOF files; use RAFT SNAPSHOT, or raftcache export",
    "bgrewriteaof bgsave save"
  ),
  family(
    "Raft manages replication; use RAFT TRANSFER or RAFT ADD",
    "failover psync replconf replicaof restore-asking slaveof sync"
  ),
  family(
    "Raft manages the members and their roles; use RAFT ADD, REMOVE, REPLACE or TRANSFER",
    "cluster|failover cluster|forget cluster|meet cluster|replicate cluster|reset"
  ),
  family(
    "the cluster has only one shard, with all slots; use CLUSTER NODES or CLUSTER SHARDS",
    "cluster|addslots cluster|addslotsrange cluster|bumpepoch cluster|count-failure-reports",
    "cluster|delslots cluster|delslotsrange cluster|flushslots cluster|links cluster|replicas",
    "cluster|saveconfig cluster|set-config-epoch cluster|setslot cluster|slaves"
  ),
  family(
    "users are defined in a file (--users); change it and use ACL LOAD",
    "acl|deluser acl|genpass acl|save acl|setuser"
  ),
  family("denied requests are not recorded; use ACL DRYRUN", "acl|log"),
  family("a node cannot pause the clients of other nodes", "client|pause"),
  family(
    "latencies are not sampled; use SLOWLOG",
    "latency|doctor latency|graph latency|histogram"
  ),
  family(
    "Node.js manages the memory; use INFO memory or MEMORY USAGE",
    "memory|malloc-stats memory|purge"
  ),
  family("nodes do not load modules", "module"),
  family("a node is stopped with SIGTERM", "shutdown"),
  family("use INFO server for the version", "lolwut")
]

const byName: ReadonlyMap<string, Family> = new Map(
  families.flatMap((each) => each.names.map((name) => [name, each] as const))
)

export const has = (name: string): boolean => byName.has(name)

/** Formats a name as users write it: "SCRIPT LOAD". */
const shown = (name: string): string => name.toUpperCase().replace("|", " ")

/** Returns the error to reply if the command, or the subcommand of `container`, is listed. */
export const refusalOf = (word: Uint8Array, container?: string): string | undefined => {
  const own = Latin1.decode(word, 0, word.length).toLowerCase()
  const name = container === undefined ? own : `${container}|${own}`
  const found = byName.get(name)
  if (found === undefined) return undefined
  return `ERR ${shown(name)} is not supported: ${found.why}`
}
