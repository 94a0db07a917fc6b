/**
 * Records every random choice of a run (Chooser.ts), in order and in a compact form: one byte for
 * the kind of the choice, then the number that was chosen, in base 128. A replay takes the choices
 * from the log, so it does not need the strategy that made them. Replay files contain the log, and
 * the search for a smaller run that still fails (report/Shrink.ts) edits it.
 */
import * as Latin1 from "../../base/bytes/Latin1.ts"

/**
 * The kinds of random choices. A replay reads the choices of each kind separately, so that an
 * additional or missing message does not change what the disks do.
 */
export const streams = ["event", "fiber", "network", "disk", "process", "clock"] as const

/** A kind of random choice: one of `streams`. */
export type Stream = (typeof streams)[number]

/** The choices of a run, encoded. The function `decisions` of this module decodes them. */
export interface DecisionLog {
  bytes: Uint8Array
  /** Length of the used part of `bytes`. */
  sizeBytes: number
  /** Number of choices. */
  count: number
}

/**
 * One choice: `index` is the number of the option that was taken. 0 is the default, such as no
 * fault or no delay.
 */
export interface Decision {
  readonly stream: Stream
  readonly index: number
}

const FIRST_CAPACITY_BYTES = 1_024
/**
 * Maximum size of a choice: one byte for the stream, and at most five for the number, with seven
 * bits each.
 */
const DECISION_BYTES_MAX = 6

/**
 * Returns a log without choices. In a replay of it, every choice is 0, the default.
 *
 * ```ts
 * const report = Simulation.run(Swarm.draw(7), { decisions: DecisionLog.make() })
 * ```
 */
export const make = (): DecisionLog => ({
  bytes: new Uint8Array(FIRST_CAPACITY_BYTES),
  sizeBytes: 0,
  count: 0
})

const numberOf = Object.fromEntries(streams.map((stream, at) => [stream, at])) as Readonly<
  Record<Stream, number>
>

/**
 * Appends a choice to `self`.
 *
 * ```ts
 * const log = DecisionLog.make()
 * DecisionLog.add(log, "disk", 3)
 * ```
 */
export const add = (self: DecisionLog, stream: Stream, index: number): void => {
  if (self.sizeBytes + DECISION_BYTES_MAX > self.bytes.length) {
    const larger = new Uint8Array(2 * self.bytes.length)
    larger.set(self.bytes)
    self.bytes = larger
  }
  self.bytes[self.sizeBytes++] = numberOf[stream]
  let rest = index
  for (; rest >= 0x80; rest >>>= 7) self.bytes[self.sizeBytes++] = 0x80 | (rest & 0x7f)
  self.bytes[self.sizeBytes++] = rest
  self.count += 1
}

/**
 * All choices, in order.
 *
 * ```ts
 * const { decisions } = Simulation.simulate({ seed: 7 })
 * const count = DecisionLog.decisions(decisions).length
 * ```
 */
export const decisions = (self: DecisionLog): ReadonlyArray<Decision> => {
  const all: Array<Decision> = []
  let at = 0
  while (at < self.sizeBytes) {
    const stream = streams[self.bytes[at++]! % streams.length]!
    let index = 0
    for (let shift = 0; at < self.sizeBytes; shift += 7) {
      const byte = self.bytes[at++]!
      index = (index | ((byte & 0x7f) << shift)) >>> 0
      if (byte < 0x80) break
    }
    all.push({ stream, index })
  }
  return all
}

/**
 * Encodes these choices.
 *
 * ```ts
 * const log = DecisionLog.fromDecisions([{ stream: "disk", index: 3 }])
 * ```
 */
export const fromDecisions = (all: Iterable<Decision>): DecisionLog => {
  const log = make()
  for (const { index, stream } of all) add(log, stream, index)
  return log
}

/**
 * The choices of one stream, that is, of one kind, in order.
 *
 * ```ts
 * const { decisions } = Simulation.simulate({ seed: 7 })
 * const picks = DecisionLog.picksOf(decisions, "disk")
 * ```
 */
export const picksOf = (self: DecisionLog, stream: Stream): ReadonlyArray<number> =>
  decisions(self).filter((decision) => decision.stream === stream).map(({ index }) => index)

/**
 * Returns the log as Base64, without the zeros at its end: a replay takes 0 for missing choices.
 *
 * ```ts
 * const text = DecisionLog.toText(Simulation.simulate({ seed: 7 }).decisions)
 * ```
 */
export const toText = (self: DecisionLog): string => {
  const all = [...decisions(self)]
  while (all.at(-1)?.index === 0) all.pop()
  const { bytes, sizeBytes } = fromDecisions(all)
  return btoa(Latin1.decode(bytes, 0, sizeBytes))
}

/**
 * Returns the log that a Base64 text contains. Undefined if the text is not Base64.
 *
 * ```ts
 * const log = DecisionLog.fromText("AQM=")
 * ```
 */
export const fromText = (text: string): DecisionLog | undefined => {
  if (!/^[A-Za-z0-9+/]*={0,2}$/.test(text) || text.length % 4 !== 0) return undefined
  const bytes = Uint8Array.from(atob(text), (character) => character.charCodeAt(0))
  return fromDecisions(decisions({ bytes, sizeBytes: bytes.length, count: 0 }))
}
