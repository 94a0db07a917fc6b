/**
 * State machines of applications. An application defines its state, its commands and what they do;
 * every process that provides `layer` has a replica of the state, and all of them apply the same
 * commands in the same order.
 */
import type { Effect, Layer } from "effect"
import type { Unavailable } from "../cache/CacheError.ts"
import type { WriteError } from "../cache/CacheService.ts"
import type { Definition } from "../machine/Definition.ts"
import type * as MachineLayers from "../machine/MachineLayers.ts"
import type { Replicated } from "../machine/Replicated.ts"
import { tagOf } from "../machine/Replicated.ts"
import type { ReadMode, Removed, Status } from "../node/Node.ts"
import type { StorageError } from "../service/Storage.ts"
import * as NodeCode from "./NodeCode.ts"
import type * as RaftCache from "./RaftCache.ts"
import { rulesOf } from "./Rules.ts"
import * as Starting from "./Starting.ts"

export type { Definition, Moment, SchemaOf } from "../machine/Definition.ts"
export type { Replicated }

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
   * short, and must not change the state. Arrays, plain objects and other mutable containers in its
   * result are copied, so return no more of the state than is needed.
   *
   * `reads` says how current the state must be. Default: what `withRequestOptions` says, or else
   * the layer's option `reads`.
   */
  readonly read: <A>(
    look: (state: State) => A,
    reads?: ReadMode
  ) => Effect.Effect<A, Unavailable, Replicated<Name>>
  /** The state of this node: its role, term, leader and position in the log. */
  readonly status: Effect.Effect<Status, never, Replicated<Name>>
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
 *
 * const next = Counter.submit({ add: 1 })
 * ```
 */
export const make = <const Name extends string, State, Command, Answer, Part>(
  definition: Definition<Name, State, Command, Answer, Part>
): StateMachine<Name, State, Command, Answer> => {
  // Refuses a wrong definition now, and not at the start of a node.
  rulesOf(definition)
  const replica = tagOf<Name, State, Command, Answer>(definition.name)
  return {
    name: definition.name,
    submit: (command) => replica.use(({ submit }) => submit(command)),
    read: (look, reads) => replica.use(({ read }) => read(look, reads)),
    status: replica.use(({ status }) => status),
    stopped: replica.use(({ stopped }) => stopped),
    // The cast hides `Part`, the type of a snapshot's items. This is safe, because `restore`
    // receives only items that `snapshot` has made.
    definition: definition as unknown as Definition<Name, State, Command, Answer, unknown>
  }
}

/**
 * Like the options of `RaftCache.layer`. The members of the cluster are always those in `peers`.
 */
export type Options = MachineLayers.Options & Pick<RaftCache.Options, "wait">

/**
 * Runs a node that replicates the state machine. The layer is ready when a majority of the members
 * runs. The nodes of a state machine form a cluster of their own. If the same processes also run a
 * cache, the two clusters need separate addresses and data folders.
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
  machine: StateMachine<Name, State, Command, Answer>,
  options: Options
): Layer.Layer<Replicated<Name>, RaftCache.StartError> =>
  NodeCode.layer(({ MachineLayers }) =>
    Starting.awaited(
      MachineLayers.layer(rulesOf(machine.definition), options),
      options,
      machine.read(() => {}, "linearizable"),
      machine.stopped
    )
  )

/**
 * A single replica without network and disk, for tests. It works under `TestClock`, like
 * `RaftCache.layerMemory`.
 *
 * ```ts
 * const counted = Effect.provide(Counter.submit({ add: 1 }), StateMachine.layerMemory(Counter))
 * ```
 */
export const layerMemory = <Name extends string, State, Command, Answer>(
  { definition }: StateMachine<Name, State, Command, Answer>
): Layer.Layer<Replicated<Name>> =>
  NodeCode.layer(({ MachineLayers }) => MachineLayers.layerMemory(rulesOf(definition)))
