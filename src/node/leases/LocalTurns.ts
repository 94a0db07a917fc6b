/**
 * A queue for each key. Callers in this process that want the same key take turns, in order of
 * arrival, so that only one of them at a time asks the cluster.
 */
import { Deferred, Effect, FiberId } from "effect"
import type { Key } from "../../kv/Key.js"

/** The place of a caller in the queue of a key. The caller must give it up with `leave`. */
export interface Turn {
  /** Succeeds when it is this caller's turn. */
  readonly begins: Deferred.Deferred<void>
}

export class LocalTurns {
  /** The callers of each key, the current one first. */
  readonly #turns = new Map<Key, Set<Turn>>()

  isBusy(key: Key): boolean {
    return this.#turns.has(key)
  }

  join(key: Key): Turn {
    const turn: Turn = { begins: Deferred.unsafeMake(FiberId.none) }
    const turns = this.#turns.get(key)
    if (turns !== undefined) {
      turns.add(turn)
      return turn
    }
    this.#turns.set(key, new Set([turn]))
    begin(turn)
    return turn
  }

  leave(key: Key, turn: Turn): void {
    const turns = this.#turns.get(key)!
    turns.delete(turn)
    const [next] = turns
    if (next === undefined) this.#turns.delete(key)
    else begin(next)
  }
}

/** Lets the caller proceed. A second call does nothing. */
const begin = ({ begins }: Turn): void => Deferred.unsafeDone(begins, Effect.void)
