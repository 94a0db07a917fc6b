/**
 * A fake simulator. The test determines which seeds fail, and how.
 */
import { Effect, Result } from "effect"
import * as Sim from "../../../src/cli/sim/Sim.ts"
import type { Engine } from "../../../src/cli/sim/SimEngine.ts"
import * as SimPool from "../../../src/cli/sim/SimPool.ts"
import type { Environment } from "../../../src/cli/sim/SimSession.ts"
import * as DecisionLog from "../../../src/sim/engine/DecisionLog.ts"
import type { Scenario } from "../../../src/sim/faults/Scenario.ts"
import type { Report } from "../../../src/sim/report/Report.ts"

const delay = { leastMicros: 1_000, meanMicros: 500 }

export const scenarioOf = (seed: number, nodes = 3): Scenario => ({
  seed,
  spares: 0,
  nodes,
  schedule: { _tag: "Pct", depth: 3, steps: 10_000 },
  granularityMicros: 1,
  windowMicros: 0,
  electionTimeoutMillis: 300,
  heartbeatMillis: 50,
  requestTimeoutMillis: 1_000,
  limits: {
    appendBytes: 1_024,
    inflightAppends: 4,
    inflightBytes: 4_096,
    uncommittedBytes: 8_192,
    applyBytes: 2_048,
    snapshotEntries: 10,
    snapshotBytes: 4_096,
    trailingEntries: 5,
    trailingBytes: 2_048,
    chunkBytes: 512,
    inflightChunkBytes: 1_024,
    clockDriftPercent: 25,
    tailBytes: Infinity,
    windowsBytes: 4_096,
    retentionFactor: 3,
    roundsPerTick: 4,
    narrowRoundTicks: 5,
    leaseIdleTimeouts: 30,
    aheadBytes: 300
  },
  segmentLimitBytes: 65_536,
  snapshotBlockBytes: 1_024,
  network: {
    delay,
    dropPerMille: 15,
    duplicatePerMille: 0,
    reorderPerMille: 0,
    heldBack: delay,
    isUnordered: false,
    tellsUnreachable: true
  },
  disk: { write: delay, sync: delay, stallPerMille: 0, stall: delay, survival: "sectors" },
  memory: [],
  clocks: [
    { skewMillis: -20, driftPartsPerMillion: 50 },
    { skewMillis: 0, driftPartsPerMillion: 0 },
    { skewMillis: 7, driftPartsPerMillion: -3 }
  ].slice(0, nodes),
  faults: [
    { atMicros: 1_500_000, forMicros: 250, trouble: { _tag: "Cut", links: [[0, 1], [1, 0]] } },
    { atMicros: 2_000_000, forMicros: 40_000, trouble: { _tag: "Pause", node: "leader" } }
  ],
  operations: [{
    id: 1,
    client: 0,
    atMicros: 900,
    node: 0,
    request: { kind: "read", bytes: new Uint8Array(1) },
    patienceMicros: undefined
  }],
  safetyMicros: 10_000_000
})

export interface Plan {
  /** The oracle that a seed violates. */
  readonly failing?: Readonly<Record<number, string>>
  readonly throwing?: number
  /** The seed whose second run differs. */
  readonly diverging?: number
  readonly marks?: Readonly<Record<string, number>>
  readonly requiredMarks?: ReadonlyArray<string>
}

export const engineOf = (plan: Plan): Engine => {
  const run: Engine["run"] = (scenario, options): Report => {
    const { nodes, seed } = scenario
    if (plan.throwing === seed) throw new Error("the simulator is wrong")
    const oracle = plan.failing?.[seed]
    return {
      scenario,
      decisions: options?.decisions ?? DecisionLog.make(),
      violation: oracle === undefined
        ? undefined
        : { oracle, message: `seed ${seed} is bad`, atMicros: 1_234_567, event: 8 },
      events: 10 * nodes,
      simulatedMicros: 2_000_900,
      ackedWrites: seed,
      ackedReads: 1,
      marks: plan.marks ?? { truncation: 1, election: seed },
      traceHash: seed.toString(16).padStart(16, "0"),
      checkpoints: [],
      trace: options?.record === "everything"
        ? [{ _tag: "Phase", number: 1, atMicros: 0, text: "safety" }]
        : []
    }
  }
  return {
    draw: (seed, overrides) => scenarioOf(seed, overrides?.nodes),
    run,
    runTwice: (scenario) => ({
      report: run(scenario),
      divergence: scenario.seed === plan.diverging ? "event 3 differs" : undefined
    }),
    shrink: (report, onProgress) => {
      onProgress({ runs: 5, nodes: 1, faults: 0, operations: 2, choices: 3 })
      return { report: { ...report, scenario: { ...report.scenario, nodes: 1 } }, runs: 7 }
    },
    encode: ({ scenario, violation }) =>
      JSON.stringify({ seed: scenario.seed, nodes: scenario.nodes, oracle: violation?.oracle }),
    decode: (text) => {
      if (!text.startsWith("{")) return Result.fail("not a replay file")
      const { nodes, oracle, seed } = JSON.parse(text)
      return Result.succeed({
        scenario: scenarioOf(seed, nodes),
        decisions: DecisionLog.make(),
        oracle
      })
    },
    describe: ({ scenario, trace }) => `a story of ${scenario.nodes} node, ${trace.length} event`,
    render: ({ trace }, { command, title }) => `${title} | ${command} | ${trace.length}`,
    requiredMarks: plan.requiredMarks ?? []
  }
}

export interface Output {
  output: string
  errors: string
  readonly files: Map<string, string>
}

/** A world whose files and output the test can read. */
export const environmentOf = (plan: Plan): Output & { readonly environment: Environment } => {
  const engine = engineOf(plan)
  const result: Output = { output: "", errors: "", files: new Map() }
  const environment: Environment = {
    engine,
    thread: (settings) => Effect.succeed(SimPool.inPlace(engine, settings)),
    output: (text) => void (result.output += text),
    terminal: { write: (text) => void (result.errors += text) },
    readFile: (file) => {
      const text = result.files.get(file)
      if (text === undefined) throw new Error("no such file")
      return text
    },
    writeFile: (file, text) => {
      if (file.startsWith("/")) throw new Error("read-only file system")
      result.files.set(file, text)
    }
  }
  return Object.assign(result, { environment })
}

/** Runs the command. Returns the tag and message of its error, if any. */
export const run = (argv: ReadonlyArray<string>, environment: Environment) =>
  Sim.run(argv, environment).pipe(
    Effect.match({
      onSuccess: () => undefined,
      onFailure: ({ _tag, message }) => ({ _tag, message })
    })
  )
