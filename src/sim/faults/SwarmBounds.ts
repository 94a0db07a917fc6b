/**
 * In some runs, lets nodes reach the bounds and periods that take minutes or megabytes in
 * production: their queues are full, they fall behind with applying, and holds of snapshots end.
 */
import * as Command from "../../contract/Command.ts"
import type { Application, Request } from "../Application.ts"
import { byName } from "../Applications.ts"
import type { Dice } from "../engine/Dice.ts"
import type { Scenario } from "./Scenario.ts"
import { range } from "./SwarmFamily.ts"

const SMALL_QUEUES_PER_MILLE = 150
const SLOW_NODES_PER_MILLE = 150
const FLUSHES_PER_MILLE = 120

/** A queue must have room for the largest simulated command. */
const QUEUE_LEAST_BYTES = 32_000

const FLUSH: Request = { kind: "write", bytes: Command.encodeCall(Command.words("flushall")) }

export const tune = (dice: Dice, scenario: Scenario, application: Application): Scenario => {
  // The machine of a user may have commands of any size, and outside clients rely on their keys.
  const isCache = Object.values(byName).includes(application)
  const mayFlush = application === byName.cache || application === byName.types
  const queued = dice.chance(SMALL_QUEUES_PER_MILLE)
    ? withSmallQueues(dice, scenario, isCache)
    : scenario
  const slowed = dice.chance(SLOW_NODES_PER_MILLE) ? withSlowNodes(dice, queued) : queued
  return mayFlush && dice.chance(FLUSHES_PER_MILLE) ? withFlushes(dice, slowed) : slowed
}

const withSmallQueues = (dice: Dice, scenario: Scenario, isCache: boolean): Scenario => ({
  ...scenario,
  bounds: {
    ...isCache && { queueBytes: dice.oneOf([1, 4]) * QUEUE_LEAST_BYTES },
    pendingWrites: dice.oneOf([4, 12, 1_000]),
    batchBytes: dice.oneOf([1, 300, 5_000]),
    pendingReads: dice.oneOf([4, 12, 1_000]),
    askedRefs: dice.between(1, 4),
    examinedEntries: dice.between(1, 8),
    rememberedKeys: dice.between(1, 4)
  }
})

/** Backlogs and holds concern only entries that have left the memory, and count their bytes. */
const withSmallLog = (dice: Dice, scenario: Scenario): Scenario => ({
  ...scenario,
  limits: {
    ...scenario.limits,
    tailBytes: dice.between(0, 600),
    snapshotBytes: dice.between(300, 4_000)
  }
})

const withSlowNodes = (dice: Dice, scenario: Scenario): Scenario => {
  const { electionTimeoutMillis, nodes } = scenario
  const slow = dice.shuffle([...range(nodes)]).slice(0, dice.oneOf([1, 1, 2]))
  const applyMicros = range(nodes).map((node) =>
    slow.includes(node) ? electionTimeoutMillis * dice.oneOf([30, 300, 1_000]) : 0
  )
  return { ...withSmallLog(dice, scenario), applyMicros }
}

const withFlushes = (dice: Dice, scenario: Scenario): Scenario => {
  const perMille = dice.oneOf([30, 100])
  return {
    ...withSmallLog(dice, scenario),
    bounds: { ...scenario.bounds, holdMillis: dice.between(1, 8) * scenario.electionTimeoutMillis },
    operations: scenario.operations.map((each) =>
      each.request.kind === "write" && dice.chance(perMille) ? { ...each, request: FLUSH } : each
    )
  }
}
