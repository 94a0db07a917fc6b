/** Tests an application's own state machine on simulated clusters under faults. */
import type { StateMachine } from "../machine/StateMachine.js"
import type { Draw } from "../sim/Application.js"
import * as Check from "../sim/Check.js"
import * as MachineApplication from "./MachineApplication.js"

export interface CheckOptions<State, Command> {
  /** The seeds to run. `100` means seeds 1 to 100, and `[5, 9]` means seeds 5 to 9. */
  readonly seeds: Check.Options["seeds"]
  /** What must hold for the state of every replica, after every event. */
  readonly invariants: { readonly [name: string]: (state: State) => boolean }
  /**
   * Generates a command. `draw(n)` returns a random whole number from 0 to `n - 1`. Default: any
   * value of the schema. Use few keys and amounts, so that many commands change the same data.
   */
  readonly command?: ((draw: Draw) => Command) | undefined
  /**
   * Maximum number of further runs that try to reduce a failure to a smaller one. With 0, the
   * failure is reported as it is.
   */
  readonly shrinkRuns?: number | undefined
}

/**
 * Sends random commands to simulated clusters, one for each seed, while the network, the disks and
 * the processes fail. Checks the invariants, and:
 *
 * - all replicas have the same state and give the same answers
 * - `apply` depends on its arguments alone, and does not change them
 * - `restore` returns the state from which the snapshot was taken
 *
 * Throws an error for the first seed that breaks a rule. Its message describes the smallest run
 * found that breaks the rule, and how to repeat it.
 *
 * ```ts
 * it("neither makes nor loses money", () => {
 *   ClusterTest.checkMachine(Bank, {
 *     seeds: 100,
 *     invariants: { "the sum stays": (accounts) => total(accounts) === 300 }
 *   })
 * })
 * ```
 */
export const checkMachine = <Name extends string, State, Command, Answer>(
  { definition }: StateMachine<Name, State, Command, Answer>,
  { command, invariants, seeds, shrinkRuns }: CheckOptions<State, Command>
): Check.Summary =>
  Check.check({
    seeds,
    application: MachineApplication.make(definition, { command, invariants }),
    ...(shrinkRuns === undefined ? {} : { shrinkRuns })
  })
