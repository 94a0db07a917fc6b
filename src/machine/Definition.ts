/** What an application defines for a state machine of its own (StateMachine.ts). */
import type { Schema } from "effect"

/** A schema that decodes to `A` and needs no services. */
export type SchemaOf<A> = Schema.Schema.AnyNoContext & { readonly Type: A }

/** The log index, the time and the version at which a command is applied. The same on all nodes. */
export interface Moment {
  /** The position of the command in the log. It grows from command to command. */
  readonly index: number
  /** The cluster's clock, in milliseconds since 1970. It never goes back. */
  readonly now: number
  /**
   * The version in force: the highest version of the definition that all members of the cluster
   * know. It never goes back. If a new version of `apply` changes the effect of a command, it must
   * keep the old effect until the new version is in force.
   */
  readonly version: number
}

/** The definition of a state machine, which is passed to `StateMachine.make`. */
export interface Definition<Name extends string, State, Command, Answer, Part> {
  /**
   * The name of the state machine. A data folder can only be used with the name for which it was
   * created.
   */
  readonly name: Name
  /** The schema of the commands. The log contains them in their encoded form, as JSON. */
  readonly command: SchemaOf<Command>
  readonly initial: State
  /**
   * Returns the next state and the answer. It must be pure: the result may depend only on the
   * arguments, and the function must not modify them. If it throws, the command has no effect, and
   * `submit` dies with the error (an Effect defect).
   */
  readonly apply: (
    state: State,
    command: Command,
    at: Moment
  ) => readonly [state: State, answer: Answer]
  /** The schema of the parts of a snapshot. They are stored in their encoded form, as JSON. */
  readonly part: SchemaOf<Part>
  /**
   * Returns the state as parts, such as the entries of a map. The node reads and encodes the parts
   * one by one, while further commands are applied.
   */
  readonly snapshot: (state: State) => Iterable<Part>
  readonly restore: (parts: Iterable<Part>) => State
  /** Version of this definition, a whole number. Raise it with each change. Default 1. */
  readonly version?: number | undefined
  /**
   * Returns the version that introduced a command. Until all members know that version, the command
   * is refused as `Unavailable`. Default 1 for all commands.
   */
  readonly since?: ((command: Command) => number) | undefined
}
