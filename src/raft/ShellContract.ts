/**
 * Checks the events that the Raft core receives from its shell, the code that runs the core
 * (Action.ts). For example, the shell must not report a write as durable that the core never
 * requested. `Raft.step` ignores such a report, and so hides the shell's bug. A node therefore
 * checks each event first (Assertions.ts).
 */
import type { EntryId as Id } from "./EntryId.ts"
import * as EntryId from "./EntryId.ts"
import type { Event } from "./Event.ts"
import type { State } from "./State.ts"

/**
 * Describes how the event breaks the contract; undefined if it does not. Late and repeated reports
 * are allowed.
 */
export const breachOf = (state: State, event: Event): string | undefined => {
  switch (event._tag) {
    case "Tick": {
      const least = event.heldUp === true ? 0 : 1
      if (Number.isSafeInteger(event.count) && event.count >= least) return undefined
      return `the shell reports that ${event.count} ticks have passed`
    }
    case "Persisted":
      if (Number.isSafeInteger(event.seq) && event.seq <= state.seq) return undefined
      return `the shell says write ${event.seq} is durable, but the last write is ${state.seq}`
    case "Applied":
      if (event.abandonsRest === true && state.log.base.index < state.applying) {
        return `the shell abandons entry ${state.applying}, which no snapshot has replaced`
      }
      if (Number.isSafeInteger(event.index) && event.index <= state.applying) return undefined
      return `the shell applied entry ${event.index}, but got only up to entry ${state.applying}`
    case "SnapshotTaken":
      return unrequested(state, event.snapshot.id)
    case "SnapshotNotTaken":
      return unrequested(state, event.id)
    case "ChunkStored": {
      const { offset, snapshot: { sizeBytes }, upTo } = event
      if (offset >= 0 && offset < upTo && upTo <= sizeBytes) return undefined
      return `the shell stored bytes ${offset} to ${upTo} of a snapshot of ${sizeBytes} bytes`
    }
    case "EntriesRead":
    case "EntriesNotRead":
      if (state.readBack[event.reader] === "Reading") return undefined
      return `the shell reports a read of the log for ${event.reader}, but none is under way`
    default:
      return undefined
  }
}

const unrequested = ({ snapshots: { taking } }: State, id: Id): string | undefined => {
  if (taking !== undefined && EntryId.equals(taking.id, id)) return undefined
  const requested = taking === undefined ? "none" : `one up to entry ${taking.id.index}`
  return `the shell reports a snapshot up to entry ${id.index}, but the core requested ${requested}`
}
