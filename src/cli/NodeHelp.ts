/** What `raftcache help node` prints. */
import { Record } from "effect"
import type { Section } from "../live/options/Flag.ts"
import * as CommandFlags from "./CommandFlags.ts"
import * as FlagsHelp from "./FlagsHelp.ts"

const titles: Readonly<Record<Section, string>> = {
  cluster: "The cluster",
  join: "To join a running cluster",
  clients: "Redis clients",
  memory: "Memory (the same on all nodes)",
  tuning: "Timing, reads, upgrades, logging"
}

/** The flags of a node, by the titles under which the help and the docs list them. */
export const sections = Record.mapEntries(titles, (title, name) => [
  title,
  Record.filter(CommandFlags.node, ({ section }) => section === name)
])

const lists = Record.collect(sections, (title, flags) => `${title}\n${FlagsHelp.of(flags)}`)

export const text = `Run one node of a cluster

  raftcache --id ID --peers LIST [options]
      Begin a new cluster, together with the other nodes in LIST.
  raftcache --id ID --join HOST:REDIS-PORT --listen HOST:PEER-PORT [options]
      Add a new node to a running cluster.
  raftcache --id ID --listen HOST:PEER-PORT [options]
      Start a node that has data. This never begins a cluster.

Each node has two ports: the peer port for the other nodes, and the Redis port
for clients. Use three or five nodes: the cluster works while a majority runs.

Example, for the first of three machines:

  raftcache --id n1 --redis 0.0.0.0:6379 --requirepass-file password \\
    --cluster-secret-file secret \\
    --peers n1=10.0.0.1:7101,n2=10.0.0.2:7101,n3=10.0.0.3:7101

${lists.join("\n\n")}

Environment variables can replace all options: RAFTCACHE_MAX_MEMORY is
--max-memory. Passwords can be set there, too: RAFTCACHE_REQUIREPASS is the
password that clients of this node must give, and RAFTCACHE_PASSWORD is the
password of the user that --user names.

Without --cluster-secret-file, traffic between nodes is neither encrypted nor
authenticated: let only the other nodes reach the peer port.

SIGTERM shuts a node down gracefully, after a leadership transfer. Exit codes:
  0 stopped by a signal     1 an error, which is printed     2 wrong usage
  3 the cluster has removed this node: do not start it again
`
