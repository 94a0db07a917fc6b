/** The requests of a process that has a node, and so can also run functions on its replica. */
import type { Clock, Scope } from "effect"
import { Effect } from "effect"
import type { NodeStore } from "../../access/replica/LocalStore.ts"
import * as NodeAccess from "../../access/replica/NodeAccess.ts"
import * as Queries from "../../access/replica/Queries.ts"
import * as StoreReads from "../../access/replica/StoreReads.ts"
import type { Key } from "../../contract/Key.ts"
import { Overdue } from "../../kv/store/Overdue.ts"
import * as AsyncContext from "../../live/AsyncContext.ts"
import type { Node, ReadMode, ReadOutcome } from "../../node/Node.ts"
import type { Unavailable } from "../CacheError.ts"
import type * as Backend from "../requests/Backend.ts"
import * as Requests from "../requests/Requests.ts"

const attempt = <A>(look: () => A): Effect.Effect<A> => {
  try {
    return Effect.succeed(look())
  } catch (defect) {
    return Effect.die(defect)
  }
}

/**
 * Runs `look` on the state of a node, as `StoreReads.read` does, but in the caller's context. If it
 * throws, the effect dies. Without the `overdue` of a store, the read goes by the log's clock.
 */
export const look =
  <State>(
    node: Node["Service"],
    state: State,
    ask: Requests.Requests["ask"],
    overdue = new Overdue()
  ) =>
  <A>(
    look: (state: State) => A,
    reads?: ReadMode,
    isCurrent?: boolean
  ): Effect.Effect<A, Unavailable> =>
    ask<Effect.Effect<A>>((mode, answer) => {
      // `look` may be a function of the application, which must not run after an interruption.
      let isWanted = true
      const read: Node["Service"]["read"] = (granted, ...rest) =>
        node.read(
          AsyncContext.bind((outcome: ReadOutcome) => isWanted && granted(outcome)),
          ...rest
        )
      const run = () => attempt(() => look(state))
      StoreReads.read({ read }, overdue, run, { mode, isCurrent }, undefined, answer)
      return () => void (isWanted = false)
    }, reads).pipe(Effect.catchTag("Invalid", Effect.die), Effect.flatten)

export type Settings = Requests.Settings & Pick<Backend.Local, "isInMemory">

/** `clock` is the clock of the node. */
export const make = (
  node: Node["Service"],
  store: NodeStore,
  settings: Settings,
  clock: Clock.Clock
): Effect.Effect<Requests.Requests, never, Scope.Scope> => {
  const use = (key: Key) => Queries.use(store, key)
  const backend: Backend.Backend = {
    access: NodeAccess.make(node, store),
    local: {
      node,
      store,
      dateMillis: () => clock.currentTimeMillisUnsafe() - node.clockErrorMillis(),
      isInMemory: settings.isInMemory === true,
      fetchNow: (query, mode) => NodeAccess.fetchNow(node, store, query, mode),
      look: (ask, ...given) => look(node, use, ask, store.overdue)(...given),
      finish: (steps, done) => NodeAccess.finish(node, steps, done),
      replyTo: (words, logged) => store.subscriberCounts.replyTo(words, logged)
    },
    hasLeader: () => node.state().leader !== undefined,
    awaitsStart: true
  }
  return Requests.make(backend, node.stopped, settings, clock)
}
