/**
 * In some runs, lets nodes reach the bounds and periods that take minutes or megabytes in
 * production: their queues are full, they fall behind with applying, and holds of snapshots end.
 */
import * as Command from "../../contract/Command.ts"
import type { Application, Request } from "../Application.ts"
import { byName } from "../Applications.ts"
import type { Rng } from "../engine/Rng.ts"
import type { Scenario } from "./Scenario.ts"
import { range } from "./SwarmFamily.ts"

const SMALL_QUEUES_PER_MILLE = 150
const SLOW_NODES_PER_MILLE = 150
const FLUSHES_PER_MILLE = 120

/** A queue must have room for the largest simulated command. */
const QUEUE_LEAST_BYTES = 32_000

const FLUSH: Request = { kind: "write", bytes: Command.encodeCall(Command.words("flushall")) }

export const tune = (rng: Rng, scenario: Scenario, application: Application): Scenario => {
  // The machine of a user may have commands of any size, and outside clients rely on their keys.
  const isCache = Object.values(byName).includes(application)
  const mayFlush = application === byName.cache || application === byName.types
  const queued = rng.chance(SMALL_QUEUES_PER_MILLE)
    ? withSmallQueues(rng, scenario, isCache)
    : scenario
  const slowed = rng.chance(SLOW_NODES_PER_MILLE) ? withSlowNodes(rng, queued) : queued
  return mayFlush && rng.chance(FLUSHES_PER_MILLE) ? withFlushes(rng, slowed) : slowed
}

const withSmallQueues = (rng: Rng, scenario: Scenario, isCache: boolean): Scenario => ({
  ...scenario,
  bounds: {
    ...isCache && { queueBytes: rng.oneOf([1, 4]) * QUEUE_LEAST_BYTES },
    pendingWrites: rng.oneOf([4, 12, 1_000]),
    batchBytes: rng.oneOf([1, 300, 5_000]),
    pendingReads: rng.oneOf([4, 12, 1_000]),
    askedRefs: rng.between(1, 4),
    examinedEntries: rng.between(1, 8),
    rememberedKeys: rng.between(1, 4)
  }
})

/** Backlogs and holds concern only entries that have left the memory, and count their bytes. */
const withSmallLog = (rng: Rng, scenario: Scenario): Scenario => ({
  ...scenario,
  limits: {
    ...scenario.limits,
    tailBytes: rng.between(0, 600),
    snapshotBytes: rng.between(300, 4_000)
  }
})

const withSlowNodes = (rng: Rng, scenario: Scenario): Scenario => {
  const { electionTimeoutMillis, nodes } = scenario
  const slow = rng.shuffle([...range(nodes)]).slice(0, rng.oneOf([1, 1, 2]))
  const applyMicros = range(nodes).map((node) =>
    slow.includes(node) ? electionTimeoutMillis * rng.oneOf([30, 300, 1_000]) : 0
  )
  return { ...withSmallLog(rng, scenario), applyMicros }
}

const withFlushes = (rng: Rng, scenario: Scenario): Scenario => {
  const perMille = rng.oneOf([30, 100])
  return {
    ...withSmallLog(rng, scenario),
    bounds: { ...scenario.bounds, holdMillis: rng.between(1, 8) * scenario.electionTimeoutMillis },
    operations: scenario.operations.map((each) =>
      each.request.kind === "write" && rng.chance(perMille) ? { ...each, request: FLUSH } : each
    )
  }
}
