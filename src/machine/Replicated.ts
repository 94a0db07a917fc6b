/** The service through which an application reaches the replica of its state machine. */
import type { Effect } from "effect"
import { Context } from "effect"
import type { Unavailable } from "../cache/CacheError.ts"
import type { WriteError } from "../cache/CacheService.ts"
import type { ReadMode, Removed, Status } from "../node/Node.ts"
import type { StorageError } from "../service/Storage.ts"

/**
 * Requests to the state machine `Name` require this service. `StateMachine.layer` provides it in
 * each process that has a replica.
 */
export interface Replicated<Name extends string> {
  readonly "~raftcache/machine": Name
}

export interface MachineService<State, Command, Answer> {
  readonly submit: (command: Command) => Effect.Effect<Answer, WriteError>
  readonly read: <A>(
    look: (state: State) => A,
    reads?: ReadMode
  ) => Effect.Effect<A, Unavailable>
  readonly status: Effect.Effect<Status>
  readonly stopped: Effect.Effect<never, StorageError | Removed>
}

export const tagOf = <Name extends string, State, Command, Answer>(name: Name) =>
  Context.Service<Replicated<Name>, MachineService<State, Command, Answer>>(
    `raftcache/StateMachine/${name}`
  )
