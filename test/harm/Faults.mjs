/**
 * The faults. Each has the `role` of the program's node, and `strike`, which gets the simulated
 * cluster and that node, and resolves when the fault is over.
 */

/**
 * Lengths in seconds, on both sides of these timeouts: the election (0.3 to 0.6), a leader's stalled
 * disk and the slow writes of `cached` (1), a request and a node that cannot serve (5), a stall that
 * all disks share and a lock (10), the sockets of the recipes (12 and 15), and a job's lock (30).
 */
const SECONDS = [0.2, 0.8, 2, 4, 7, 13, 35]

/** On both sides of a heartbeat (50), of an election timeout, and of 1 s for two writes. */
const SYNC_MILLIS = [20, 200, 900, 2_000]

/** Round trips. Above 100, `TTL` needs an entry. */
const TRIP_MILLIS = [40, 120, 400]

/** The length of a fault that would not end by itself. */
const LASTING_MILLIS = 15_000

/** After a pause, a disk works off its queue, and its syncs are slow for a while. */
const RECOVERY = { millis: 1_000, syncMillis: 20 }

const RESTART_MILLIS = 2_000

const delay = (cluster, nodes, delays) =>
  Promise.all(nodes.map((node) => cluster["~raftcache/internals"].delay(node, delays)))

const each = (nodes, act) => Promise.all(nodes.map((node) => act(node)))

const lasting = (delays) => async (cluster, nodes) => {
  await delay(cluster, nodes, delays)
  await cluster.sleep(LASTING_MILLIS)
  await delay(cluster, nodes, {})
}

const OF_LENGTH = {
  "disk pauses": async (cluster, nodes, millis) => {
    await delay(cluster, nodes, { pauseMillis: millis, syncMillis: RECOVERY.syncMillis })
    await cluster.sleep(millis + RECOVERY.millis)
    await delay(cluster, nodes, {})
  },
  "frozen": async (cluster, nodes, millis) => {
    await each(nodes, (node) => cluster.pause(node, millis))
    await cluster.sleep(millis)
  },
  // One node is cut off from its clients, too. If all are, the clients still reach the first one.
  "partition": async (cluster, nodes, millis) => {
    await each(nodes.length > 1 ? nodes.slice(1) : nodes, cluster.partition)
    await cluster.sleep(millis)
    await cluster.heal()
  },
  // The partition keeps the machine from closing or refusing connections.
  "power loss": async (cluster, nodes, millis) => {
    await each(nodes, cluster.partition)
    await each(nodes, cluster.crash)
    await cluster.sleep(millis)
    await cluster.heal()
    await each(nodes, cluster.restart)
  }
}

const rollingRestart = async (cluster) => {
  for (const node of cluster.nodes) {
    await cluster.restart(node)
    await cluster.sleep(RESTART_MILLIS)
  }
}

const fault = (name, role, strike) => [name, {
  role,
  strike: (cluster, own) => {
    const others = role === "all" ? cluster.nodes.filter((node) => node !== own) : []
    return strike(cluster, [own, ...others])
  }
}]

export const FAULTS = Object.fromEntries([
  fault("no fault", "follower", lasting({})),
  ...["follower", "leader", "all"].flatMap((role) => [
    ...Object.entries(OF_LENGTH).flatMap(([kind, strike]) =>
      SECONDS.map((seconds) =>
        fault(`${role}: ${kind} ${seconds} s`, role, (...at) => strike(...at, 1_000 * seconds))
      )
    ),
    ...SYNC_MILLIS.map((syncMillis) =>
      fault(`${role}: fsyncs of ${syncMillis} ms`, role, lasting({ syncMillis }))
    )
  ]),
  ...["follower", "leader"].map((role) => fault(`${role}: rolling restart`, role, rollingRestart)),
  ...TRIP_MILLIS.map((millis) =>
    fault(`follower: round trip of ${millis} ms`, "follower", lasting({ linkMillis: millis / 2 }))
  )
])

/** The default run has each kind of fault, and each role. */
export const USUAL = [
  "no fault",
  "follower: disk pauses 2 s",
  "follower: disk pauses 7 s",
  "leader: disk pauses 7 s",
  "all: disk pauses 7 s",
  "follower: fsyncs of 200 ms",
  "all: fsyncs of 900 ms",
  "leader: frozen 2 s",
  "follower: partition 7 s",
  "leader: power loss 7 s",
  "leader: rolling restart",
  "follower: round trip of 120 ms"
]
