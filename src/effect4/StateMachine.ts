/**
 * State machines of applications, for Effect 4. An application defines its state, its commands and
 * what they do; every process that provides `layer` has a replica of the state, and all of them
 * apply the same commands in the same order.
 */
import { Clock, Effect, Layer } from "effect-4"
import * as Promised from "../promise/index.js"
import type { Removed, StorageError, Unavailable } from "./CacheError.js"
import type { WriteError } from "./CacheService.js"
import * as Calls from "./Calls.js"
import type { Definition, Replicated } from "./MachineService.js"
import * as MachineService from "./MachineService.js"
import * as Opening from "./Opening.js"
import type { StartError } from "./RaftCache.js"

export type { Moment } from "../api/Machine.js"
export type { Definition, Replicated } from "./MachineService.js"
export type { SchemaOf } from "./StandardSchema.js"

/** A state machine. Its functions require the layer that runs it (`StateMachine.layer`). */
export interface StateMachine<Name extends string, State, Command, Answer> {
  readonly name: Name
  /**
   * Replicates a command, and returns the answer of `apply` when this node has applied it. The
   * errors have the same meaning as those of a write to the cache.
   */
  readonly submit: (command: Command) => Effect.Effect<Answer, WriteError, Replicated<Name>>
  /**
   * Calls `look` with this node's state as soon as the state is current enough. `look` must be
   * short, and must not change the state. Its result is copied, so return no more than is needed.
   */
  readonly read: <A>(
    look: (state: State) => A,
    reads?: Promised.ReadMode
  ) => Effect.Effect<A, Unavailable, Replicated<Name>>
  /** The state of this node: its role, term, leader and position in the log. */
  readonly status: Effect.Effect<Promised.Status, never, Replicated<Name>>
  /**
   * Never succeeds. Fails when this node has stopped, for example because its disk has failed, or
   * because it does not know the version of the state machine that the cluster uses.
   */
  readonly stopped: Effect.Effect<never, StorageError | Removed, Replicated<Name>>
  /** The definition that was passed to `make`, for tests that call `apply` directly. */
  readonly definition: Definition<Name, State, Command, Answer, unknown>
}

/**
 * Defines a state machine:
 *
 * ```ts
 * const Counter = StateMachine.make({
 *   name: "counter",
 *   command: Schema.Struct({ add: Schema.Int }),
 *   initial: 0,
 *   apply: (count, { add }) => [count + add, count + add],
 *   part: Schema.Int,
 *   snapshot: (count) => [count],
 *   restore: ([count = 0]) => count
 * })
 * ```
 */
export const make = <const Name extends string, State, Command, Answer, Part>(
  definition: Definition<Name, State, Command, Answer, Part>
): StateMachine<Name, State, Command, Answer> => {
  const replica = MachineService.keyOf<Name, State, Command, Answer>(definition.name)
  return {
    name: definition.name,
    submit: (command) =>
      replica.use(({ submit }) => Calls.call()((options) => submit(command, options))),
    read: (look, reads) =>
      replica.use(({ read }) =>
        Calls.call<"Unavailable">()((options) => read(look, options), reads)
      ),
    status: replica.use(({ status }) => Effect.promise(() => status())),
    stopped: replica.use(Opening.stoppedOf),
    // The cast hides `Part`. This is safe, because `restore` gets only what `snapshot` has made.
    definition: definition as unknown as Definition<Name, State, Command, Answer, unknown>
  }
}

/** Like the options of `RaftCache.layer`. The members are always those in `peers`. */
export type Options =
  & Pick<Opening.Options, keyof Opening.Options & keyof Promised.MachineOptions>
  & Pick<Promised.MachineOptions, "peers">

/**
 * Runs a node that replicates the state machine. The layer is ready when a majority of the members
 * runs. The nodes of a state machine form a cluster of their own.
 *
 * ```ts
 * const CounterLive = StateMachine.layer(Counter, {
 *   id: "n1",
 *   peers: "n1=10.0.0.1:7301,n2=10.0.0.2:7301,n3=10.0.0.3:7301",
 *   secret: process.env.CLUSTER_SECRET,
 *   data: "/var/lib/counter"
 * })
 * ```
 */
export const layer = <Name extends string, State, Command, Answer>(
  { definition, name }: StateMachine<Name, State, Command, Answer>,
  options: Options
): Layer.Layer<Replicated<Name>, StartError> =>
  Layer.effect(
    MachineService.keyOf<Name, State, Command, Answer>(name),
    Effect.flatMap(Opening.nodeOptions(options), (settings) =>
      Calls.acquire<Opening.Starting>()(
        (signal) =>
          Promised.openMachine(
            MachineService.toPromised(definition),
            { ...settings, peers: options.peers },
            { signal }
          ),
        (opened) => opened.close()
      ))
  )

/**
 * A single replica without network and disk, for tests. It takes the time from Effect's `Clock`.
 *
 * ```ts
 * const counted = Effect.provide(Counter.submit({ add: 1 }), StateMachine.layerMemory(Counter))
 * ```
 */
export const layerMemory = <Name extends string, State, Command, Answer>(
  { definition, name }: StateMachine<Name, State, Command, Answer>
): Layer.Layer<Replicated<Name>> =>
  Layer.effect(
    MachineService.keyOf<Name, State, Command, Answer>(name),
    Effect.flatMap(Clock.Clock, (clock) =>
      Calls.acquire<never>()(
        () =>
          Promised.openMemoryMachine(MachineService.toPromised(definition), {
            now: () => clock.currentTimeMillisUnsafe()
          }),
        (opened) => opened.close()
      ))
  )
