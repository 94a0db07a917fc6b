/** Converts the definition of a state machine for Effect, and makes its methods with promises. */
import type { Layer } from "effect"
import { Context, Effect } from "effect"
import * as Arguments from "../../cache/requests/Arguments.ts"
import * as Forms from "../../cache/requests/CallOptions.ts"
import type { Rules } from "../../machine/Definition.ts"
import { rulesOf } from "../../machine/Definition.ts"
import type { Replicated } from "../../machine/Replicated.ts"
import { tagOf } from "../../machine/Replicated.ts"
import * as Calls from "../Calls.ts"
import * as Opening from "../Opening.ts"
import type { MachineDefinition, OpenMachine } from "../PromiseMachine.ts"
import { RaftCacheError } from "../RaftCacheError.ts"
import * as StandardSchema from "../StandardSchema.ts"

const isFunction = (given: unknown): boolean => typeof given === "function"

const isSchema = (given: unknown): boolean => isFunction(Object(given)["~standard"]?.validate)

const SCHEMA = "a Standard Schema, such as one of zod"

const MEMBERS: ReadonlyArray<readonly [string, (given: unknown) => boolean, expected: string]> = [
  ["name", (given) => typeof given === "string" && given !== "", "a text"],
  ["command", isSchema, SCHEMA],
  ["part", isSchema, SCHEMA],
  ["apply", isFunction, "a function"],
  ["snapshot", isFunction, "a function"],
  ["restore", isFunction, "a function"],
  ["since", (given) => given === undefined || isFunction(given), "a function"]
]

/** Throws if a member is missing, which would otherwise be found only at the first snapshot. */
export const machineOf = <State, Command, Answer, Part>(
  definition: MachineDefinition<State, Command, Answer, Part>
): Rules<State, Command, Answer> => {
  for (const [name, isRight, expected] of MEMBERS) {
    if (isRight(Object(definition)[name])) continue
    throw new RaftCacheError("Invalid", `"${name}" of the state machine must be ${expected}`)
  }
  return rulesOf(definition, {
    command: StandardSchema.toStored(definition.command),
    part: StandardSchema.toStored(definition.part)
  })
}

/** Starts the node that `layer` describes, without waiting for a majority. */
export const start = <State, Command, Answer>(
  { name }: Rules<State, Command, Answer>,
  layer: Layer.Layer<Replicated<string>, Calls.Failure>,
  signal?: AbortSignal
): Promise<OpenMachine<State, Command, Answer>> => {
  const tag = tagOf<string, State, Command, Answer>(name)
  return Opening.start(layer, signal, tag.use(({ stopped }) => stopped), (context) => {
    const machine = Context.get(context, tag)
    const run = Calls.runner(context)
    return {
      submit: (command, options) => run(machine.submit(command), options, Forms.request),
      read: (look, options) => {
        const checked = Arguments.callback("the first argument of read", look)
        return run(
          Effect.flatMap(Effect.fromResult(checked), () => machine.read(look)),
          options,
          Forms.request
        )
      },
      status: () => run(machine.status)
    } satisfies Omit<OpenMachine<State, Command, Answer>, keyof Opening.Lifetime>
  })
}
