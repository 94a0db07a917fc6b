/**
 * Edits that make a scenario smaller or simpler. They do not check whether the failure still
 * occurs. The shrinker does (Shrink.ts).
 */
import { Struct } from "effect"
import * as SnapshotFiles from "../../node/log/SnapshotFiles.ts"
import * as State from "../../raft/State.ts"
import type { Fault, FaultKind, Operation, Scenario, Target } from "../faults/Scenario.ts"
import type { Violation } from "./Report.ts"

export type Edit = (scenario: Scenario) => Scenario

/** Size limit of log segments. No simulated log reaches it, so each log has a single segment. */
const ONE_SEGMENT_BYTES = 1 << 26

const network = (change: Partial<Scenario["network"]>): Edit => (scenario) => ({
  ...scenario,
  network: { ...scenario.network, ...change }
})

const disk = (change: Partial<Scenario["disk"]>): Edit => (scenario) => ({
  ...scenario,
  disk: { ...scenario.disk, ...change }
})

const limit = (name: keyof State.Limits): Edit => (scenario) => ({
  ...scenario,
  limits: { ...scenario.limits, [name]: State.defaultLimits[name] }
})

const withoutMean = <A extends { readonly meanMicros: number }>(delay: A): A => ({
  ...delay,
  meanMicros: 0
})

const linearizable = (operation: Operation): Operation =>
  Struct.omit(operation, ["reads", "isDirect"])

const withoutPipeline = (operation: Operation): Operation => Struct.omit(operation, ["isBehind"])

const conditions: ReadonlyArray<Edit> = [
  network({ dropPerMille: 0 }),
  network({ duplicatePerMille: 0 }),
  network({ reorderPerMille: 0 }),
  network({ isUnordered: false }),
  (scenario) => network({ delay: withoutMean(scenario.network.delay) })(scenario),
  (scenario) => ({ ...scenario, network: Struct.omit(scenario.network, ["silence"]) }),
  (scenario) => ({ ...scenario, network: Struct.omit(scenario.network, ["refusal"]) }),
  (scenario) => ({ ...scenario, network: Struct.omit(scenario.network, ["bytesPerSecond"]) }),
  limit("leaseIdleTimeouts"),
  disk({ stallPerMille: 0 }),
  (scenario) => ({ ...scenario, disk: Struct.omit(scenario.disk, ["bytesPerSecond"]) }),
  (scenario) => ({ ...scenario, disk: Struct.omit(scenario.disk, ["read"]) }),
  (scenario) => ({ ...scenario, disk: Struct.omit(scenario.disk, ["logReads"]) }),
  limit("tailBytes"),
  disk({ survival: "none" }),
  (scenario) => disk({ write: withoutMean(scenario.disk.write) })(scenario),
  (scenario) => disk({ sync: withoutMean(scenario.disk.sync) })(scenario),
  limit("windowsBytes"),
  limit("retentionFactor"),
  limit("roundsPerTick"),
  limit("narrowRoundTicks"),
  limit("aheadBytes"),
  limit("appendBytes"),
  limit("inflightAppends"),
  limit("inflightBytes"),
  limit("uncommittedBytes"),
  limit("applyBytes"),
  limit("chunkBytes"),
  limit("inflightChunkBytes"),
  limit("trailingEntries"),
  limit("trailingBytes"),
  limit("snapshotBytes"),
  limit("snapshotEntries"),
  (scenario) => ({ ...scenario, snapshotBlockBytes: SnapshotFiles.BLOCK_BYTES }),
  (scenario) => ({ ...scenario, segmentLimitBytes: ONE_SEGMENT_BYTES }),
  (scenario) => ({ ...scenario, granularityMicros: 1 }),
  (scenario) => ({ ...scenario, windowMicros: 0 }),
  (scenario) => ({ ...scenario, schedule: { _tag: "Fifo" } }),
  (scenario) => ({
    ...scenario,
    clocks: scenario.clocks.map(() => ({ skewMillis: 0, driftPartsPerMillion: 0 }))
  }),
  (scenario) => ({ ...scenario, memory: [] }),
  (scenario) => ({ ...scenario, leaseUsers: [] }),
  (scenario) => scenario.queueUsers === undefined ? scenario : { ...scenario, queueUsers: 0 },
  (scenario) => Struct.omit(scenario, ["clientProcesses"]),
  (scenario) => Struct.omit(scenario, ["loadUsers"]),
  (scenario) => Struct.omit(scenario, ["audit"]),
  (scenario) => Struct.omit(scenario, ["bounds"]),
  (scenario) => Struct.omit(scenario, ["batches"]),
  (scenario) => Struct.omit(scenario, ["applyMicros"]),
  (scenario) => Struct.omit(scenario, ["redisClients"]),
  (scenario) => ({ ...scenario, starts: [] }),
  (scenario) => ({
    ...scenario,
    operations: scenario.operations.map((each) => ({ ...each, patienceMicros: undefined }))
  }),
  (scenario) => ({
    ...scenario,
    operations: scenario.operations.map(linearizable)
  }),
  (scenario) => ({ ...scenario, operations: scenario.operations.map(withoutPipeline) })
]

/**
 * Returns edits that each turn off one thing that the scenario uses: a condition, such as lost
 * messages, or all faults of one kind.
 */
export const simplifications = (scenario: Scenario): ReadonlyArray<Edit> => {
  const families = new Set(scenario.faults.map(({ trouble }) => trouble._tag))
  const withoutFamily = [...families].map((tag): Edit => (self) => ({
    ...self,
    faults: self.faults.filter(({ trouble }) => trouble._tag !== tag)
  }))
  return [...withoutFamily, ...conditions.filter((edit) => changes(scenario, edit(scenario)))]
}

/**
 * Returns up to four scenarios that are cut off at the violation. Three things can be cut: later
 * requests, later faults, and the time until the liveness check. The first scenario cuts all three.
 * The other scenarios cut one each.
 */
export const truncations = (
  scenario: Scenario,
  { atMicros }: Violation
): ReadonlyArray<Scenario> => {
  const { faults, granularityMicros, operations, safetyMicros, windowMicros } = scenario
  // Keep the events up to `windowMicros` after the violation. They are candidates when the
  // simulator chooses its next event (engine/Timeline.ts), so they can affect the violation.
  const lastMicros = Math.min(safetyMicros, atMicros + windowMicros + granularityMicros)
  const isInTime = (each: { readonly atMicros: number }): boolean => each.atMicros <= lastMicros
  const operationsCut = { operations: operations.filter(isInTime) }
  const faultsCut = { faults: faults.filter(isInTime) }
  const safetyCut = { safetyMicros: Math.min(safetyMicros, lastMicros + 1) }
  return [{ ...operationsCut, ...faultsCut, ...safetyCut }, operationsCut, faultsCut, safetyCut]
    .map((cut) => ({ ...scenario, ...cut }))
    .filter((cut) => changes(scenario, cut))
}

/** Edits that make times shorter or rounder. Each can be applied repeatedly. */
export const shortenings: ReadonlyArray<Edit> = (() => {
  const half = (micros: number): number => Math.floor(micros / 2)
  const whole = (micros: number): number => micros - micros % 1_000
  const begin = <A extends { readonly atMicros: number }>(
    all: ReadonlyArray<A>,
    change: (micros: number) => number
  ): ReadonlyArray<A> => all.map((each) => ({ ...each, atMicros: change(each.atMicros) }))
  const last = (faults: ReadonlyArray<Fault>, change: (micros: number) => number) =>
    faults.map((fault) => ({ ...fault, forMicros: change(fault.forMicros) }))
  const all = (change: (micros: number) => number): Edit => (scenario) => ({
    ...scenario,
    faults: last(begin(scenario.faults, change), change),
    operations: begin(scenario.operations, change),
    safetyMicros: change(scenario.safetyMicros)
  })
  return [
    all(half),
    (scenario) => ({ ...scenario, safetyMicros: half(scenario.safetyMicros) }),
    (scenario) => ({ ...scenario, operations: begin(scenario.operations, half) }),
    (scenario) => ({ ...scenario, faults: begin(scenario.faults, half) }),
    (scenario) => ({ ...scenario, faults: last(scenario.faults, half) }),
    all(whole)
  ]
})()

/**
 * Keeps only `nodes` in the scenario, and renumbers them. Drops the faults that need a removed
 * node. Requests to removed nodes go to one of the remaining nodes.
 */
export const onlyNodes = (scenario: Scenario, nodes: ReadonlyArray<number>): Scenario => {
  const newNumbers = new Map(nodes.map((node, number) => [node, number]))
  const { applyMicros, clocks, faults, leaseUsers = [], memory, operations, starts = [] } = scenario
  return {
    ...scenario,
    nodes: nodes.length,
    spares: nodes.filter((node) => node >= scenario.nodes - scenario.spares).length,
    clocks: clocks.filter((_, node) => newNumbers.has(node)),
    memory: memory.filter((_, node) => newNumbers.has(node)),
    ...applyMicros && { applyMicros: applyMicros.filter((_, node) => newNumbers.has(node)) },
    starts: starts.filter((_, node) => newNumbers.has(node)),
    leaseUsers: leaseUsers.flatMap((user) => {
      const node = newNumbers.get(user.node)
      return node === undefined ? [] : [{ ...user, node }]
    }),
    faults: faults.flatMap((fault) => {
      const trouble = renumbered(fault.trouble, newNumbers)
      return trouble === undefined ? [] : [{ ...fault, trouble }]
    }),
    operations: operations.map((each) => ({
      ...each,
      node: each.node === "leader"
        ? each.node
        : newNumbers.get(each.node) ?? each.node % nodes.length
    }))
  }
}

/** The fault with the new numbers of its nodes. Undefined if the fault needs a removed node. */
const renumbered = (
  trouble: FaultKind,
  newNumbers: ReadonlyMap<Target, number>
): FaultKind | undefined => {
  if ("links" in trouble) {
    const links = trouble.links.flatMap(([from, to]) => {
      const [newFrom, newTo] = [newNumbers.get(from), newNumbers.get(to)]
      return newFrom === undefined || newTo === undefined ? [] : [[newFrom, newTo] as const]
    })
    return links.length === 0 ? undefined : { ...trouble, links }
  }
  if (trouble._tag === "Transfer" && trouble.to !== "chosen") {
    const to = newNumbers.get(trouble.to)
    const node = typeof trouble.node === "string" ? trouble.node : newNumbers.get(trouble.node)
    return to === undefined || node === undefined ? undefined : { ...trouble, node, to }
  }
  const node = typeof trouble.node === "string" ? trouble.node : newNumbers.get(trouble.node)
  if (node === undefined) return undefined
  if (trouble._tag !== "ChangeMembers") return { ...trouble, node } as FaultKind
  const order = trouble.order.flatMap((each) => newNumbers.get(each) ?? [])
  return { ...trouble, node, order }
}

export const changes = (before: Scenario, after: Scenario): boolean =>
  JSON.stringify(before) !== JSON.stringify(after)
