/**
 * Checks that a snapshot which shows a long script leaves its node only when the script's verdict
 * is synced there. If logs are synced once a second, a power cut could otherwise take the verdict
 * from all logs, and the next leader could decide otherwise than the snapshot shows. That needs too
 * many faults at once for a run to wait for it.
 */
import * as Command from "../../kv/Command.js"
import type { Committed } from "../Application.js"
import type { World } from "../engine/World.js"
import { nodeId } from "../faults/Scenario.js"
import type { DurableState } from "../oracles/DurableState.js"

/** Called when a node sends a part of its snapshot up to `upTo`. */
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
