/**
 * The queue of a node's inputs. The node processes them in turns (Loop.ts): one turn takes all
 * inputs that have arrived. Effect's scheduler runs turns as tasks, in alternation with the fibers.
 * A fiber for the turns would be slower, because waking a fiber takes longer than running a task.
 */
import { Effect, FiberRef } from "effect"
import type { Scheduler } from "effect"
import type { Input } from "./Input.js"

/** Scheduler priority of the task that processes inputs: Effect's default, as for fibers. */
const PRIORITY = 0

/** Processes inputs. Returns the effect with which the node ends, or undefined to continue. */
export type Turn<E> = (inputs: ReadonlyArray<Input>) => Effect.Effect<never, E> | undefined

export class Inbox {
  readonly #scheduler: Scheduler.Scheduler
  #inputs: Array<Input> = []
  #take: (() => void) | undefined
  #isScheduled = false

  constructor(scheduler: Scheduler.Scheduler) {
    this.#scheduler = scheduler
  }

  offer(input: Input): void {
    this.#inputs.push(input)
    this.#schedule()
  }

  /** Removes and returns the inputs that are not processed yet. */
  takeAll(): ReadonlyArray<Input> {
    const inputs = this.#inputs
    this.#inputs = []
    return inputs
  }

  /** Calls `turn` with each batch of inputs, until a call ends the node or throws. */
  run<E>(turn: Turn<E>): Effect.Effect<never, E> {
    return Effect.async((resume) => {
      const end = (ending: Effect.Effect<never, E>): void => {
        this.#take = undefined
        resume(ending)
      }
      this.#take = () => {
        try {
          const ending = turn(this.takeAll())
          if (ending !== undefined) end(ending)
        } catch (defect) {
          end(Effect.die(defect))
        }
      }
      this.#schedule()
      return Effect.sync(() => void (this.#take = undefined))
    })
  }

  #schedule(): void {
    if (this.#isScheduled || this.#take === undefined || this.#inputs.length === 0) return
    this.#isScheduled = true
    this.#scheduler.scheduleTask(() => {
      this.#isScheduled = false
      this.#take?.()
    }, PRIORITY)
  }
}

export const make: Effect.Effect<Inbox> = Effect.map(
  FiberRef.get(FiberRef.currentScheduler),
  (scheduler) => new Inbox(scheduler)
)
