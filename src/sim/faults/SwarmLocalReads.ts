/**
 * Makes the clients of a run read in the mode `local`, and ask their node for direct reads as an
 * embedding program does. The faults of the run stay as they are.
 */
import type { Application } from "../Application.ts"
import { requestOf } from "../Application.ts"
import type { Rng } from "../engine/Rng.ts"
import type { Operation, Scenario } from "./Scenario.ts"
import { range } from "./SwarmFamily.ts"

/** Maximum number of reads that each node gets so that it keeps asking for a read lease. */
const STEADY_READS = 20

/** Maximum number of writes that are followed by a read of their own. */
const FOLLOWED_WRITES = 60

export const tune = (rng: Rng, scenario: Scenario, application: Application): Scenario => {
  const { electionTimeoutMillis, network, operations, safetyMicros } = scenario
  const nodes = scenario.nodes - scenario.spares
  const timeoutMicros = 1_000 * electionTimeoutMillis
  const all = operations.map((operation) => withMode(rng, operation))
  let id = Math.max(0, ...operations.flatMap(({ client, id }) => [client, id]))
  const read = (node: number, atMicros: number): void => {
    id += 1
    const request = requestOf(application, "read", id, () => rng.below)
    if (request.kind === "write" || atMicros >= safetyMicros) return
    const own = { id, client: id, atMicros, node, request, patienceMicros: timeoutMicros }
    all.push({ ...own, reads: "local", isDirect: true })
  }
  const gapMicros = Math.max(timeoutMicros >> 1, Math.ceil(safetyMicros / STEADY_READS))
  for (const node of range(nodes)) {
    for (let at = rng.below(gapMicros); at < safetyMicros; at += gapMicros) read(node, at)
  }
  // Read while a write is in the logs of the followers, and not yet applied.
  const writes = rng.shuffle(operations.filter(({ request }) => request.kind === "write"))
  const hopMicros = network.delay.leastMicros + network.delay.meanMicros
  for (const { atMicros } of writes.slice(0, FOLLOWED_WRITES)) {
    read(rng.below(nodes), atMicros + rng.below(1 + 6 * hopMicros))
  }
  return { ...scenario, operations: all.sort((one, other) => one.atMicros - other.atMicros) }
}

const withMode = (rng: Rng, operation: Operation): Operation => {
  // Linearizable reads at the leader remain, because their rounds renew and shorten leases.
  const needsRound = operation.node === "leader" && operation.reads === undefined
  if (operation.request.kind === "write" || needsRound) return operation
  const reads = rng.weighted([["local", 8], ["lease", 1], ["stale", 1]] as const)
  return rng.chance(800) ? { ...operation, reads, isDirect: true } : { ...operation, reads }
}
