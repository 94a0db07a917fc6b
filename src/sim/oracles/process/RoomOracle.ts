/**
 * Checks that a leader logs no command of a client that its full store would refuse, while the
 * values of `cached` can still make room (docs/adr/0012-memory.md). The exceptions are commands in
 * front of the renewal of a lease, commands during a trial, and those that were held for too long.
 */
import * as Command from "../../../contract/Command.ts"
import * as Log from "../../../raft/Log.ts"
import type { Network } from "../../../service/Network.ts"
import * as PeerMessage from "../../../wire/PeerMessage.ts"
import * as Proposal from "../../../wire/Proposal.ts"
import type { Machine } from "../../Application.ts"
import type { World } from "../../engine/World.ts"
import type { StepOracle } from "./StepOracle.ts"

/** The documented limit of a hold, which is two seconds. */
const HOLD_TICKS = 200

const isRenewal = (bytes: Uint8Array): boolean => {
  const command = Command.decode(bytes)
  return command?._tag === "Once" ? isRenewal(command.command) : command?._tag === "RenewLeases"
}

/** The leader may shed the value of a proposal, so its bytes do not identify it. */
const idOf = (bytes: Uint8Array): string => {
  const { client, epoch, sequence } = Proposal.decode(bytes) ?? {}
  return `${client} ${epoch} ${sequence}`
}

export interface RoomOracle extends StepOracle {
  readonly watch: (network: Network["Service"]) => Network["Service"]
}

export const make = (world: World, { shedding, store, trials }: Machine): RoomOracle => {
  let ticks = 0
  /** When each forwarded proposal first arrived. A hold of one also ends after its own time. */
  const arrivals = new Map<string, number>()
  const arrived = (payload: Uint8Array): void => {
    if (world.scenario.memory.length === 0) return
    for (const message of PeerMessage.decode(payload) ?? []) {
      if (message._tag !== "Forward") continue
      for (const proposal of message.proposals) arrivals.getOrInsert(idOf(proposal), ticks)
    }
  }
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
    watch: (network) => ({
      ...network,
      run: (receiver, self) =>
        network.run({
          ...receiver,
          received: (from, payload) => {
            arrived(payload)
            receiver.received(from, payload)
          }
        }, self)
    }),
    check: ({ before: { applied, config, log, now, role }, after, event }) => {
      ticks = after.now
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
      const isOverdue = ({ bytes }: { readonly bytes: Uint8Array }): boolean =>
        now >= (arrivals.get(idOf(bytes)) ?? Infinity) + HOLD_TICKS
      if (isForRenewal || event.items.slice(event.together - 1).every(isOverdue)) return
      world.violate(
        "waits-for-eviction",
        `${config.id} logs commands while its store is full, and has ${ttls.reloadableBytes} ` +
          "bytes that it can evict"
      )
    }
  }
}
