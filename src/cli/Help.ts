/**
 * What `--help` prints: an overview, or the usage of one command. Plain text of at most 80 columns.
 */
import * as CommandFlags from "./CommandFlags.ts"
import * as FlagsHelp from "./FlagsHelp.ts"
import { text as node } from "./NodeHelp.ts"

const overview = `raftcache: a replicated, strongly consistent cache for any Redis client

Run a cluster
  raftcache --id ID --peers LIST    run one node of a new cluster
  raftcache --id ID --join ADDRESS  add a node to a running cluster
  raftcache dev                     try out a whole cluster in one process

Operate a cluster
  raftcache status                  show the state of a node
  raftcache members                 list, add, remove or replace members
  raftcache transfer                transfer leadership to another node
  raftcache snapshot                make a node write a snapshot
  raftcache keys                    show the memory of the keys, by prefix
  raftcache locks                   list the locks, or release one
  raftcache hash-password           hash a password for --users

Copy data
  raftcache backup                  save the data of a running cluster
  raftcache restore                 make a new cluster from a backup
  raftcache import                  copy the keys of a Redis server or file
  raftcache export                  write an RDB file, from which Redis starts

When something is broken
  raftcache doctor                  check the health of the cluster
  raftcache reset-time              repair key expiry after clock skew
  raftcache wal                     read or check the log in a data folder
  raftcache recover                 recover from quorum loss

Simulate
  raftcache sim                     test simulated clusters under faults
  raftcache demo                    watch a simulated failover, explained

Example: three machines, 10.0.0.1 to 10.0.0.3, one command on each. The file
"password" contains the password for Redis clients. The file "secret" protects
the peer ports. Make it once with "openssl rand -hex 32", and copy it to all.

  P=n1=10.0.0.1:7101,n2=10.0.0.2:7101,n3=10.0.0.3:7101
  raftcache --id n1 --peers $P --redis 0.0.0.0:6379 \\
    --requirepass-file password --cluster-secret-file secret
  raftcache --id n2 --peers $P --redis 0.0.0.0:6379 \\
    --requirepass-file password --cluster-secret-file secret
  raftcache --id n3 --peers $P --redis 0.0.0.0:6379 \\
    --requirepass-file password --cluster-secret-file secret

Each node has two ports: one for the other nodes (--peers LIST, here 7101), and
one for Redis clients (--redis, here 6379).

  raftcache help node               all options of a node
  raftcache COMMAND --help          the options of a command
  raftcache --version               the version
`

const CONNECTION = `\n${FlagsHelp.of(CommandFlags.operate)}\n`

const status = `Show the state of a node, and of the cluster as this node knows it

  raftcache status [options]
${CONNECTION}
Example:

  raftcache status --at 10.0.0.1:6379 --password-file password

Some fields of the output:
  role              leader, follower, candidate or precandidate
  term              number of the latest election that this node knows of
  leader_id         the leader; none while there is no leader
  last_index        last entry in the log of this node
  commit_index      last entry that a majority has
  applied_index     last entry applied here: reads on this node show it
  members_index     entry that changed the members last
  members_joint     1 while a change of the members is in progress
  feature_level     feature set that all members support (--feature-level)
  pending_requests  requests of clients that wait for their replies

In redis-cli, the same command is RAFT STATUS.
`

const members = `List or change the members of a cluster, through any of its nodes

  raftcache members [list] [options]
  raftcache members add ID=HOST:PEER-PORT ... [options]
  raftcache members remove ID ... [options]
  raftcache members replace OLD-ID ID=HOST:PEER-PORT [options]
${CONNECTION}
To add a node, just start it:

  raftcache --id ID --join HOST:REDIS-PORT --listen HOST:PEER-PORT

To replace a lost node, also give --replaces OLD-ID.

You can also change the members first, with "members add" or "members replace".
Then start the new node with the command above, without --replaces.

A new node votes once it has copied the data. A removed node stops, with
exit code 3. Only one change can be in progress: if an added node does not
run, start or remove it before the next change.

Example:

  raftcache members remove n3 --at 10.0.0.1:6379
`

const transfer = `Transfer leadership to another node, for example before maintenance

  raftcache transfer [ID] [options]

Without ID, the leader chooses the node. No write is lost.
${CONNECTION}
Example:

  raftcache transfer n2 --at 10.0.0.1:6379
`

const snapshot = `Make a node write a snapshot of its data now, before it is due

  raftcache snapshot [options]
${CONNECTION}
Example:

  raftcache snapshot --at 10.0.0.1:6379
`

const keys = `Show the number and the memory of the keys by prefix, the largest first

  raftcache keys [PREFIX] [options]

A prefix ends at a colon. With PREFIX, which is no pattern, the keys that begin
with it are grouped up to the next colon. EVICTABLE is the share of the memory
that the eviction policy of the node may free.
${CONNECTION}
Example:

  raftcache keys shop: --at 10.0.0.1:6379
`

const locks = `List the leases that are held, the oldest first, or release one

  raftcache locks [list] [options]
  raftcache locks release NAME TOKEN [options]

After a release, the next waiter gets the lease, although the work of the old
holder may still run. Only writes that check the fencing token are protected.
Exit code 1: NAME is not held with TOKEN.
${CONNECTION}
Example:

  raftcache locks release shop:report 17 --at 10.0.0.1:6379
`

const resetTime = `Repair key expiry after clock skew has moved the log time into the future

  raftcache reset-time [options]

The leader does this by itself after 10 s, if a majority of the clocks agree.
Correct the clocks first. Expired keys are removed. Keys that got a TTL while
the clock was ahead will expire too late.
${CONNECTION}
Example:

  raftcache reset-time --at 10.0.0.1:6379
`

const backup = `Save the data of a running cluster in a file, through any of its nodes

  raftcache backup FILE [options]

The backup has every write that was acknowledged before the command began. An
older backup in FILE is replaced only when the new one is complete. If FILE is
-, the backup goes to the standard output.
${CONNECTION}
Example:

  raftcache backup cache.backup --at 10.0.0.1:6379
`

const restore = `Make a new cluster of one node from a backup, or check a backup

  raftcache restore FILE --data FOLDER --id ID --listen HOST:PEER-PORT
  raftcache restore FILE --check

If FILE is -, the backup comes from the standard input. Afterwards start that
node, and let the others join it.

${FlagsHelp.of(CommandFlags.restore)}

Example:

  raftcache restore cache.backup --data ./data/n1 --id n1 --listen 10.0.0.1:7101
`

const importing = `Copy the keys of a Redis server or an RDB file, with their TTLs

  raftcache import --from URL [options]
  raftcache import --from FILE.rdb [options]

The target must be empty, and have the cluster mode of the source. A file
counts as standalone. Exit code 1: something was not copied, and is named in the
output.

${FlagsHelp.of(CommandFlags.importing)}

Example:

  raftcache import --from redis://10.0.0.9:6379 --at 10.0.0.1:6379 --follow
  raftcache import --from dump.rdb --at 10.0.0.1:6379 --ignore-cluster-mode
`

const exporting = `Write the data of a running cluster to an RDB file, from which Redis starts

  raftcache export FILE.rdb [options]

The file is for Redis 7.0 or later. It has all databases and functions, with
every write that was acknowledged before the command began. An older RDB file
is replaced only when the new one is complete. Exit code 1: no file was
written, or it lacks the TTLs of fields, as the output says.
${CONNECTION}
Example:

  raftcache export dump.rdb --at 10.0.0.1:6379
`

const hashPassword = `Hash a password for the file that a node reads with --users

  raftcache hash-password < FILE

The first line of FILE is the password. Example, for a user called ann:

  echo "ann $(raftcache hash-password < ann.txt)" >> users
`

const dev = `Run a whole cluster in one process, to try it out

  raftcache dev [options]

It prints the ports for Redis clients. On a terminal, you can press keys to
kill or disconnect nodes.

${FlagsHelp.of(CommandFlags.dev)}

Example:

  raftcache dev --nodes 5 --memory
`

const doctor = `Examine all members of a cluster, through any of its nodes

  raftcache doctor [options]

The first line says why there is no leader, what else is wrong, or that all is
well. Nothing is changed. Exit code 1: something is wrong.

${FlagsHelp.of(CommandFlags.doctor)}

Example:

  raftcache doctor --at 10.0.0.1:6379 --password-file password
`

const wal = `Read or check the log in the data folder of a node

  raftcache wal inspect --data FOLDER [options]
      Print the records of the log, with terms, votes and entries.
  raftcache wal verify --data FOLDER [--json]
      Check everything that the node reads when it starts. Exit code 1: corrupt.
  raftcache wal replay --data FOLDER [--to N]
      Apply the log of a cache, and print each entry before it is applied.
  raftcache wal keys --data FOLDER [--to N]
      Apply it, and print each key with its database, revision and digest.

All commands only read, so the node may be running.

${FlagsHelp.of(CommandFlags.wal)}

Example:

  raftcache wal verify --data ./data/n1
`

const recover = `Make a new cluster from one node, after permanent quorum loss

  raftcache recover --data FOLDER --to FOLDER [options]

Writes that only the lost nodes have are lost. If the lost nodes can still be
started with their data, start them instead.

With --before, it discards a log entry that crashes every node, or undoes a
mistaken write. All nodes must be stopped.

${FlagsHelp.of(CommandFlags.recover)}

Example:

  raftcache recover --data ./data/n1 --to ./data/n1-new
  raftcache recover --data ./data/n1 --to ./data/n1-new --force
`

const sim = `Test simulated clusters under faults, one run for each seed

  raftcache sim [options]

The same seed always gives the same run. Exit code 1: a run has failed.

${FlagsHelp.of(CommandFlags.sim)}

Example:

  raftcache sim --seeds 1..200
  raftcache sim --seed 7 --trace seed-7.html
`

const demo = `Show and explain how a simulated cluster replaces a failed leader

  raftcache demo [options]

${FlagsHelp.of(CommandFlags.demo)}

Example:

  raftcache demo --seed 2 --nodes 5
`

export const texts: Readonly<Record<string, string>> = {
  node,
  dev,
  status,
  members,
  transfer,
  snapshot,
  keys,
  locks,
  backup,
  restore,
  import: importing,
  export: exporting,
  "hash-password": hashPassword,
  doctor,
  "reset-time": resetTime,
  wal,
  recover,
  sim,
  demo
}

/**
 * Returns the help text for a command line with `--help`, `-h` or `help`. A command such as `wal`
 * has its own text. An option such as `--id` selects the text on running a node. Anything else
 * selects the overview.
 */
export const of = ([first = "", second = ""]: ReadonlyArray<string>): string => {
  const topic = first === "help" ? second : first
  if (Object.hasOwn(texts, topic)) return texts[topic]!
  const isNode = /^--(?!help|version)/.test(topic)
  return isNode ? node : overview
}
