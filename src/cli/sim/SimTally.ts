/**
 * Totals of the simulations of many seeds. They do not depend on the order in which the simulations
 * end, so they are the same for any number of threads.
 */
import { createHash } from "node:crypto"
import type { Summary } from "./SimSeed.ts"

export interface Tally {
  seeds: number
  failed: number
  events: number
  simulatedMicros: number
  ackedWrites: number
  readonly marks: Map<string, number>
  /** By seed: the hash of all events of its simulation. */
  readonly hashes: Map<number, string>
  /** The failure with the smallest seed. */
  firstFailure: Summary | undefined
}

export const make = (): Tally => ({
  seeds: 0,
  failed: 0,
  events: 0,
  simulatedMicros: 0,
  ackedWrites: 0,
  marks: new Map(),
  hashes: new Map(),
  firstFailure: undefined
})

export const add = (self: Tally, summary: Summary): void => {
  self.seeds += 1
  self.events += summary.events
  self.simulatedMicros += summary.simulatedMicros
  self.ackedWrites += summary.ackedWrites
  for (const [mark, count] of Object.entries(summary.marks)) {
    self.marks.set(mark, (self.marks.get(mark) ?? 0) + count)
  }
  self.hashes.set(summary.seed, summary.traceHash)
  if (summary.violation === undefined) return
  self.failed += 1
  if (summary.seed < (self.firstFailure?.seed ?? Infinity)) self.firstFailure = summary
}

const HASH_DIGITS = 16

/**
 * The hash of all runs. For a single seed this is the hash of its trace, and for many seeds the
 * hash of their hashes, in the order of the seeds.
 */
export const traceHash = ({ hashes }: Tally): string => {
  const [only] = hashes.values()
  if (hashes.size === 1 && only !== undefined) return only
  const digest = createHash("sha256")
  for (const seed of [...hashes.keys()].sort((a, b) => a - b)) digest.update(hashes.get(seed)!)
  return digest.digest("hex").slice(0, HASH_DIGITS)
}

/**
 * The coverage marks (sim/engine/Marks.ts) that were hit, sorted by name, and how often each was.
 */
export const marks = (self: Tally): ReadonlyArray<readonly [mark: string, count: number]> =>
  [...self.marks].filter(([, count]) => count > 0).sort(([a], [b]) => a < b ? -1 : 1)

export const missing = (self: Tally, required: ReadonlyArray<string>): ReadonlyArray<string> =>
  required.filter((mark) => (self.marks.get(mark) ?? 0) === 0)

/** The totals as JSON, which is the last line that `--json` prints. */
export const toJson = (self: Tally, wallMillis: number): string =>
  JSON.stringify({
    seeds: self.seeds,
    failed: self.failed,
    events: self.events,
    simulatedMs: Math.floor(self.simulatedMicros / 1_000),
    wallMs: Math.floor(wallMillis),
    ackedWrites: self.ackedWrites,
    marks: Object.fromEntries(marks(self)),
    traceHash: traceHash(self)
  })
