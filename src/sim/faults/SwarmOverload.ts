/**
 * In some runs, clients send more writes than the disks carry, for several request timeouts. Then
 * the faults of the run meet full queues. Commands are short, so the disks are very slow.
 */
import { defaultLimits } from "../../raft/Limits.ts"
import type { Application } from "../Application.ts"
import { byName } from "../Applications.ts"
import type { Rng } from "../engine/Rng.ts"
import type { Operation, Scenario } from "./Scenario.ts"
import { range } from "./SwarmFamily.ts"
import * as SwarmPipelines from "./SwarmPipelines.ts"

const PRESENT_PER_MILLE = 100

/** With the usual disks, `connect` often leaves a node before it learns of shed writes. */
const BYTES_PER_SECOND = { usual: [2_000, 4_000], connect: [5_000, 8_000] } as const

/** Room for about 4 and 16 writes. */
const FIRST_WINDOWS_BYTES = [2_000, 8_000] as const

/** More frequent snapshots would leave nothing of the disks to the log. */
const SNAPSHOTS = { snapshotEntries: 80, snapshotBytes: defaultLimits.snapshotBytes }

const REQUEST_TIMEOUT_MILLIS = 1_000

/** The surge begins after the first election. */
const SURGE = { fromMicros: 2_000_000, micros: 4_000_000 }

/**
 * Time by which all faults are postponed, because admission needs a leader for some round trips.
 */
const CALM_MICROS = 3_000_000

/** Redis clients and clients of `connect` overload slow disks by themselves. */
const REQUESTS = { alone: 320, withOutsiders: 20 }

export const tune = (rng: Rng, scenario: Scenario, application: Application): Scenario => {
  if (!rng.chance(PRESENT_PER_MILLE)) return scenario
  const { bounds, disk, faults, limits, nodes, safetyMicros } = scenario
  const hasOutsiders = application === byName.clients || application === byName.redis
  const requests = hasOutsiders ? REQUESTS.withOutsiders : REQUESTS.alone
  const rates = BYTES_PER_SECOND[application === byName.clients ? "connect" : "usual"]
  const targets = rng.oneOf([[rng.below(nodes)], range(nodes)])
  // Each request has a client of its own, so that slow answers do not reduce the load.
  const surge = range(requests).map((at): Operation => ({
    id: at + 1,
    client: at + 1,
    atMicros: SURGE.fromMicros + Math.floor(at * SURGE.micros / requests),
    node: targets[at % targets.length]!,
    request: application.request(at + 1, (arity) => rng.below(arity)),
    patienceMicros: undefined
  }))
  return {
    ...scenario,
    requestTimeoutMillis: REQUEST_TIMEOUT_MILLIS,
    limits: { ...limits, ...SNAPSHOTS },
    bounds: { ...bounds, firstWindowBytes: rng.oneOf(FIRST_WINDOWS_BYTES) },
    disk: { ...disk, bytesPerSecond: rng.oneOf<number>(rates) },
    faults: faults.map((fault) => ({ ...fault, atMicros: CALM_MICROS + fault.atMicros })),
    operations: SwarmPipelines.join(rng, surge),
    safetyMicros: Math.max(CALM_MICROS + safetyMicros, SURGE.fromMicros + SURGE.micros)
  }
}
