/** What the definitions of state machines have in common, in all entry points. */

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

/** A definition without its schemas `command` and `part`, which each entry point adds. */
export interface Definition<Name extends string, State, Command, Answer, Part> {
  /**
   * The name of the state machine. A data folder can only be used with the name for which it was
   * created.
   */
  readonly name: Name
  readonly initial: State
  /**
   * Returns the next state and the answer. It must be pure: the result may depend only on the
   * arguments, and the function must not modify them. If it throws, the command has no effect, and
   * `submit` rejects with the error, or dies with it in Effect.
   */
  readonly apply: (
    state: State,
    command: Command,
    at: Moment
  ) => readonly [state: State, answer: Answer]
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

/** Returns a random whole number from 0 to `arity - 1`. */
export type Draw = (arity: number) => number

/** The options of `checkMachine`. */
export interface CheckOptions<State, Command> {
  /** The seeds to run. `100` means seeds 1 to 100, and `[5, 9]` means seeds 5 to 9. */
  readonly seeds: number | readonly [from: number, to: number]
  /** What must hold for the state of every replica, after every event. */
  readonly invariants: { readonly [name: string]: (state: State) => boolean }
  /**
   * Generates a command. `draw(n)` returns a random whole number from 0 to `n - 1`. Use few keys
   * and amounts, so that many commands change the same data.
   */
  readonly command: (draw: Draw) => Command
  /**
   * Maximum number of further runs that try to reduce a failure to a smaller one. With 0, the
   * failure is reported as it is.
   */
  readonly shrinkRuns?: number | undefined
}
