/**
 * Schedulers on which a fiber never runs inside the code that wakes it.
 *
 * Effect continues a fiber within the call that resumes or interrupts it, and asks no scheduler. A
 * fiber would then run in the middle of a node's turn, or in a simulated process that is paused or
 * has crashed. But Effect asks `shouldYield` before the first operation. So these schedulers make a
 * woken fiber yield at once, and it continues in a task.
 */
import { Effect, Scheduler } from "effect"

export type Task = () => void

/** Takes a task to run it later. `owner` is the same for all tasks of one fiber. */
export type Enqueue = (task: Task, priority: number, owner: object) => void

/** The dispatcher whose task is running. */
let running: Dispatcher | undefined

/** Effect makes one for each fiber. */
class Dispatcher implements Scheduler.SchedulerDispatcher {
  readonly #enqueue: Enqueue
  #hasBegun = false

  constructor(enqueue: Enqueue) {
    this.#enqueue = enqueue
  }

  scheduleTask(task: Task, priority: number): void {
    this.#enqueue(() => Dispatcher.#run(this, task), priority, this)
  }

  /** Only `Effect.runSync` flushes, and it has a scheduler of its own. */
  flush(): void {}

  /** A new fiber is not held back: Effect relies on the start of those that it starts at once. */
  isWoken(operations: number): boolean {
    const hadBegun = this.#hasBegun
    this.#hasBegun = true
    return operations === 1 && hadBegun && running !== this
  }

  static #run(dispatcher: Dispatcher, task: Task): void {
    const outer = running
    running = dispatcher
    try {
      task()
    } finally {
      running = outer
    }
  }
}

export const scheduler = (
  enqueue: Enqueue,
  executionMode: Scheduler.Scheduler["executionMode"] = "async"
): Scheduler.Scheduler => ({
  executionMode,
  makeDispatcher: () => new Dispatcher(enqueue),
  shouldYield: ({ cache, currentDispatcher, currentOpCount }) =>
    currentDispatcher instanceof Dispatcher && currentDispatcher.isWoken(currentOpCount) ||
    currentOpCount >= cache.maxOpsBeforeYield
})

/** Runs work that is no fiber on the current scheduler. */
export const dispatcher: Effect.Effect<Scheduler.SchedulerDispatcher> = Effect.map(
  Scheduler.Scheduler,
  (current) => current.makeDispatcher()
)
