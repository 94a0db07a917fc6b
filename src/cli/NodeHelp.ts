/** What `raftcache help node` prints. */
export const text = `Run one node of a cluster

  raftcache --id ID --peers LIST [options]
      Begin a new cluster, together with the other nodes in LIST.
  raftcache --id ID --join HOST:REDIS-PORT --listen HOST:PEER-PORT [options]
      Add a new node to a running cluster.

Each node has two ports: the peer port for the other nodes, and the Redis port
for clients. Use three or five nodes: the cluster works while a majority runs.

Example, for the first of three machines:

  raftcache --id n1 --redis 0.0.0.0:6379 --requirepass-file password \\
    --peers n1=10.0.0.1:7101,n2=10.0.0.2:7101,n3=10.0.0.3:7101

The cluster
  --id ID               id of this node, such as n1
  --peers LIST          the initial members, this node included, each as
                        ID=HOST:PEER-PORT. Give all nodes exactly the same list
  --join HOST:REDIS-PORT
                        where any member serves Redis clients
  --listen HOST:PEER-PORT
                        with --join: where the other nodes reach this one
  --replaces ID         with --join: the lost member that this node replaces
  --bind HOST:PEER-PORT
                        where this node listens for the others, if they reach
                        it at another address, as in a container
  --data FOLDER         data of this node alone (default: ./data/ID)
  --sync MODE           when a write is synced to disk. always: before it is
                        acknowledged. everysec: within a second, which is
                        faster; if a majority of the machines lose their power
                        at once, the last second can be lost. Give all nodes
                        the same mode. Without --sync, the cluster keeps its
                        mode; a new cluster begins with always

Redis clients
  --redis HOST:REDIS-PORT
                        where this node listens for clients; 0.0.0.0:6379 also
                        serves other machines (default: 127.0.0.1:6379)
  --announce HOST:REDIS-PORT
                        where clients reach this node, if that is not the
                        address of --redis, as in a container
  --requirepass-file FILE
                        its first line is the password of the user "default".
                        Give all nodes the same passwords and users
  --users FILE          more users, one a line: the name, and the hash that
                        "raftcache hash-password" prints
  --protected-mode MODE no: serve other machines although there is no password
                        (default: yes)
  --max-clients N       maximum number of clients at a time (default: 10000)
  --reads MODE          how this node answers reads, unless the client chooses.
                        linearizable: always with the newest value. lease:
                        faster, but when the machine was paused, values can be
                        outdated for one election timeout. stale: with its own
                        copy, which may be outdated (default: linearizable)
  --cluster-mode MODE   no: refuse cluster commands, for clients that expect
                        several shards, such as StackExchange.Redis
                        (default: yes)
  --sentinel-name NAME  name of the cluster for clients of Redis Sentinel
                        (default: raftcache)
  --notify-keyspace-events LETTERS
                        keyspace notifications, as in Redis: KEA for all
                        (default: none)

Memory (the same on all nodes)
  --max-memory BYTES    limit for the keys, such as 100mb or 1gb (default: none)
  --max-memory-policy P what to do at the limit, as in Redis: noeviction refuses
                        writes; allkeys-lru, volatile-ttl and others evict keys
                        (default: noeviction)

Timing, upgrades, logging
  --election-timeout MS a follower starts an election when it hears nothing from
                        the leader for this long, or up to twice as long
                        (default: 300)
  --heartbeat MS        how often the leader contacts the others: at most a
                        third of the election timeout (default: 50)
  --feature-level N     during an upgrade: keep the cluster at level N, so that
                        you can return to the old version. "raftcache status"
                        shows the level in use
  --log-level LEVEL     debug, info, warn, error or off (default: info)

To join a cluster that has passwords
  --user NAME           the user that adds this node (default: default)
  --password-file FILE  its first line is the password of that user. Without it,
                        the password of --requirepass-file is used

Environment variables can replace all options: RAFTCACHE_MAX_MEMORY is
--max-memory. Passwords can be set there, too: RAFTCACHE_REQUIREPASS is the
password that clients of this node must give, and RAFTCACHE_PASSWORD is the
password of the user that --user names.

Traffic between nodes is neither encrypted nor authenticated, and clients cannot
use TLS: keep both ports on a private network.

Stop a node with SIGTERM: a leader hands leadership over first. Exit codes:
  0 stopped by a signal     1 an error, which is printed     2 wrong usage
  3 the cluster has removed this node: do not start it again
`
