/**
 * Checks a leader that transfers its leadership. It must not append new entries. It must send
 * `TimeoutNow` only to a node that has its whole log. If the transfer fails, the leader must give
 * it up and continue to lead.
 */
import * as Log from "../../raft/Log.ts"
import type { State } from "../../raft/State.ts"
import type { World } from "../engine/World.ts"
import { nodeId } from "../faults/Scenario.ts"
import type { DurableState } from "./DurableState.ts"

/** How long a transfer may take before it has succeeded or was given up, in election timeouts. */
const LIMIT_TIMEOUTS = 2

/** The same with all extensions. process/ExtensionOracle.ts checks the reason for each. */
const EXTENDED_TIMEOUTS = 30

export class TransferOracle {
  readonly #world: World
  readonly #durable: ReadonlyArray<DurableState>
  /** By node: when its current transfer began, in ticks of the node's clock. */
  readonly #beganAt = new Map<number, number>()
  /** By node: when that transfer got its latest deadline. */
  readonly #since = new Map<number, number>()

  constructor(world: World, durable: ReadonlyArray<DurableState>) {
    this.#world = world
    this.#durable = durable
  }

  observe(node: number, before: State | undefined, state: State): void {
    const { config, log, now, role, term, transfer } = state
    const isSame = before?.transfer !== undefined && before.transfer.ref === transfer?.ref &&
      before.term === term
    if (role !== "Leader" || transfer === undefined) {
      this.#since.delete(node)
      return
    }
    if (before?.transfer !== transfer) this.#since.set(node, now)
    if (isSame) this.#checkExtension(node, before, state)
    if (!isSame) {
      this.#beganAt.set(node, now)
      this.#checkTarget(node, state)
    } else if (log.last > before.log.last) {
      this.#world.violate(
        "transfer-holds-still",
        `${nodeId(node)} appends entry ${log.last} while it transfers leadership to ${transfer.to}`
      )
    }
    const since = this.#since.get(node) ?? now
    // Use the time before this step, because one step may advance the clock by many ticks.
    if (before !== undefined && before.now - since > LIMIT_TIMEOUTS * config.electionTimeoutTicks) {
      this.#world.violate(
        "transfer-ends",
        `${nodeId(node)} has not ended its transfer to ${transfer.to} after ${now - since} ticks`
      )
    }
  }

  #checkExtension(node: number, before: State, { config, transfer }: State): void {
    const { deadlineAt, to } = transfer!
    if (deadlineAt <= before.transfer!.deadlineAt) return
    const latestAt = this.#beganAt.get(node)! + EXTENDED_TIMEOUTS * config.electionTimeoutTicks
    if (deadlineAt <= latestAt) return
    this.#world.violate("transfer-ends", `${nodeId(node)} extends its transfer to ${to} too far`)
  }

  #checkTarget(node: number, { configuration: { voters }, transfer }: State): void {
    if (transfer === undefined || voters.includes(transfer.to)) return
    this.#world.violate(
      "transfer-to-voter",
      `${nodeId(node)} transfers leadership to ${transfer.to}, which is not a voter`
    )
  }

  /** Checks a `TimeoutNow` message. `state` is the state of the node that sends it. */
  timeoutNowSent(from: number, to: number, state: State | undefined): void {
    // Skip the check if the sender no longer transfers its leadership: it may have given up the
    // transfer or stepped down in the same step.
    if (state?.role !== "Leader" || state.transfer === undefined) return
    // Skip the check after changes that the leader cannot know of: the disk of the target was
    // replaced, a power cut has removed the end of the target's log, or a later leader has replaced
    // the target's entries.
    const { hardState, hasLostEntries, wasWiped } = this.#durable[to]!
    if (wasWiped || hasLostEntries || hardState.term > state.term) return
    const { log, transfer } = state
    const holds = this.#durable[to]!.termAt(log.last) === Log.termAt(log, log.last)
    if (transfer.to === nodeId(to) && holds) return
    this.#world.violate(
      "transfer-up-to-date",
      `${nodeId(from)} sends TimeoutNow to ${nodeId(to)}, which is not the target of the ` +
        `transfer or does not hold all entries up to ${log.last}`
    )
  }
}
