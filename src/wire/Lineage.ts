/**
 * The last processes that have opened a data folder, each by a random id. A copy of a folder has
 * the same incarnation as the original, but does not know the processes that came after it was
 * made. So a node that has met one of those recognises the copy, even if the copy has been started
 * as often as the original (node/log/KnownPeers.ts).
 *
 * A process records its id durably before it connects to any peer. So no crash makes a folder look
 * like a copy.
 */
import * as Bytes from "./Bytes.ts"

export interface Lineage {
  /** How often the folder has been opened, including by the last of `processes`. */
  readonly start: number
  /** The ids of consecutive processes, oldest first. At least one, and at most `LIMIT`. */
  readonly processes: ReadonlyArray<string>
}

/** Maximum number of processes in a lineage. It must fit into one message of the handshake. */
export const LIMIT = 64

/** The ids of the processes of a folder that one more process has opened. */
export const append = (processes: ReadonlyArray<string>, id: string): ReadonlyArray<string> =>
  [...processes, id].slice(-LIMIT)

/**
 * How the last process of a lineage is related to that of another one. `Forked`: the two run on
 * different copies of the folder. `Unknown`: it has more starts, but does not list that many. It
 * was restarted `LIMIT` times, or by a version of the program that keeps no lineage.
 */
export type Relation = "Same" | "Later" | "Earlier" | "Forked" | "Unknown"

export const relate = (self: Lineage, to: Lineage): Relation => {
  const start = Math.min(self.start, to.start)
  const own = processAt(self, start)
  if (own === undefined) return "Unknown"
  if (own !== processAt(to, start)) return "Forked"
  if (self.start === to.start) return "Same"
  return self.start > to.start ? "Later" : "Earlier"
}

/** Whether it is certain that neither folder is a copy of the other: they began separately. */
export const isUnrelated = (self: Lineage, to: Lineage): boolean => {
  const [own, other] = [processAt(self, 1), processAt(to, 1)]
  return own !== undefined && other !== undefined && own !== other
}

const processAt = (self: Lineage, start: number): string | undefined =>
  self.processes.at(start - self.start - 1)

export const write = (writer: Bytes.Writer, { processes, start }: Lineage): void => {
  writer.integer(start)
  writer.u32(processes.length)
  for (const id of processes) writer.string(id)
}

export const read = (reader: Bytes.Reader): Lineage => {
  const start = reader.integer()
  const length = reader.u32()
  if (length === 0 || length > LIMIT) throw new Bytes.Malformed()
  return { start, processes: Array.from({ length }, () => reader.string()) }
}
