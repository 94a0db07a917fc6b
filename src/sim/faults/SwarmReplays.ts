/**
 * Generates replays: faults that deliver old messages again. The process of a node is killed and
 * restarted two or three times. Then all messages that the node has sent in the meantime arrive a
 * second time, often with the responses to them (the old duplicates of TCP, RFC 1185). Nodes must
 * tell old messages from new ones by their request ids, session ids, terms and heartbeat numbers.
 * Each process runs only briefly, so that successive processes reach similar numbers.
 *
 * Replays have their own random generator, so that they do not change the faults that
 * SwarmFaults.ts generates for a seed.
 */
import type { Rng } from "../engine/Rng.ts"
import type { Fault, Link, Operation } from "./Scenario.ts"

/** Share of runs in which a node is killed, and its old messages then arrive again. */
const PRESENT_PER_MILLE = 250

/** Share of client requests that go to the node that the simulator kills and restarts. */
const ASKED_PER_MILLE = 700

/** Maximum number of times that the node is killed before its messages arrive again. */
const DEATHS_LIMIT = 3

export const draw = (
  rng: Rng,
  nodes: number,
  safetyMicros: number,
  electionTimeoutMillis: number
): ReadonlyArray<Fault> => {
  if (nodes === 1 || !rng.chance(PRESENT_PER_MILLE)) return []
  const timeoutMicros = 1_000 * electionTimeoutMillis
  const faults: Array<Fault> = []
  let atMicros = 2 * timeoutMicros + rng.exponential(2 * timeoutMicros)
  while (atMicros < safetyMicros) {
    const echo = drawEcho(rng, nodes, atMicros, timeoutMicros)
    faults.push(...echo)
    atMicros += echo[0]!.forMicros + rng.exponential(2 * timeoutMicros)
  }
  return faults
}

/**
 * Draws the faults of one replay: first an `Echo`, which delivers messages again when it ends, then
 * the faults that kill the process. The `Echo` ends after the last restart, so that the messages of
 * earlier processes arrive again while a new process is running.
 */
const drawEcho = (
  rng: Rng,
  nodes: number,
  atMicros: number,
  timeoutMicros: number
): ReadonlyArray<Fault> => {
  const node = rng.below(nodes)
  const others = Array.from({ length: nodes }, (_, each) => each).filter((each) => each !== node)
  const outgoing = others.map((to): Link => [node, to])
  const links = rng.chance(300)
    ? outgoing
    : [...outgoing, ...others.map((from): Link => [from, node])]
  const deaths: Array<Fault> = []
  let nextMicros = atMicros
  for (let left = rng.between(2, DEATHS_LIMIT); left > 0; left--) {
    const forMicros = 1 + rng.below(timeoutMicros >> 2)
    const trouble = { _tag: "Kill", node, while: "any" } as const
    deaths.push({ atMicros: nextMicros, forMicros, trouble })
    const leastMicros = left > 1 ? timeoutMicros : timeoutMicros >> 2
    nextMicros += forMicros + leastMicros + rng.exponential(2 * leastMicros)
  }
  return [
    {
      atMicros,
      forMicros: nextMicros - atMicros,
      trouble: { _tag: "Echo", links }
    },
    ...deaths
  ]
}

/** Sends many client requests to the node that is killed, so that it has messages to repeat. */
export const aimRequests = (
  rng: Rng,
  operations: ReadonlyArray<Operation>,
  faults: ReadonlyArray<Fault>
): ReadonlyArray<Operation> => {
  const echoes = faults.filter(({ trouble }) => trouble._tag === "Echo")
  return operations.map((operation) => {
    const echo = echoes.find(({ atMicros, forMicros }) =>
      operation.atMicros >= atMicros && operation.atMicros < atMicros + forMicros
    )
    if (echo?.trouble._tag !== "Echo" || !rng.chance(ASKED_PER_MILLE)) return operation
    return { ...operation, node: echo.trouble.links[0]![0] }
  })
}
