/**
 * Executes long reads in steps (Steps.ts), on a frozen view of the store that later writes do not
 * change.
 */
import type { Steps } from "../../base/Steps.ts"
import type { Database } from "../store/Database.ts"

/**
 * Freezes the store at once, and returns steps that execute `run` on the frozen view. The last step
 * releases the view.
 */
export const onFrozen = (store: Database, run: (frozen: Database) => Steps | void): Steps =>
  finishOn(store.freeze(), run)

function* finishOn(frozen: Database, run: (frozen: Database) => Steps | void): Steps {
  try {
    const steps = run(frozen)
    if (steps !== undefined) yield* steps
  } finally {
    frozen.end()
  }
}
