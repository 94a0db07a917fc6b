/** Describes faults in words, for traces and reports. */
import type { CrashPoint, FaultKind, Link } from "./Scenario.ts"
import { nodeId } from "./Scenario.ts"

const linksText = (links: ReadonlyArray<Link>): string =>
  links.map(([from, to]) => `${nodeId(from)} to ${nodeId(to)}`).join(", ")

const DIRECTIONS = { both: "", in: ": it receives nothing", out: ": it cannot send" } as const

const GROUPS = { learners: "learners", incoming: "new voters", outgoing: "old voters" } as const

const CRASH_POINTS: Readonly<Record<CrashPoint, string>> = {
  any: "",
  writing: " while it writes",
  synced: " after a sync, before it notifies other nodes",
  installing: " while it receives a snapshot"
}

export const describe = (kind: FaultKind): string => {
  if (kind._tag === "Cut") return `links cut: ${linksText(kind.links)}`
  if (kind._tag === "Reset") {
    return `connections lost${kind.isRefused ? " and refused" : ""}: ${linksText(kind.links)}`
  }
  if (kind._tag === "Clog") return `links clogged: ${linksText(kind.links)}`
  if (kind._tag === "Echo") return `old messages arrive again: ${linksText(kind.links)}`
  if (kind._tag === "Throttle") {
    return `links carry ${kind.bytesPerSecond} bytes a second: ${linksText(kind.links)}`
  }
  const name = typeof kind.node === "string" ? `the ${kind.node}` : nodeId(kind.node)
  switch (kind._tag) {
    case "Isolate":
      return `${name} is cut off${DIRECTIONS[kind.direction]}`
    case "Strand":
      return `${name} is cut off together with its ${GROUPS[kind.beside]}`
    case "Crash":
      return `${name} loses power${CRASH_POINTS[kind.while]}`
    case "Kill":
      return `${name} is killed${CRASH_POINTS[kind.while]}`
    case "Stop":
      return `${name} is asked to stop`
    case "Pause":
      return `${name} is paused`
    case "Busy":
      return `the event loop of ${name} is blocked`
    case "Stall":
      return `the disk of ${name} stalls`
    case "Full":
      return `the disk of ${name} has ${kind.bytes} bytes left`
    case "SyncError":
      return `the next fsync of ${name} fails`
    case "Transfer":
      return kind.to === "chosen"
        ? `an operator asks ${name} for a leadership transfer to any node`
        : `an operator asks ${name} to transfer leadership to ${nodeId(kind.to)}`
    case "ChangeMembers": {
      const what = [
        ...(kind.add > 0 ? [`add ${kind.add}`] : []),
        ...(kind.remove > 0 ? [`remove ${kind.remove}`] : [])
      ]
      return `an operator asks ${name} to change the members: ${what.join(", ")}`
    }
    case "Jump":
      return `the wall clock of ${name} jumps by ${kind.millis} ms`
    case "Rot":
      return `a bit of ${name}'s disk flips`
    case "Misdirect":
      return `a sector of ${name}'s disk was written to a wrong place`
    case "Wipe":
      return `${name}'s disk is replaced by an empty one`
    case "Restore":
      return `${name}'s data folder is copied, to be restored later`
  }
}
