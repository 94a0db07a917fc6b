/**
 * Checks that a node adds no commands to its log while more than a snapshot's worth of committed
 * entries wait on its disk (docs/adr/0042-tail-of-the-log.md).
 */
import * as Log from "../../../raft/Log.ts"
import type { State } from "../../../raft/State.ts"
import type { Machine } from "../../Application.ts"
import type { World } from "../../engine/World.ts"
import type { StepOracle, Stepped } from "./StepOracle.ts"

export class BacklogOracle implements StepOracle {
  readonly #world: World
  readonly #trials: Machine["trials"]

  constructor(world: World, trials?: Machine["trials"]) {
    this.#world = world
    this.#trials = trials
  }

  /** A script that waits for its verdict lifts the bound, because the verdict is an entry. */
  isFull({ applied, commit, log, snapshots: { latest } }: State): boolean {
    const bytes = Log.rangeBytes(log, applied + 1, Math.min(commit, log.unloaded))
    return bytes > Math.max(this.#world.scenario.limits.snapshotBytes, latest.sizeBytes) &&
      this.#trials?.current()?.isDecided !== false
  }

  check({ after, before, event }: Stepped): void {
    if (event._tag === "Tick" && this.isFull(before)) {
      this.#world.marks.hit("node too far behind to take entries")
    }
    const bringsCommands = event._tag === "Propose" ||
      (event._tag === "Receive" && event.message._tag === "Append")
    if (!bringsCommands || after.log.last <= before.log.last || !this.isFull(before)) return
    this.#world.violate(
      "log-is-bounded",
      `${before.config.id} takes entry ${after.log.last}, although it has applied only ` +
        `${before.applied} of ${before.commit} committed ones`
    )
  }
}
