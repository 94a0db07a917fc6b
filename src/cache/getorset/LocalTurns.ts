/**
 * A queue for each key. Callers in this process that want the same key take turns, in order of
 * arrival, so that only one of them at a time asks the cluster.
 */
import { Deferred, Effect } from "effect"
import * as Wakeups from "../../access/Wakeups.ts"
import type { Key } from "../../contract/Key.ts"

/** The place of a caller in the queue of a key. */
export interface Turn {
  /** Succeeds when it is this caller's turn, or earlier with a result that `share` has passed. */
  readonly begins: Effect.Effect<string | undefined>
  /** The result that `share` has passed, also if that was after the turn had begun. */
  readonly shared: () => string | undefined
  /** Lets the next caller proceed. A second call does nothing. */
  readonly leave: () => void
}

interface Caller {
  readonly arrival: number
  readonly begins: Deferred.Deferred<string | undefined>
  shared?: string
}

export class LocalTurns {
  /** The callers of each key, the current one first. */
  readonly #queues = new Map<Key, Set<Caller>>()

  isBusy(key: Key): boolean {
    return this.#queues.has(key)
  }

  /**
   * Runs `use` with a place in the queue of the key, which it leaves at its end at the latest.
   * `arrival` numbers the caller for `share`.
   */
  within<A, E, R>(
    key: Key,
    arrival: number,
    use: (turn: Turn) => Effect.Effect<A, E, R>
  ): Effect.Effect<A, E, R> {
    return Effect.acquireUseRelease(
      Effect.sync(() => this.#join(key, arrival)),
      use,
      ({ leave }) => Effect.sync(leave)
    )
  }

  /** Ends the wait of all callers whose arrival is at most `upTo`, and gives them the result. */
  share(key: Key, upTo: number, result: string): void {
    for (const caller of this.#queues.get(key) ?? []) {
      if (caller.arrival <= upTo) begin(caller, caller.shared = result)
    }
  }

  /** Lets all callers of the key proceed at once. Later ones begin a new queue. */
  release(key: Key): void {
    for (const caller of this.#queues.get(key) ?? []) begin(caller)
    this.#queues.get(key)?.clear()
    this.#queues.delete(key)
  }

  #join(key: Key, arrival: number): Turn {
    const caller: Caller = { arrival, begins: Deferred.makeUnsafe() }
    const queue = this.#queues.getOrInsertComputed(key, () => new Set()).add(caller)
    if (queue.size === 1) begin(caller)
    const leave = (): void => {
      if (!queue.delete(caller)) return
      if (this.#queues.get(key) !== queue) throw new Error("a key has two queues of callers")
      const [next] = queue
      if (next === undefined) this.#queues.delete(key)
      else begin(next)
    }
    return { begins: Wakeups.whenDone(caller.begins), shared: () => caller.shared, leave }
  }
}

/** Lets the caller proceed. A second call does nothing. */
const begin = ({ begins }: Caller, result?: string): void =>
  void Deferred.doneUnsafe(begins, Effect.succeed(result))
