/**
 * Schedulers on which a fiber never runs inside the code that wakes it.
 *
 * Effect continues a fiber within the call that resumes or interrupts it, and asks no scheduler. A
 * fiber would then run in the middle of a node's turn, or in a simulated process that is paused or
 * has crashed. But Effect asks `shouldYield` before the first operation. So these schedulers make a
 * woken fiber yield at once, and it continues in a task.
 *
 * Effect does not promise to ask at that moment. So `asTurn` asserts the rule for each turn, and
 * `holdsBackFibers` tries it before a node starts.
 */
import { Deferred, Effect, Scheduler } from "effect"

export type Task = () => void

/** Takes a task to run it later. `owner` is the same for all tasks of one fiber. */
export type Enqueue = (task: Task, priority: number, owner: object) => void

/** The dispatcher whose task is running. */
let running: Dispatcher | undefined

/** The turn of a node that is running. */
let turn: { hasResumedFiber: boolean } | undefined

/** Effect makes one for each fiber. */
class Dispatcher implements Scheduler.SchedulerDispatcher {
  readonly #enqueue: Enqueue
  #hasBegun = false
  /** The turn that has started the fiber, and in which it may run until its first wait. */
  #firstTurn: typeof turn

  constructor(enqueue: Enqueue) {
    this.#enqueue = enqueue
  }

  scheduleTask(task: Task, priority: number): void {
    this.#enqueue(() => Dispatcher.#run(this, task), priority, this)
  }

  /** Only `Effect.runSync` flushes, and it has a scheduler of its own. */
  flush(): void {}

  /** A new fiber is not held back: Effect relies on the start of those that it starts at once. */
  mustWait(operations: number): boolean {
    if (!this.#hasBegun) [this.#hasBegun, this.#firstTurn] = [true, turn]
    else if (operations === 1 && running !== this) return true
    if (turn !== undefined && turn !== this.#firstTurn) turn.hasResumedFiber = true
    return false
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
    currentDispatcher instanceof Dispatcher && currentDispatcher.mustWait(currentOpCount) ||
    currentOpCount >= cache.maxOpsBeforeYield
})

/** Runs work that is no fiber on the current scheduler. */
export const dispatcher: Effect.Effect<Scheduler.SchedulerDispatcher> = Effect.map(
  Scheduler.Scheduler,
  (current) => current.makeDispatcher()
)

/** Runs a turn of a node. Throws if it is inside another turn, or if a fiber continues in it. */
export const asTurn = <A>(work: () => A): A => {
  if (turn !== undefined) throw new Error("a turn of a node began inside another turn")
  turn = { hasResumedFiber: false }
  try {
    const result = work()
    if (turn.hasResumedFiber) throw new Error("a fiber continued inside a turn of a node")
    return result
  } finally {
    turn = undefined
  }
}

/** Whether, with this release of Effect, a woken and an interrupted fiber wait for their tasks. */
export const holdsBackFibers = (): boolean => {
  const tasks: Array<Task> = []
  const options = { scheduler: scheduler((task) => tasks.push(task)) }
  const done = Deferred.makeUnsafe<void>()
  let continued = 0
  const count = (): Effect.Effect<void> => {
    continued++
    return Effect.void
  }
  Effect.runFork(Effect.flatMap(Deferred.await(done), count), options)
  Effect.runFork(Effect.onInterrupt(Effect.never, count), options).interruptUnsafe()
  Deferred.doneUnsafe(done, Effect.void)
  const haveWaited = continued === 0
  for (const task of tasks) task()
  return haveWaited && continued === 2
}
