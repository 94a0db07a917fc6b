/**
 * Checks the cost of slow links, in runs whose backlog drains in time (faults/SwarmLinks.ts) and
 * whose only other faults are restarts: a leader stays until its own process ends, and no link
 * carries much more data than its receiver lacks.
 */
import * as Entries from "../../raft/Entry.ts"
import type { State } from "../../raft/State.ts"
import type { PeerMessage } from "../../wire/PeerMessage.ts"
import * as Proposal from "../../wire/Proposal.ts"
import type { World } from "../engine/World.ts"
import { nodeId } from "../faults/Scenario.ts"

/** Maximum bytes that a link may carry, as a multiple of the bytes that were lacking. */
const SENT_FACTOR = 1.25

/** Further bytes that a link may carry, for a few copies of short messages. */
const SPARE_BYTES = 16_384

/** What one process has sent to another one. */
interface Traffic {
  readonly names: Set<string>
  lackedBytes: number
  sentBytes: number
}

type Item = readonly [name: string, bytes: number]

/** The entries, chunks and forwarded writes of a message. Copies have the same name. */
const itemsOf = (message: PeerMessage): ReadonlyArray<Item> => {
  switch (message._tag) {
    case "Append":
      return message.entries.map((entry) => [`entry ${entry.index}`, Entries.sizeBytes(entry)])
    case "SnapshotChunk":
      return [[`chunk ${message.snapshot.id.index} ${message.offset}`, message.bytes.length]]
    case "Forward":
      return message.proposals.map((one) => [`write ${Proposal.decode(one)?.sequence}`, one.length])
    default:
      return []
  }
}

export class CongestionOracle {
  readonly #world: World
  readonly #untilMicros: number
  /** By sender and receiver. */
  readonly #traffic: ReadonlyArray<Array<Traffic | undefined>>

  constructor(world: World) {
    const { faults, isCongestionTest = false, network, nodes, safetyMicros } = world.scenario
    const applies = isCongestionTest && network.bytesPerSecond !== undefined &&
      network.dropPerMille + network.reorderPerMille === 0 &&
      faults.every(({ trouble: { _tag } }) => _tag === "Throttle" || _tag === "Kill")
    this.#world = world
    this.#untilMicros = applies ? safetyMicros : 0
    this.#traffic = Array.from({ length: nodes }, () => [])
  }

  /** A process has started or ended, so what was on its links is lacking again. */
  connectionsLost(node: number): void {
    this.#traffic[node]!.length = 0
    for (const ofSender of this.#traffic) ofSender[node] = undefined
  }

  observe(node: number, before: State | undefined, { role }: State): void {
    if (this.#world.nowMicros >= this.#untilMicros) return
    // Until it has committed an entry, a leader may still lose to a rival of the same election.
    if (before?.role !== "Leader" || before.commit < before.termStart || role === "Leader") return
    this.#world.violate(
      "stable-leader",
      `${nodeId(node)} has lost the leadership of term ${before.term} only because links are slow`
    )
  }

  sent(from: number, to: number, message: PeerMessage): void {
    if (this.#world.nowMicros >= this.#untilMicros) return
    const traffic = this.#traffic[from]![to] ??= { names: new Set(), lackedBytes: 0, sentBytes: 0 }
    for (const [name, bytes] of itemsOf(message)) {
      traffic.sentBytes += bytes
      if (!traffic.names.has(name)) traffic.lackedBytes += bytes
      traffic.names.add(name)
    }
    const { lackedBytes, sentBytes } = traffic
    if (sentBytes <= SENT_FACTOR * lackedBytes + SPARE_BYTES) return
    this.#world.violate(
      "no-flood",
      `${nodeId(from)} has sent ${sentBytes} bytes to ${nodeId(to)}, which lacked ${lackedBytes}`
    )
  }
}
