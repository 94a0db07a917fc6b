/** Lets a process take time for its entries (`Scenario.applyMicros`), until the faults end. */
import type { ReportApplied } from "../../node/ApplySteps.ts"
import { WORK_BYTES_PER_MICRO } from "../../node/ApplySteps.ts"
import type { SimScheduler } from "../engine/SimScheduler.ts"
import type { World } from "../engine/World.ts"

export const make =
  (world: World, node: number, scheduler: SimScheduler): ReportApplied =>
  (applied, entries, offer) => {
    const { applyMicros = [], safetyMicros } = world.scenario
    const micros = Math.min(entries * (applyMicros[node] ?? 0), safetyMicros - world.nowMicros)
    if (micros <= 0) return offer(applied)
    const report = (): void => offer({ ...applied, workBytes: micros * WORK_BYTES_PER_MICRO })
    world.timeline.after(micros, node, "entries applied", () => scheduler.scheduleTask(report))
  }
