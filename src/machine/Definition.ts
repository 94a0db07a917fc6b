/** What an application defines for a state machine of its own (StateMachine.ts). */
import type { Schema } from "effect"
import type * as Api from "../api/Machine.js"

export type { Moment } from "../api/Machine.js"

/** A schema that decodes to `A` and needs no services. */
export type SchemaOf<A> = Schema.Schema.AnyNoContext & { readonly Type: A }

/** The definition of a state machine, which is passed to `StateMachine.make`. */
export interface Definition<Name extends string, State, Command, Answer, Part>
  extends Api.Definition<Name, State, Command, Answer, Part>
{
  /** The schema of the commands. The log contains them in their encoded form, as JSON. */
  readonly command: SchemaOf<Command>
  /** The schema of the parts of a snapshot. They are stored in their encoded form, as JSON. */
  readonly part: SchemaOf<Part>
}
