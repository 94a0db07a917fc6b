/**
 * Draws the faults of a run: single faults, and patterns in which real networks and machines fail.
 */
import type { Dice } from "../engine/Dice.ts"
import type { Fault, FaultKind } from "./Scenario.ts"
import type { Family } from "./SwarmFamily.ts"
import { between, range, single, target } from "./SwarmFamily.ts"
import { resets } from "./SwarmSequences.ts"

/** Splits the cluster into two sides that cannot reach each other. */
const partition: Family = single(({ dice, nodes }) => {
  const order = dice.shuffle(range(nodes))
  const size = dice.between(1, Math.max(1, nodes - 1))
  const [side, other] = [order.slice(0, size), order.slice(size)]
  return { _tag: "Cut", links: [...between(side, other), ...between(other, side)] }
})

/** Cuts some links in one direction only. */
const oneWay: Family = single(({ dice, nodes }) => {
  const links = dice.shuffle(between(range(nodes), range(nodes)).filter(([a, b]) => a !== b))
  return { _tag: "Cut", links: links.slice(0, dice.between(1, Math.max(1, links.length >> 1))) }
})

/**
 * Splits the cluster into two halves that cannot reach each other, and one node that can reach
 * both.
 */
const bridge: Family = single(({ dice, nodes }) => {
  const [, ...order] = dice.shuffle(range(nodes))
  const half = order.length >> 1
  const [side, other] = [order.slice(0, half), order.slice(half)]
  return { _tag: "Cut", links: [...between(side, other), ...between(other, side)] }
})

/** Each node can only reach its neighbours. */
const ring: Family = single(({ dice, nodes }) => {
  const order = dice.shuffle(range(nodes))
  const isNear = (a: number, b: number): boolean => {
    const apart = Math.abs(order.indexOf(a) - order.indexOf(b))
    return apart <= 1 || apart === nodes - 1
  }
  return { _tag: "Cut", links: between(order, order).filter(([a, b]) => !isNear(a, b)) }
})

const isolate: Family = single((context) => ({
  _tag: "Isolate",
  node: target(context),
  direction: context.dice.oneOf(["both", "both", "in", "out"])
}))

/** Isolates and reconnects a node several times. */
const flapping: Family = ({ atMicros, dice, forMicros, nodes }) => {
  const node = dice.below(nodes)
  const times = dice.between(3, 8)
  const step = Math.max(2, Math.floor(forMicros / times))
  return Array.from({ length: times }, (_, at) => ({
    atMicros: atMicros + at * step,
    forMicros: step >> 1,
    trouble: { _tag: "Isolate", node, direction: dice.oneOf(["both", "in", "out"]) }
  }))
}

const clog: Family = single(({ dice, nodes }) => {
  const links = dice.shuffle(between(range(nodes), range(nodes)).filter(([a, b]) => a !== b))
  return { _tag: "Clog", links: links.slice(0, dice.between(1, Math.max(1, links.length >> 1))) }
})

/**
 * Holds up all messages of some nodes (`Clog`), one node after another, and releases them in
 * another order, as FoundationDB does in its simulation.
 */
const swizzle: Family = ({ atMicros, dice, forMicros, nodes }) =>
  range(nodes).filter(() => dice.chance(500)).map((node) => {
    const others = range(nodes).filter((other) => other !== node)
    const begins = dice.below(Math.max(1, forMicros >> 1))
    const ends = (forMicros >> 1) + dice.below(Math.max(1, forMicros >> 1))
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
const rollingRestart: Family = ({ atMicros, dice, forMicros, nodes }) => {
  const step = Math.max(2, Math.floor(forMicros / nodes))
  const isGraceful = dice.chance(500)
  return range(nodes).map((node) => ({
    atMicros: atMicros + node * step,
    forMicros: step >> 1,
    trouble: isGraceful ? { _tag: "Stop", node } : { _tag: "Kill", node, while: "any" }
  }))
}

/** All nodes lose power at the same time. */
const blackout: Family = ({ atMicros, dice, forMicros, nodes }) =>
  range(nodes).map((node) => ({
    atMicros,
    forMicros: forMicros + dice.below(500_000),
    trouble: { _tag: "Crash", node, while: "any" }
  }))

const damage = (tag: "Rot" | "Misdirect" | "Wipe"): Family => ({ atMicros, dice, ...context }) => {
  const { expendable, forMicros } = context
  const [node] = expendable.splice(dice.below(Math.max(1, expendable.length)), 1)
  return node === undefined ? [] : [{ atMicros, forMicros, trouble: { _tag: tag, node } }]
}

/** One leader after another loses power, mostly while it writes (figure 8 of the Raft paper). */
const leaderCrashes: Family = ({ atMicros, dice, forMicros, timeoutMicros }) => {
  const step = timeoutMicros + dice.below(2 * timeoutMicros)
  return Array.from({ length: dice.between(3, 6) }, (_, at) => ({
    atMicros: atMicros + at * step,
    forMicros: Math.max(timeoutMicros, forMicros) + dice.below(timeoutMicros),
    trouble: { _tag: "Crash", node: "leader", while: dice.oneOf(["writing", "writing", "any"]) }
  }))
}

/**
 * Isolates the leader, which keeps accepting requests while the others elect a new one. Sometimes
 * messages are held up during that time, and sometimes another fault follows when the isolation
 * ends.
 */
const isolatedLeader: Family = ({ atMicros, dice, timeoutMicros, nodes }) => {
  const forMicros = timeoutMicros * 2 + dice.below(4 * timeoutMicros)
  const faults: Array<Fault> = [{
    atMicros,
    forMicros,
    trouble: { _tag: "Isolate", node: "leader", direction: dice.oneOf(["both", "out", "in"]) }
  }]
  if (dice.chance(400)) {
    const others = range(nodes)
    const links = between(others, others).filter(([a, b]) => a !== b && dice.chance(400))
    const lead = dice.below(timeoutMicros)
    faults.push({
      atMicros: Math.max(0, atMicros - lead),
      forMicros: forMicros + lead + dice.below(2 * timeoutMicros),
      trouble: { _tag: "Clog", links }
    })
  }
  if (dice.chance(400)) {
    faults.push({
      atMicros: atMicros + forMicros + dice.below(timeoutMicros),
      forMicros: 1 + dice.below(2 * timeoutMicros),
      trouble: dice.chance(500)
        ? { _tag: "Crash", node: dice.below(nodes), while: dice.oneOf(["writing", "any"]) }
        : { _tag: "Isolate", node: "leader", direction: "both" }
    })
  }
  return faults
}

/** Disables the leader for about as long as the others wait before they elect a new one. */
const leaderOutage: Family = ({ atMicros, dice, timeoutMicros }) => {
  const forMicros = timeoutMicros + dice.below(2 * timeoutMicros)
  const trouble = dice.oneOf<FaultKind>([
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
  const { atMicros, dice, timeoutMicros } = context
  const node = dice.below(context.nodes)
  const forMicros = 1 + dice.below(timeoutMicros)
  const first = dice.oneOf<"Kill" | "Crash">(["Kill", "Kill", "Crash"])
  const second = dice.oneOf<"Kill" | "Crash">(["Crash", "Crash", "Kill"])
  const when = dice.oneOf<"any" | "writing">(["any", "writing"])
  const laterMicros = atMicros + forMicros + dice.below(timeoutMicros)
  return [
    { atMicros, forMicros, trouble: { _tag: first, node, while: "writing" } },
    { atMicros: laterMicros, forMicros, trouble: { _tag: second, node, while: when } }
  ]
}

/**
 * Isolates a node until the others have compacted the entries that it lacks, and crashes it while
 * it receives or installs the snapshot.
 */
const crashDuringSnapshot: Family = ({ atMicros, dice, nodes, timeoutMicros }) => {
  const node = dice.below(nodes)
  const forMicros = timeoutMicros * dice.between(2, 8)
  const tag = dice.oneOf<"Kill" | "Crash">(["Crash", "Crash", "Kill"])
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
const crashedCandidate: Family = ({ atMicros, dice, timeoutMicros }) => [
  {
    atMicros,
    forMicros: timeoutMicros + dice.below(2 * timeoutMicros),
    trouble: { _tag: "Pause", node: "leader" }
  },
  {
    atMicros: atMicros + 1,
    forMicros: timeoutMicros * 2 + dice.below(6 * timeoutMicros),
    trouble: { _tag: dice.oneOf(["Crash", "Kill"]), node: "candidate", while: "synced" }
  }
]

/** A process that dies shortly after each start, and is restarted at once. */
const crashLoop: Family = ({ atMicros, dice, nodes, timeoutMicros }) => {
  const node = dice.below(nodes)
  let nextMicros = atMicros
  return Array.from({ length: dice.between(3, 8) }, () => {
    const forMicros = 1 + dice.below(timeoutMicros >> 1)
    const fault: Fault = {
      atMicros: nextMicros,
      forMicros,
      trouble: { _tag: "Kill", node, while: "any" }
    }
    nextMicros += forMicros + 1 + dice.exponential(timeoutMicros)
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
      bytes: context.dice.below(2_000)
    })),
    1
  ],
  [
    single((context) => ({
      _tag: "Jump",
      node: target(context),
      millis: context.dice.between(-600_000, 600_000)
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
    single(({ dice, nodes }) => ({ _tag: "Isolate", node: dice.below(nodes), direction: "out" })),
    2
  ],
  [isolate, 1],
  [leaderOutage, 1]
]

export const draw = (
  dice: Dice,
  nodes: number,
  safetyMicros: number,
  electionTimeoutMillis: number
): ReadonlyArray<Fault> => {
  const present = families.filter(([family]) => dice.chance(family === isolatedLeader ? 600 : 350))
  if (present.length === 0) return []
  const [first, ...others] = present
  const timeoutMicros = 1_000 * electionTimeoutMillis
  const gapMicros = Math.floor(timeoutMicros * dice.oneOf([2, 5, 10, 30]) / 4)
  const lengthMicros = Math.floor(timeoutMicros * dice.oneOf([1, 4, 8, 20]) / 4)
  const expendable = [...dice.shuffle(range(nodes))].slice(0, (nodes - 1) >> 1)
  const faults: Array<Fault> = []
  // Usually let the faults begin when the cluster has had the time to elect a leader.
  let atMicros = dice.chance(800) ? 2 * timeoutMicros : 0
  while (atMicros < safetyMicros) {
    const family = dice.weighted([first!, ...others])
    const forMicros = 1 + dice.exponential(lengthMicros)
    faults.push(...family({ dice, nodes, atMicros, forMicros, timeoutMicros, expendable }))
    atMicros += 1 + dice.exponential(gapMicros)
  }
  if (dice.chance(500)) {
    const [first, ...others] = unfinished
    const lead = timeoutMicros + dice.below(3 * timeoutMicros)
    const family = dice.weighted([first!, ...others])
    const context = { dice, nodes, timeoutMicros, expendable, forMicros: 2 * lead }
    faults.push(...family({ ...context, atMicros: Math.max(0, safetyMicros - lead) }))
  }
  return faults.sort((one, other) => one.atMicros - other.atMicros)
}

/** In some runs, pauses one node again and again, as a CPU limit or a busy application does. */
export const drawShortPauses: typeof draw = (dice, nodes, safetyMicros, electionTimeoutMillis) => {
  if (!dice.chance(150)) return []
  const trouble = { _tag: "Pause", node: dice.chance(700) ? "leader" : dice.below(nodes) } as const
  const forMicros = electionTimeoutMillis * dice.between(200, 800)
  const periodMicros = forMicros + dice.between(1_000, 30_000)
  const fromMicros = dice.below(safetyMicros)
  return range(dice.between(5, 40))
    .map((nth) => ({ atMicros: fromMicros + nth * periodMicros, forMicros, trouble }))
    .filter(({ atMicros }) => atMicros < safetyMicros)
}
