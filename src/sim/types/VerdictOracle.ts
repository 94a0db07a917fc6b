/**
 * Checks that nothing depends on the verdict of a long script while the verdict can still be lost.
 * The next leader could then decide otherwise, but that needs too many faults at once for a run to
 * wait for it.
 */
import * as Command from "../../contract/Command.ts"
import type { State } from "../../raft/State.ts"
import type { Committed } from "../Application.ts"
import type { World } from "../engine/World.ts"
import { nodeId } from "../faults/Scenario.ts"
import type { DurableState } from "../oracles/DurableState.ts"

/** Called when a node decides a trial by the verdict at `index`. */
export const checkUsed = (
  world: World,
  node: number,
  index: number,
  state: State | undefined
): void => {
  if (state === undefined || index <= state.commit) return
  world.violate(
    "verdict-is-committed",
    `${nodeId(node)} decides a script by the verdict at index ${index}, although its commit ` +
      `index is ${state.commit}`
  )
}

/**
 * Called when a node sends a part of its snapshot up to `upTo`. If logs are synced once a second, a
 * power cut could take a committed verdict from all of them, while the snapshot shows its script.
 */
export const checkSent = (
  world: World,
  node: number,
  upTo: number,
  durable: DurableState,
  committed: ReadonlyArray<Committed>
): void => {
  // The record that names a snapshot is synced, and with it all of the log.
  if (world.scenario.sync === undefined || durable.snapshot.index >= upTo) return
  for (const { command, index } of committed) {
    const verdict = index > upTo ? Command.decode(command) : undefined
    if (verdict?._tag !== "Verdict" || verdict.index > upTo) continue
    return world.violate(
      "verdict-is-synced",
      `${nodeId(node)} sends a snapshot with the script at index ${verdict.index}, although its ` +
        `verdict at index ${index} may not be synced`
    )
  }
}
