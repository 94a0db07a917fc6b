/**
 * Checks that a leader logs no command of a client that its full store would refuse, while the
 * values of `cached` can still make room (docs/adr/0012-memory.md). The exceptions are commands in
 * front of the renewal of a lease, commands during a trial, and those that were held for too long.
 */
import * as Command from "../../../contract/Command.ts"
import * as Log from "../../../raft/Log.ts"
import type { Machine } from "../../Application.ts"
import type { World } from "../../engine/World.ts"
import type { StepOracle } from "./StepOracle.ts"

/** The documented limit of a hold, which is two seconds. */
const HOLD_TICKS = 200

const isRenewal = (bytes: Uint8Array): boolean => {
  const command = Command.decode(bytes)
  return command?._tag === "Once" ? isRenewal(command.command) : command?._tag === "RenewLeases"
}

export const make = (world: World, { shedding, store, trials }: Machine): StepOracle => {
  /** When this node last logged commands with room to spare. No hold has begun before that. */
  let roomAt = -Infinity
  // The batch may lack the renewal that it was formed for, as when that is a duplicate.
  let hasFoundRenewal = false
  if (shedding !== undefined) {
    const { isUrgent } = shedding
    Object.assign(shedding, {
      isUrgent: (command: Uint8Array): boolean => {
        hasFoundRenewal ||= isRenewal(command)
        return isUrgent(command)
      }
    })
  }
  return {
    check: ({ before: { applied, config, log, now, role }, event }) => {
      const isForRenewal = hasFoundRenewal
      hasFoundRenewal = false
      if (store?.memory.policy !== "noeviction" || role !== "Leader") return
      // Verdicts have no `together`, and it counts the chores and the first command.
      if (event._tag !== "Propose" || event.together === undefined) return
      if (event.items.length < event.together || trials?.current() !== undefined) return
      const { limitBytes, memory, ownKeys: { ttls }, shares, usedBytes } = store
      // A small heap can begin a hold, too.
      if (memory.heapLimitBytes !== undefined) return
      const hasRoom = usedBytes < Math.min(limitBytes || Infinity, shares.keysBytes)
      if (hasRoom && applied === Log.lastId(log).index) roomAt = now
      const allowedBytes = Math.min(memory.limitBytes || Infinity, shares.keysBytes)
      const canMakeRoom = ttls.reloadableCount > 0 &&
        usedBytes - ttls.reloadableBytes <= allowedBytes
      if (!store.isFull || !canMakeRoom || now >= roomAt + HOLD_TICKS) return
      if (isForRenewal) return
      world.violate(
        "waits-for-eviction",
        `${config.id} logs commands while its store is full, and has ${ttls.reloadableBytes} ` +
          "bytes that it can evict"
      )
    }
  }
}
