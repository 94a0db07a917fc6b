/**
 * Draws the faults of a run: single faults, and patterns in which real networks and machines fail.
 */
import type { Rng } from "../engine/Rng.ts"
import type { Fault, FaultKind } from "./Scenario.ts"
import type { Family } from "./SwarmFamily.ts"
import { between, range, single, target } from "./SwarmFamily.ts"
import { resets } from "./SwarmSequences.ts"

/** Splits the cluster into two sides that cannot reach each other. */
const partition: Family = single(({ rng, nodes }) => {
  const order = rng.shuffle(range(nodes))
  const size = rng.between(1, Math.max(1, nodes - 1))
  const [side, other] = [order.slice(0, size), order.slice(size)]
  return { _tag: "Cut", links: [...between(side, other), ...between(other, side)] }
})

/** Cuts some links in one direction only. */
const oneWay: Family = single(({ rng, nodes }) => {
  const links = rng.shuffle(between(range(nodes), range(nodes)).filter(([a, b]) => a !== b))
  return { _tag: "Cut", links: links.slice(0, rng.between(1, Math.max(1, links.length >> 1))) }
})

/**
 * Splits the cluster into two halves that cannot reach each other, and one node that can reach
 * both.
 */
const bridge: Family = single(({ rng, nodes }) => {
  const [, ...order] = rng.shuffle(range(nodes))
  const half = order.length >> 1
  const [side, other] = [order.slice(0, half), order.slice(half)]
  return { _tag: "Cut", links: [...between(side, other), ...between(other, side)] }
})

/** Each node can only reach its neighbours. */
const ring: Family = single(({ rng, nodes }) => {
  const order = rng.shuffle(range(nodes))
  const isNear = (a: number, b: number): boolean => {
    const apart = Math.abs(order.indexOf(a) - order.indexOf(b))
    return apart <= 1 || apart === nodes - 1
  }
  return { _tag: "Cut", links: between(order, order).filter(([a, b]) => !isNear(a, b)) }
})

const isolate: Family = single((context) => ({
  _tag: "Isolate",
  node: target(context),
  direction: context.rng.oneOf(["both", "both", "in", "out"])
}))

/** Isolates and reconnects a node several times. */
const flapping: Family = ({ atMicros, rng, forMicros, nodes }) => {
  const node = rng.below(nodes)
  const times = rng.between(3, 8)
  const step = Math.max(2, Math.floor(forMicros / times))
  return Array.from({ length: times }, (_, at) => ({
    atMicros: atMicros + at * step,
    forMicros: step >> 1,
    trouble: { _tag: "Isolate", node, direction: rng.oneOf(["both", "in", "out"]) }
  }))
}

const clog: Family = single(({ rng, nodes }) => {
  const links = rng.shuffle(between(range(nodes), range(nodes)).filter(([a, b]) => a !== b))
  return { _tag: "Clog", links: links.slice(0, rng.between(1, Math.max(1, links.length >> 1))) }
})

/**
 * Holds up all messages of some nodes (`Clog`), one node after another, and releases them in
 * another order, as FoundationDB does in its simulation.
 */
const swizzle: Family = ({ atMicros, rng, forMicros, nodes }) =>
  range(nodes).filter(() => rng.chance(500)).map((node) => {
    const others = range(nodes).filter((other) => other !== node)
    const begins = rng.below(Math.max(1, forMicros >> 1))
    const ends = (forMicros >> 1) + rng.below(Math.max(1, forMicros >> 1))
    return {
      atMicros: atMicros + begins,
      forMicros: Math.max(1, ends - begins),
      trouble: {
        _tag: "Clog",
        links: [...between([node], others), ...between(others, [node])]
      }
    }
  })

/** Restarts the nodes one after another, as an upgrade does. */
const rollingRestart: Family = ({ atMicros, rng, forMicros, nodes }) => {
  const step = Math.max(2, Math.floor(forMicros / nodes))
  const isGraceful = rng.chance(500)
  return range(nodes).map((node) => ({
    atMicros: atMicros + node * step,
    forMicros: step >> 1,
    trouble: isGraceful ? { _tag: "Stop", node } : { _tag: "Kill", node, while: "any" }
  }))
}

/** All nodes lose power at the same time. */
const blackout: Family = ({ atMicros, rng, forMicros, nodes }) =>
  range(nodes).map((node) => ({
    atMicros,
    forMicros: forMicros + rng.below(500_000),
    trouble: { _tag: "Crash", node, while: "any" }
  }))

const damage = (tag: "Rot" | "Misdirect" | "Wipe"): Family => ({ atMicros, rng, ...context }) => {
  const { expendable, forMicros } = context
  const [node] = expendable.splice(rng.below(Math.max(1, expendable.length)), 1)
  return node === undefined ? [] : [{ atMicros, forMicros, trouble: { _tag: tag, node } }]
}

/** One leader after another loses power, mostly while it writes (figure 8 of the Raft paper). */
const leaderCrashes: Family = ({ atMicros, rng, forMicros, timeoutMicros }) => {
  const step = timeoutMicros + rng.below(2 * timeoutMicros)
  return Array.from({ length: rng.between(3, 6) }, (_, at) => ({
    atMicros: atMicros + at * step,
    forMicros: Math.max(timeoutMicros, forMicros) + rng.below(timeoutMicros),
    trouble: { _tag: "Crash", node: "leader", while: rng.oneOf(["writing", "writing", "any"]) }
  }))
}

/**
 * Isolates the leader, which keeps accepting requests while the others elect a new one. Sometimes
 * messages are held up during that time, and sometimes another fault follows when the isolation
 * ends.
 */
const isolatedLeader: Family = ({ atMicros, rng, timeoutMicros, nodes }) => {
  const forMicros = timeoutMicros * 2 + rng.below(4 * timeoutMicros)
  const faults: Array<Fault> = [{
    atMicros,
    forMicros,
    trouble: { _tag: "Isolate", node: "leader", direction: rng.oneOf(["both", "out", "in"]) }
  }]
  if (rng.chance(400)) {
    const others = range(nodes)
    const links = between(others, others).filter(([a, b]) => a !== b && rng.chance(400))
    const lead = rng.below(timeoutMicros)
    faults.push({
      atMicros: Math.max(0, atMicros - lead),
      forMicros: forMicros + lead + rng.below(2 * timeoutMicros),
      trouble: { _tag: "Clog", links }
    })
  }
  if (rng.chance(400)) {
    faults.push({
      atMicros: atMicros + forMicros + rng.below(timeoutMicros),
      forMicros: 1 + rng.below(2 * timeoutMicros),
      trouble: rng.chance(500)
        ? { _tag: "Crash", node: rng.below(nodes), while: rng.oneOf(["writing", "any"]) }
        : { _tag: "Isolate", node: "leader", direction: "both" }
    })
  }
  return faults
}

/** Disables the leader for about as long as the others wait before they elect a new one. */
const leaderOutage: Family = ({ atMicros, rng, timeoutMicros }) => {
  const forMicros = timeoutMicros + rng.below(2 * timeoutMicros)
  const trouble = rng.oneOf<FaultKind>([
    { _tag: "Pause", node: "leader" },
    { _tag: "Isolate", node: "leader", direction: "both" },
    { _tag: "Isolate", node: "leader", direction: "in" },
    { _tag: "Isolate", node: "leader", direction: "out" },
    { _tag: "Stall", node: "leader" }
  ])
  return [{ atMicros, forMicros, trouble }]
}

/** A node fails a second time, soon after it has restarted. */
const secondCrash: Family = (context) => {
  const { atMicros, rng, timeoutMicros } = context
  const node = rng.below(context.nodes)
  const forMicros = 1 + rng.below(timeoutMicros)
  const first = rng.oneOf<"Kill" | "Crash">(["Kill", "Kill", "Crash"])
  const second = rng.oneOf<"Kill" | "Crash">(["Crash", "Crash", "Kill"])
  const when = rng.oneOf<"any" | "writing">(["any", "writing"])
  const laterMicros = atMicros + forMicros + rng.below(timeoutMicros)
  return [
    { atMicros, forMicros, trouble: { _tag: first, node, while: "writing" } },
    { atMicros: laterMicros, forMicros, trouble: { _tag: second, node, while: when } }
  ]
}

/**
 * Isolates a node until the others have compacted the entries that it lacks, and crashes it while
 * it receives or installs the snapshot.
 */
const crashDuringSnapshot: Family = ({ atMicros, rng, nodes, timeoutMicros }) => {
  const node = rng.below(nodes)
  const forMicros = timeoutMicros * rng.between(2, 8)
  const tag = rng.oneOf<"Kill" | "Crash">(["Crash", "Crash", "Kill"])
  return [
    {
      atMicros,
      forMicros: forMicros + 3 * timeoutMicros,
      trouble: { _tag: tag, node, while: "installing" }
    },
    { atMicros, forMicros, trouble: { _tag: "Isolate", node, direction: "both" } }
  ]
}

/**
 * Pauses the leader, so that a follower starts an election. This candidate persists its new term
 * and crashes before its vote requests arrive. No other node learns of the term, so the leader can
 * resume and still lead.
 */
const crashedCandidate: Family = ({ atMicros, rng, timeoutMicros }) => [
  {
    atMicros,
    forMicros: timeoutMicros + rng.below(2 * timeoutMicros),
    trouble: { _tag: "Pause", node: "leader" }
  },
  {
    atMicros: atMicros + 1,
    forMicros: timeoutMicros * 2 + rng.below(6 * timeoutMicros),
    trouble: { _tag: rng.oneOf(["Crash", "Kill"]), node: "candidate", while: "synced" }
  }
]

/** A process that dies shortly after each start, and is restarted at once. */
const crashLoop: Family = ({ atMicros, rng, nodes, timeoutMicros }) => {
  const node = rng.below(nodes)
  let nextMicros = atMicros
  return Array.from({ length: rng.between(3, 8) }, () => {
    const forMicros = 1 + rng.below(timeoutMicros >> 1)
    const fault: Fault = {
      atMicros: nextMicros,
      forMicros,
      trouble: { _tag: "Kill", node, while: "any" }
    }
    nextMicros += forMicros + 1 + rng.exponential(timeoutMicros)
    return fault
  })
}

const simple = (tag: "Stop" | "Pause" | "Stall" | "SyncError"): Family =>
  single((context) => ({ _tag: tag, node: target(context) }))

/** The families of faults (SwarmFamily.ts) and their weights. A run includes only some of them. */
const families: ReadonlyArray<readonly [Family, weight: number]> = [
  [partition, 3],
  [oneWay, 3],
  [bridge, 1],
  [ring, 1],
  [isolate, 4],
  [flapping, 2],
  [clog, 2],
  [swizzle, 2],
  [resets, 3],
  [rollingRestart, 1],
  [blackout, 1],
  [single((context) => ({ _tag: "Crash", node: target(context), while: "any" })), 3],
  [single((context) => ({ _tag: "Crash", node: target(context), while: "writing" })), 5],
  [single((context) => ({ _tag: "Kill", node: target(context), while: "any" })), 2],
  [single((context) => ({ _tag: "Kill", node: target(context), while: "writing" })), 2],
  [single((context) => ({ _tag: "Crash", node: target(context), while: "synced" })), 2],
  [leaderCrashes, 2],
  [crashedCandidate, 2],
  [isolatedLeader, 4],
  [leaderOutage, 4],
  [secondCrash, 3],
  [crashDuringSnapshot, 4],
  [crashLoop, 2],
  [simple("Stop"), 2],
  [simple("Pause"), 4],
  [simple("Stall"), 2],
  [simple("SyncError"), 1],
  [
    single((context) => ({
      _tag: "Full",
      node: target(context),
      bytes: context.rng.below(2_000)
    })),
    1
  ],
  [
    single((context) => ({
      _tag: "Jump",
      node: target(context),
      millis: context.rng.between(-600_000, 600_000)
    })),
    1
  ],
  [damage("Rot"), 1],
  [damage("Misdirect"), 1],
  [damage("Wipe"), 1]
]

/**
 * Faults that may be active when the liveness phase begins (cluster/Liveness.ts). They leave a node
 * with an outdated log, which the others must bring up to date.
 */
const unfinished: ReadonlyArray<readonly [Family, weight: number]> = [
  [isolatedLeader, 3],
  [crashedCandidate, 2],
  [
    single(({ rng, nodes }) => ({ _tag: "Isolate", node: rng.below(nodes), direction: "out" })),
    2
  ],
  [isolate, 1],
  [leaderOutage, 1]
]

export const draw = (
  rng: Rng,
  nodes: number,
  safetyMicros: number,
  electionTimeoutMillis: number
): ReadonlyArray<Fault> => {
  const present = families.filter(([family]) => rng.chance(family === isolatedLeader ? 600 : 350))
  if (present.length === 0) return []
  const [first, ...others] = present
  const timeoutMicros = 1_000 * electionTimeoutMillis
  const gapMicros = Math.floor(timeoutMicros * rng.oneOf([2, 5, 10, 30]) / 4)
  const lengthMicros = Math.floor(timeoutMicros * rng.oneOf([1, 4, 8, 20]) / 4)
  const expendable = [...rng.shuffle(range(nodes))].slice(0, (nodes - 1) >> 1)
  const faults: Array<Fault> = []
  // Usually let the faults begin when the cluster has had the time to elect a leader.
  let atMicros = rng.chance(800) ? 2 * timeoutMicros : 0
  while (atMicros < safetyMicros) {
    const family = rng.weighted([first!, ...others])
    const forMicros = 1 + rng.exponential(lengthMicros)
    faults.push(...family({ rng, nodes, atMicros, forMicros, timeoutMicros, expendable }))
    atMicros += 1 + rng.exponential(gapMicros)
  }
  if (rng.chance(500)) {
    const [first, ...others] = unfinished
    const lead = timeoutMicros + rng.below(3 * timeoutMicros)
    const family = rng.weighted([first!, ...others])
    const context = { rng, nodes, timeoutMicros, expendable, forMicros: 2 * lead }
    faults.push(...family({ ...context, atMicros: Math.max(0, safetyMicros - lead) }))
  }
  return faults.sort((one, other) => one.atMicros - other.atMicros)
}

/** In some runs, pauses one node again and again, as a CPU limit or a busy application does. */
export const drawShortPauses: typeof draw = (rng, nodes, safetyMicros, electionTimeoutMillis) => {
  if (!rng.chance(150)) return []
  const trouble = { _tag: "Pause", node: rng.chance(700) ? "leader" : rng.below(nodes) } as const
  const forMicros = electionTimeoutMillis * rng.between(200, 800)
  const periodMicros = forMicros + rng.between(1_000, 30_000)
  const fromMicros = rng.below(safetyMicros)
  return range(rng.between(5, 40))
    .map((nth) => ({ atMicros: fromMicros + nth * periodMicros, forMicros, trouble }))
    .filter(({ atMicros }) => atMicros < safetyMicros)
}
