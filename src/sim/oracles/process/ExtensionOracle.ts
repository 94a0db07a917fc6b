/**
 * Checks that a leader extends a transfer only while the target receives or stores its data. Data
 * from the target counts only if the target's answers may be waiting behind it.
 */
import type { NodeId } from "../../../raft/Event.ts"
import type { World } from "../../engine/World.ts"
import { hasStored, isReceipt } from "./AbdicationOracle.ts"
import type { StepOracle, Stepped } from "./StepOracle.ts"

/**
 * Maximum number of election timeouts from the target's last progress to the end of an extension.
 */
const STALL_TIMEOUTS = 3

/** With `Limits.aheadBytes`, a follower also sends receipts when it has all that was sent. */
const waitsForDisk = ({ before: { config, progress }, event }: Stepped): boolean => {
  if (event._tag !== "Receive" || event.message._tag !== "HeartbeatResponse") return false
  const sent = progress[event.from]
  return config.limits.aheadBytes > 0 && sent?.mode === "Replicate" &&
    event.message.verifiedTo >= sent.next - 1
}

export const make = (world: World): StepOracle => {
  /** By peer, in ticks: its last progress, its last data, and its last answer to a new round. */
  const peers = new Map<NodeId, { movedAt: number; sentAt: number; answeredAt?: number }>()
  const peer = (id: NodeId) => peers.getOrInsert(id, { movedAt: -Infinity, sentAt: -Infinity })

  const check = (stepped: Stepped): void => {
    const { after: { config, now, progress, role, transfer }, before, event } = stepped
    if (role !== "Leader") return peers.clear()
    if (event._tag === "DataArrived") peer(event.from).sentAt = now
    if (event._tag === "Receive") {
      const { from } = event
      const isReceiving = isReceipt(stepped) && !waitsForDisk(stepped)
      if (hasStored(stepped, from) || isReceiving) peer(from).movedAt = now
      if ((progress[from]?.round ?? 0) > (before.progress[from]?.round ?? 0)) {
        peer(from).answeredAt = now
      }
    }
    if (transfer === undefined || before.transfer === undefined) return
    const { deadlineAt, ref, to } = transfer
    if (ref !== before.transfer.ref || deadlineAt <= before.transfer.deadlineAt) return
    const { answeredAt, movedAt, sentAt } = peer(to)
    const isDelayed = answeredAt !== undefined && now - answeredAt > config.heartbeatTicks
    const since = isDelayed ? Math.max(movedAt, sentAt) : movedAt
    if (deadlineAt <= since + STALL_TIMEOUTS * config.electionTimeoutTicks) return
    world.violate("transfer-ends", `${config.id} extends its transfer to ${to}, which is stuck`)
  }
  return { check }
}
