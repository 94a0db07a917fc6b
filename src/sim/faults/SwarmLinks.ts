/** Generates runs whose links have a rate (network/Wire.ts). */
import * as Command from "../../contract/Command.ts"
import { defaultLimits } from "../../raft/Limits.ts"
import type { Request } from "../Application.ts"
import type { Rng } from "../engine/Rng.ts"
import type { Fault, FaultKind, Link, Operation, Scenario } from "./Scenario.ts"
import { between, range } from "./SwarmFamily.ts"
import * as SwarmLeases from "./SwarmLeases.ts"
import * as SwarmLimits from "./SwarmLimits.ts"

export const NODES_LEAST = 3

/** Share of the runs with all kinds of faults that also have slow links. */
const SLOW_LINKS_PER_MILLE = 150

/** Adds slow links to some runs. Their commands are short, so the rates are very low. */
export const allow = (rng: Rng, scenario: Scenario): Scenario => {
  const { faults, network, nodes, safetyMicros } = scenario
  if (nodes === 1 || !rng.chance(SLOW_LINKS_PER_MILLE)) return scenario
  const throttles = range(rng.between(1, 4)).map((): Fault => ({
    atMicros: rng.below(safetyMicros),
    forMicros: 1 + rng.below(safetyMicros >> 1),
    trouble: throttle(rng, nodes, rng.oneOf([1_000, 3_000, 10_000]))
  }))
  return {
    ...scenario,
    network: { ...network, bytesPerSecond: rng.oneOf([20_000, 100_000, 1_000_000]) },
    faults: [...faults, ...throttles].sort(byTime)
  }
}

const byTime = (one: Fault | Operation, other: Fault | Operation): number =>
  one.atMicros - other.atMicros

/** Slows all links, or those from or to one node. */
const throttle = (rng: Rng, nodes: number, bytesPerSecond: number): FaultKind => {
  const [all, one] = [range(nodes), [rng.below(nodes)]]
  const links = rng.oneOf([between(all, all), between(one, all), between(all, one)])
  return {
    _tag: "Throttle",
    links: links.filter(([from, to]: Link) => from !== to),
    bytesPerSecond
  }
}

const TIMEOUTS = { electionTimeoutMillis: 300, heartbeatMillis: 50, requestTimeoutMillis: 5_000 }
const BURSTS = 2
const READS_PER_BURST = 8
const FIRST_BURST_MICROS = 3_000_000

/**
 * The slowest link carries a burst in this time. So the backlog drains within the request timeout
 * and within the bound on postponing, even if it has to cross two links.
 */
const BURST_MICROS = 1_800_000
const GAP_MICROS = 4 * BURST_MICROS

/** Share of the congestion tests that also have a cut or a transfer, and so may have elections. */
const TANGLED_PER_MILLE = 300

/** Turns a run of the cache into bursts of writes on slow links (oracles/CongestionOracle.ts). */
export const tune = (rng: Rng, drawn: Scenario): Scenario => {
  const { nodes } = drawn
  const rate = rng.oneOf([20_000, 50_000, 100_000])
  const isTangled = rng.chance(TANGLED_PER_MILLE)
  const times = range(BURSTS).map((burst) => FIRST_BURST_MICROS + burst * GAP_MICROS)
  const requests = times.flatMap((atMicros) => burstAt(rng, atMicros, nodes, rate))
  const quiet = SwarmLeases.quiet(rng, drawn)
  return {
    ...quiet,
    ...TIMEOUTS,
    isCongestionTest: true,
    granularityMicros: 1,
    windowMicros: 0,
    snapshotBlockBytes: defaultLimits.chunkBytes,
    limits: {
      ...SwarmLimits.draw(drawn.seed),
      ...rng.chance(300) && { snapshotEntries: 8, trailingEntries: 0 },
      appendBytes: rng.oneOf([rate / 20, defaultLimits.appendBytes]),
      inflightBytes: rng.oneOf([rate / 2, defaultLimits.inflightBytes])
    },
    network: {
      ...quiet.network,
      duplicatePerMille: 0,
      isUnordered: false,
      tellsUnreachable: true,
      bytesPerSecond: rng.oneOf([1, 3]) * rate
    },
    safetyMicros: FIRST_BURST_MICROS + BURSTS * GAP_MICROS,
    faults: times.flatMap((at) => faultsAt(rng, at, nodes, rate, isTangled)).sort(byTime),
    operations: requests.map((each, at) => ({ ...each, id: at + 1, client: at + 1 }))
  }
}

/** Writes at one node or at all nodes, and reads while the writes are on their way. */
const burstAt = (
  rng: Rng,
  atMicros: number,
  nodes: number,
  rate: number
): ReadonlyArray<Omit<Operation, "client" | "id">> => {
  const count = rng.oneOf([1, 4, 24])
  const valueBytes = Math.floor(rate * BURST_MICROS / 1_000_000 / count)
  const writers = rng.oneOf([[rng.below(nodes)], range(nodes)])
  const call = (kind: Request["kind"], ...words: Array<string>): Request => ({
    kind,
    bytes: Command.encodeCall(Command.words(...words))
  })
  const writes = range(count).map((at) => ({
    atMicros,
    node: writers[at % writers.length]!,
    request: call("write", "set", "k1", `${atMicros + at}`.padEnd(valueBytes, "v"))
  }))
  const reads = range(READS_PER_BURST).map((at) => ({
    atMicros: atMicros + at * BURST_MICROS / READS_PER_BURST,
    node: rng.below(nodes),
    request: call("read", "getrange", "k1", "0", "9"),
    ...rng.chance(500) && { reads: "lease" as const }
  }))
  return [...writes, ...reads].map((each) => ({ ...each, patienceMicros: undefined }))
}

/** The rate falls during a burst, and a node may restart. */
const faultsAt = (
  rng: Rng,
  atMicros: number,
  nodes: number,
  rate: number,
  isTangled: boolean
): ReadonlyArray<Fault> => {
  const troubles = [throttle(rng, nodes, rate)]
  if (rng.chance(600)) troubles.push({ _tag: "Kill", node: rng.below(nodes), while: "any" })
  if (isTangled) {
    troubles.push(rng.oneOf<FaultKind>([
      { _tag: "Isolate", node: "leader", direction: "in" },
      { _tag: "Isolate", node: "leader", direction: "out" },
      { _tag: "Transfer", node: "leader", to: rng.below(nodes) }
    ]))
  }
  return troubles.map((trouble) => ({
    atMicros: atMicros + rng.between(-BURST_MICROS / 4, BURST_MICROS / 2),
    forMicros: 1 + rng.below(2 * BURST_MICROS),
    trouble
  }))
}
