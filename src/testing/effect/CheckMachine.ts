/** Tests an application's own state machine on simulated clusters under faults. */
import { Arbitrary, Effect, Result } from "effect"
import type * as Api from "../../api/Machine.ts"
import type { SchemaOf } from "../../cache/collections/Schemas.ts"
import * as StoredJson from "../../cache/collections/StoredJson.ts"
import { rulesOf } from "../../effect/Rules.ts"
import type { StateMachine } from "../../effect/StateMachine.ts"
import * as Check from "../../sim/Check.ts"
import * as MachineApplication from "../MachineApplication.ts"
import * as TestOptions from "../TestOptions.ts"

export interface CheckOptions<State, Command>
  extends Omit<Api.CheckOptions<State, Command>, "command">
{
  /**
   * Generates a command. `draw(n)` returns a random whole number from 0 to `n - 1`. Default: any
   * value of the schema. Use few keys and amounts, so that many commands change the same data.
   */
  readonly command?: ((draw: Api.Draw) => Command) | undefined
}

/** Generates any value of the schema that JSON can carry: `submit` refuses the others. */
const commandsOf = <Command>(schema: SchemaOf<Command>, stored: StoredJson.Schema<Command>) => {
  const encode = StoredJson.encoderOf(stored)
  const arbitrary = Arbitrary.filter(
    Arbitrary.schema(schema),
    (command) => Result.isSuccess(encode(command))
  )
  return (draw: Api.Draw): Command =>
    Effect.runSync(Arbitrary.sampleEffect(arbitrary, { count: 1, seed: draw(2 ** 31) }))[0]!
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
  const { invariants = {}, seeds, shrinkRuns } = options
  const rules = rulesOf(definition)
  const command = options.command ?? commandsOf(definition.command, rules.command)
  const application = MachineApplication.make(rules, { command, invariants })
  return Check.check(
    { seeds, application, ...(shrinkRuns === undefined ? {} : { shrinkRuns }) },
    (seed) => `To run this seed alone, pass seeds: [${seed}, ${seed}].`
  )
}
