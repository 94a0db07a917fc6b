/** Tests an application's own state machine on simulated clusters under faults. */
import type * as Api from "../../api/Machine.js"
import type { StateMachine } from "../../machine/StateMachine.js"
import * as Check from "../../sim/Check.js"
import * as MachineApplication from "../MachineApplication.js"
import * as TestOptions from "../TestOptions.js"

export interface CheckOptions<State, Command>
  extends Omit<Api.CheckOptions<State, Command>, "command">
{
  /**
   * Generates a command. `draw(n)` returns a random whole number from 0 to `n - 1`. Default: any
   * value of the schema. Use few keys and amounts, so that many commands change the same data.
   */
  readonly command?: ((draw: Api.Draw) => Command) | undefined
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
  options: CheckOptions<State, Command>
): Check.Summary => {
  TestOptions.checkNames("checkMachine", options, TestOptions.OF_CHECK)
  const { command, invariants, seeds, shrinkRuns } = options
  return Check.check({
    seeds,
    application: MachineApplication.make(definition, { command, invariants }),
    ...(shrinkRuns === undefined ? {} : { shrinkRuns })
  })
}
