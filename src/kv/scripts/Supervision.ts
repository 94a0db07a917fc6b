/**
 * Runs a script so that it ends by itself or changes nothing. A long one is put on trial
 * (Trial.ts). Whether that happens depends on its count alone. Where this replica stops it, and
 * whether it has the memory, depends on the replica, so none of that may show in the result.
 */
import type { StepsTo } from "../../base/Steps.ts"
import * as Levels from "../../contract/Levels.ts"
import type { Context } from "../commands/DataCommand.ts"
import type { Meter } from "../lua/Meter.ts"
import { ceilingOf } from "../store/Eviction.ts"
import type { Undo } from "../store/Undo.ts"
import type { MemoryGuard, Outcome, Subject } from "./Trial.ts"
import { Trial } from "./Trial.ts"

export type Stop = Exclude<Outcome, "Keep">

/** One run of the script from its beginning. Returns undefined if the meter has ended it. */
export type Attempt<A> = () => StepsTo<A | undefined>

/** Why the meter has ended a run. */
export const stopBy = ({ limit, spent }: Meter): "Memory" | "Work" =>
  spent > limit ? "Work" : "Memory"

export class Supervision {
  readonly #subject: Subject
  readonly #meter: Meter
  readonly #context: Context
  readonly #beforeBytes: number
  #trial: Trial | undefined
  #guard: MemoryGuard | undefined
  #isShortOfMemory = false

  constructor(subject: Subject, meter: Meter, context: Context) {
    this.#subject = subject
    this.#meter = meter
    this.#context = context
    this.#beforeBytes = context.store.shared.usedBytes
  }

  /** Returns the result of the script, or why it was stopped. */
  *run<A extends object>(attempt: Attempt<A>): StepsTo<A | Stop> {
    const meter = this.#meter
    const { scripts, store } = this.#context
    const { spent, adjustment } = meter
    let result = yield* this.#guarded(attempt(), store.shared.beginUndo())
    const finding = result === undefined ? stopBy(meter) : "Keep"
    const trial = this.#trial
    if (trial !== undefined) trial.finding = finding
    while (trial?.isWaiting === true) yield
    const outcome = trial?.outcome ?? finding
    yield* store.shared.endUndo(outcome === "Keep" && finding === "Keep")
    if (outcome === "Keep" && finding !== "Keep") {
      // The leader had the memory. This run needs less than that, because it saves nothing.
      meter.pauseAt = meter.spent = spent
      meter.adjustment = adjustment
      meter.hasRoom = () => true
      result = yield* attempt()
    }
    if (trial !== undefined) scripts!.triedBytes = meter.total
    store.shared.trials.current = undefined
    return outcome === "Keep" ? result! : outcome
  }

  /** Runs `steps` to their end, unless memory is short or a verdict stops them. */
  *#guarded<A>(steps: StepsTo<A | undefined>, undo: Undo): StepsTo<A | undefined> {
    this.#meter.hasRoom = (bytes) => this.#hasRoom(bytes)
    for (let step = steps.next();; step = steps.next()) {
      const outcome = this.#trialIfLong()?.outcome
      if (step.done === true) return step.value
      // What its transaction has saved differs between replicas, so it counts only on trial.
      const isFull = this.#trial !== undefined && undo.isFull
      if ((outcome ?? "Keep") !== "Keep" || isFull || !this.#hasRoom(undo.growthBytes)) {
        steps.return(undefined)
        return undefined
      }
      yield
    }
  }

  /** A script that is not on trial always has room, because it must end alike on all replicas. */
  #hasRoom(bytes: number): boolean {
    if (this.#trialIfLong() === undefined) return true
    this.#guard ??= this.#context.store.shared.trials.guardMemory()
    this.#isShortOfMemory ||= this.#hasOutgrown() || !this.#guard(bytes)
    return !this.#isShortOfMemory
  }

  /** The guard misses copies of a long value, which share its memory until the next restart. */
  #hasOutgrown(): boolean {
    const { limits, shared } = this.#context.store
    return shared.usedBytes > Math.max(this.#beforeBytes, ceilingOf(shared) + limits.excessBytes)
  }

  #trialIfLong(): Trial | undefined {
    const { index, scripts, store: { limits, shared: { trials } } } = this.#context
    const isLong = this.#meter.total - scripts!.triedBytes > limits.trialBytes
    if (this.#trial !== undefined || !isLong) return this.#trial
    const ordinal = scripts!.trials++
    const { featureLevel, shared } = this.#context.store
    const clients = featureLevel >= Levels.CHECKS ? shared.clients : undefined
    this.#trial = new Trial(trials, { index, ordinal, ...this.#subject }, clients)
    return trials.current = this.#trial
  }
}
