/**
 * `raftcache demo`: describes a simulated cluster in text. The cluster elects a leader and
 * replicates writes. A partition cuts the leader off, the other nodes continue, and the old leader
 * rejoins. The nodes run the same program as in production. The seed determines the delays of the
 * links and the election timeout, and thereby which node is elected.
 */
import { Effect } from "effect"
import * as MemoryShares from "../../base/MemoryShares.ts"
import * as Command from "../../contract/Command.ts"
import { nodeLimits } from "../../raft/Limits.ts"
import type { Application, Machine, Request } from "../../sim/Application.ts"
import { application as cache } from "../../sim/cache/CacheApplication.ts"
import * as Rng from "../../sim/engine/Rng.ts"
import type { Operation, Scenario } from "../../sim/faults/Scenario.ts"
import type { Report } from "../../sim/report/Report.ts"
import * as Simulation from "../../sim/Simulation.ts"
import * as CommandFlags from "../CommandFlags.ts"
import * as Flags from "../Flags.ts"
import * as DemoStory from "./DemoStory.ts"
import { SimError } from "./SimSession.ts"

export const run = (argv: ReadonlyArray<string>) =>
  Effect.gen(function*() {
    const { nodes, seed } = yield* Flags.ofCommand(argv, CommandFlags.demo)
    const demoRun = simulate(seed, nodes)
    process.stdout.write(describe(demoRun))
    const { violation } = demoRun.report
    if (violation === undefined) return
    return yield* new SimError({ message: `${violation.oracle}: ${violation.message}` })
  })

/** A finished run, and the digest of each replica's final state. */
export interface DemoRun {
  readonly report: Report
  readonly digests: ReadonlyMap<string, string>
}

/** Describes a run as text. The same seed and number of nodes give the same text. */
export const describe = ({ digests, report }: DemoRun): string => {
  const { nodes, seed } = report.scenario
  const option = nodes === CommandFlags.demo.nodes.default ? "" : ` --nodes ${nodes}`
  return DemoStory.describe(report, digests, `raftcache demo --seed ${seed}${option}`)
}

/**
 * Simulates the cluster twice. The first run, without requests and faults, shows which node becomes
 * the leader. The second run sends requests to that leader and cuts it off.
 */
export const simulate = (seed: number, nodes: number): DemoRun => {
  const calm = calmScenario(seed, nodes)
  const first = Simulation.run(calm, { record: "everything" }).trace.find((event) =>
    event._tag === "State" && event.state.role === "Leader"
  )
  const leader = first?._tag === "State" ? Number(first.node.slice(1)) - 1 : 0
  let machines: ReadonlyMap<string, Machine> = new Map()
  const application: Application = {
    ...cache,
    invariants: [{
      name: "all-are-watched",
      check: (running) => {
        machines = running
        return undefined
      }
    }]
  }
  const report = Simulation.run(partitionScenario(calm, leader, first?.atMicros ?? 0), {
    application,
    record: "everything"
  })
  return { report, digests: new Map([...machines].map(([id, each]) => [id, each.digest()])) }
}

const SECOND_MICROS = 1_000_000
const MILLI_MICROS = 1_000

/**
 * A scenario without requests and faults. In the second half of a run, the simulator normally
 * isolates all nodes except a random majority (sim/cluster/HealthyMajority.ts). The `Fifo` schedule
 * prevents that: with it, the simulator makes no random choices.
 */
const calmScenario = (seed: number, nodes: number): Scenario => {
  const rng = Rng.make(seed, "demo")
  const noDelay = { leastMicros: 0, meanMicros: 0 }
  const linkMillis = rng.between(1, 5)
  return {
    seed,
    nodes,
    spares: 0,
    memory: [],
    schedule: { _tag: "Fifo" },
    granularityMicros: 1,
    windowMicros: 0,
    electionTimeoutMillis: 10 * rng.between(25, 35),
    heartbeatMillis: 50,
    requestTimeoutMillis: 1_000,
    limits: nodeLimits(MemoryShares.ample),
    segmentLimitBytes: 1 << 26,
    snapshotBlockBytes: 20_000,
    network: {
      delay: { leastMicros: MILLI_MICROS * linkMillis, meanMicros: 0 },
      dropPerMille: 0,
      duplicatePerMille: 0,
      reorderPerMille: 0,
      heldBack: noDelay,
      isUnordered: false,
      tellsUnreachable: false
    },
    disk: {
      write: noDelay,
      sync: { leastMicros: 500, meanMicros: 0 },
      stallPerMille: 0,
      stall: noDelay,
      survival: "none"
    },
    clocks: Array.from({ length: nodes }, () => ({ skewMillis: 0, driftPartsPerMillion: 0 })),
    faults: [],
    operations: [],
    safetyMicros: SECOND_MICROS
  }
}

const set = (value: string): Request => ({
  kind: "write",
  bytes: Command.encodeCall(Command.words("set", "color", value))
})

/**
 * A request that adds `by` to a counter. Each request of the demo adds a different amount, so that
 * all commands have different bytes. The simulator can then check that none is applied twice.
 */
const count = (by: number): Request => ({
  kind: "write",
  bytes: Command.encodeCall(Command.words("incrby", "visits", String(by)))
})

const readBoth: Request = {
  kind: "read",
  bytes: Command.encodeCall(Command.words("mget", "color", "visits"))
}

/**
 * The times of the demo's requests and faults, in milliseconds after the first leader is elected.
 */
const FIRST_REQUEST = 300
const CUT = 700
const CUT_FOR = 2_000
const HEAL = CUT + CUT_FOR
const LAST_READ = HEAL + 700
const END = HEAL + 1_000
/** Time between a read from one node and the read from the next node, in milliseconds. */
const STEP = 50

const partitionScenario = (calm: Scenario, leader: number, electedMicros: number): Scenario => {
  const startMicros = Math.ceil(electedMicros / (100 * MILLI_MICROS)) * 100 * MILLI_MICROS
  const at = (millis: number): number => startMicros + MILLI_MICROS * millis
  const follower = (leader + 1) % calm.nodes
  const allNodes = Array.from({ length: calm.nodes }, (_, node) => node)
  const reads = (millis: number) =>
    allNodes.map((node) => [millis + STEP * node, node, readBoth] as const)
  const plan: ReadonlyArray<readonly [millis: number, node: number, request: Request]> = [
    [FIRST_REQUEST, leader, set("blue")],
    [FIRST_REQUEST + STEP, follower, count(1)],
    ...reads(FIRST_REQUEST + 2 * STEP),
    [CUT + 50, leader, set("red")],
    [CUT + 60, leader, readBoth],
    [CUT + 100, follower, set("green")],
    // This request is still waiting when the partition heals.
    [HEAL - 400, leader, count(2)],
    ...reads(LAST_READ)
  ]
  const operations = plan.map(([millis, node, request], index): Operation => ({
    id: index + 1,
    client: index + 1,
    atMicros: at(millis),
    node,
    request,
    patienceMicros: undefined
  }))
  return {
    ...calm,
    operations,
    faults: [{
      atMicros: at(CUT),
      forMicros: MILLI_MICROS * CUT_FOR,
      trouble: { _tag: "Isolate", node: leader, direction: "both" }
    }],
    safetyMicros: at(END)
  }
}
