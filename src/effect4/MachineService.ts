/** The service behind a state machine of Effect 4: a replica of `raftcache/promise`. */
import { Context } from "effect-4"
import type * as Api from "../api/Machine.js"
import type * as Promised from "../promise/index.js"
import type { SchemaOf } from "./StandardSchema.js"
import * as StandardSchema from "./StandardSchema.js"

/** The definition of a state machine, which is passed to `StateMachine.make`. */
export interface Definition<Name extends string, State, Command, Answer, Part>
  extends Api.Definition<Name, State, Command, Answer, Part>
{
  /** The schema of the commands. The log contains them in their encoded form, as JSON. */
  readonly command: SchemaOf<Command>
  /** The schema of the parts of a snapshot. They are stored in their encoded form, as JSON. */
  readonly part: SchemaOf<Part>
}

/**
 * Requests to the state machine `Name` require this service. `StateMachine.layer` provides it in
 * each process that has a replica.
 */
export interface Replicated<Name extends string> {
  readonly "~raftcache/machine": Name
}

export const keyOf = <Name extends string, State, Command, Answer>(name: Name) =>
  Context.Service<Replicated<Name>, Promised.OpenMachine<State, Command, Answer>>(
    `raftcache/StateMachine/${name}`
  )

export const toPromised = <State, Command, Answer, Part>(
  definition: Definition<string, State, Command, Answer, Part>
): Promised.MachineDefinition<State, Command, Answer, Part> => ({
  ...definition,
  command: StandardSchema.toPromised(definition.command),
  part: StandardSchema.toPromised(definition.part)
})
