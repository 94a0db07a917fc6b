/**
 * The queue of a node's inputs. The node processes them in batches, called turns (Loop.ts). A turn
 * takes all inputs that have arrived. Each turn is a task of Effect's scheduler, which also runs
 * the fibers. A task is used because it is faster than waking a fiber.
 */
import { Effect, type Scheduler } from "effect"
import * as Tasks from "../service/Tasks.ts"
import type { Input } from "./Input.ts"

/** Scheduler priority of the task that processes inputs: Effect's default, as for fibers. */
const PRIORITY = 0

/** Processes inputs. Returns the effect with which the node ends, or undefined to continue. */
export type Turn<E> = (inputs: ReadonlyArray<Input>) => Effect.Effect<never, E> | undefined

export class Inbox {
  readonly #dispatcher: Scheduler.SchedulerDispatcher
  #inputs: Array<Input> = []
  #take: (() => void) | undefined
  #isScheduled = false

  constructor(dispatcher: Scheduler.SchedulerDispatcher) {
    this.#dispatcher = dispatcher
  }

  offer(input: Input): void {
    this.#inputs.push(input)
    this.#schedule()
  }

  /** Runs a turn without the scheduler. It must not be called within a turn. */
  turnNow(): void {
    this.#take?.()
  }

  takeAll(): ReadonlyArray<Input> {
    const inputs = this.#inputs
    this.#inputs = []
    return inputs
  }

  /** Calls `turn` with each batch of inputs, until a call ends the node or throws. */
  run<E>(turn: Turn<E>): Effect.Effect<never, E> {
    return Effect.callback((resume) => {
      const end = (ending: Effect.Effect<never, E>): void => {
        this.#take = undefined
        resume(ending)
      }
      this.#take = () => {
        try {
          const ending = Tasks.asTurn(() => turn(this.takeAll()))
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
    this.#dispatcher.scheduleTask(() => {
      this.#isScheduled = false
      this.#take?.()
    }, PRIORITY)
  }
}

export const make: Effect.Effect<Inbox> = Effect.map(
  Tasks.dispatcher,
  (dispatcher) => new Inbox(dispatcher)
)
