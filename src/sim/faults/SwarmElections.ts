/**
 * Runs that test two rare situations in elections, several times each:
 *
 * - The leader transfers leadership to a node, but the vote requests of that node are lost. So the
 *   node is in a later term than the leader, which continues to lead. When the two can reach each
 *   other again, the leader must learn of the later term.
 * - The leader is paused until the other nodes begin to ask for votes (pre-vote, thesis 9.6). Then
 *   it continues, and its next heartbeat reaches one of these candidates before the votes for that
 *   candidate arrive. After the heartbeat, the candidate must not count these votes.
 *
 * There are no other faults, because most of them would lead to a new election.
 */
import type { Rng } from "../engine/Rng.ts"
import type { Fault, Scenario } from "./Scenario.ts"
import { between, range } from "./SwarmFamily.ts"

export const NODES_LEAST = 3

/**
 * Minimum number of nodes for `lateVotes`. The late votes must be a majority on their own, because
 * the leader's heartbeat makes the candidate discard its own vote. All nodes except the leader and
 * the candidate send a late vote: 3 of 5.
 */
const LATE_VOTES_NODES_LEAST = 5

/** When the first fault begins, in election timeouts. There is usually a leader by then. */
const FIRST_TIMEOUTS = 4

const REPETITIONS = 3

/** Time from one repetition to the next, in election timeouts. */
const APART_TIMEOUTS = 8

/** Every follower asks for votes within this many election timeouts after the last heartbeat. */
const SILENT_TIMEOUTS = 2

export const tune = (rng: Rng, scenario: Scenario): Scenario => {
  const { nodes } = scenario
  const electionTimeoutMillis = rng.oneOf([150, 300])
  const timeoutMicros = 1_000 * electionTimeoutMillis
  const draw = rng.oneOf(
    nodes < LATE_VOTES_NODES_LEAST ? [unheardSuccessor] : [unheardSuccessor, lateVotes]
  )
  const firstMicros = FIRST_TIMEOUTS * timeoutMicros
  const safetyMicros = firstMicros + REPETITIONS * APART_TIMEOUTS * timeoutMicros
  return {
    ...scenario,
    electionTimeoutMillis,
    heartbeatMillis: Math.floor(electionTimeoutMillis / 6),
    safetyMicros,
    network: {
      ...scenario.network,
      delay: { leastMicros: 100, meanMicros: 200 },
      dropPerMille: 0,
      duplicatePerMille: 0,
      reorderPerMille: 0
    },
    disk: { ...scenario.disk, sync: { leastMicros: 50, meanMicros: 200 }, stallPerMille: 0 },
    faults: range(REPETITIONS).flatMap((at) =>
      draw(rng, nodes, firstMicros + at * APART_TIMEOUTS * timeoutMicros, timeoutMicros)
    ),
    operations: scenario.operations.filter(({ atMicros }) => atMicros < safetyMicros)
  }
}

type Situation = (
  rng: Rng,
  nodes: number,
  atMicros: number,
  timeoutMicros: number
) => ReadonlyArray<Fault>

const unheardSuccessor: Situation = (rng, nodes, atMicros, timeoutMicros) => [
  { atMicros, forMicros: 1, trouble: { _tag: "Transfer", node: "leader", to: rng.below(nodes) } },
  {
    atMicros,
    forMicros: rng.between(1, 4) * timeoutMicros,
    trouble: { _tag: "Isolate", node: "candidate", direction: "both" }
  }
]

const lateVotes: Situation = (rng, nodes, atMicros, timeoutMicros) => {
  const [leader, node, ...others] = rng.shuffle(range(nodes)) as [number, number, ...Array<number>]
  const pausedMicros = atMicros + timeoutMicros
  const forMicros = SILENT_TIMEOUTS * timeoutMicros + rng.below(timeoutMicros >> 2)
  // Clog the links between the other nodes, too, so that they do not elect a leader meanwhile.
  const links = between(others, [node, ...others]).filter(([from, to]) => from !== to)
  return [
    { atMicros, forMicros: 1, trouble: { _tag: "Transfer", node: "leader", to: leader } },
    { atMicros: pausedMicros, forMicros, trouble: { _tag: "Pause", node: leader } },
    {
      atMicros: pausedMicros,
      forMicros: forMicros + rng.between(1_000, timeoutMicros >> 2),
      trouble: { _tag: "Clog", links }
    }
  ]
}
