/** What an application defines for a state machine of its own (StateMachine.ts). */
import type * as Api from "../api/Machine.ts"
import type { SchemaOf } from "../cache/collections/Schemas.ts"
import type * as StoredJson from "../cache/collections/StoredJson.ts"

export type { Moment } from "../api/Machine.ts"

export type { SchemaOf }

/** The definition of a state machine, which is passed to `StateMachine.make`. */
export interface Definition<Name extends string, State, Command, Answer, Part>
  extends Api.Definition<Name, State, Command, Answer, Part>
{
  /** The schema of the commands. The log contains them in their encoded form, as JSON. */
  readonly command: SchemaOf<Command>
  /** The schema of the parts of a snapshot. They are stored in their encoded form, as JSON. */
  readonly part: SchemaOf<Part>
}

/** A definition as a replica takes it, whatever library its schemas are of. */
export interface Rules<State, Command, Answer>
  extends Api.Definition<string, State, Command, Answer, unknown>
{
  readonly command: StoredJson.Schema<Command>
  readonly part: StoredJson.Schema<unknown>
  /** Further advice for stored data that the schemas refuse. */
  readonly ifUndecodable?: string
}

export const rulesOf = <State, Command, Answer, Part>(
  definition: Api.Definition<string, State, Command, Answer, Part>,
  schemas: { readonly command: StoredJson.Schema<Command>; readonly part: StoredJson.Schema<Part> }
): Rules<State, Command, Answer> => {
  const { name, version = 1 } = definition
  if (!Number.isSafeInteger(version) || version < 1) {
    throw new RangeError(
      `state machine ${name}: the version must be a whole number of at least 1, not ${version}`
    )
  }
  // The cast hides `Part`. This is safe, because `restore` gets only what `snapshot` has made.
  return { ...definition, ...schemas } as Rules<State, Command, Answer>
}
