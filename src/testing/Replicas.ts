/**
 * What the nodes of a test's cluster replicate: the cache, or a state machine of the application
 * (MachineReplicas.ts).
 */
import type { Context, Scope } from "effect"
import { Effect, Layer } from "effect"
import * as LocalStore from "../access/replica/LocalStore.ts"
import * as NodeService from "../cache/embedded/NodeService.ts"
import type { Settings } from "../cache/requests/Requests.ts"
import * as CacheMachine from "../kv/Machine.ts"
import * as Monitor from "../live/metrics/Monitor.ts"
import type { Node } from "../node/Node.ts"
import type { Application, Machine } from "../sim/Application.ts"
import * as CacheApplication from "../sim/cache/CacheApplication.ts"
import { REQUEST_TIMEOUT_MILLIS } from "./TestScenario.ts"

export interface Replicas {
  /** The name of the application's state machine; undefined for the cache. */
  readonly machine?: string
  /** How the simulator creates and checks the replicas. */
  readonly application: Application
  /**
   * Makes the service for the application in one of the cluster's processes: `RaftCache`, or the
   * service of the application's own state machine. `node` and `machine` are those of that process.
   */
  readonly provide: (
    node: Node["Service"],
    machine: Machine,
    settings?: Settings
  ) => Effect.Effect<Context.Context<never>, never, Scope.Scope>
  /** Whether a key or a lease of the replica has a TTL, and may expire. */
  readonly isAwake: (machine: Machine) => boolean
}

export const SETTINGS = {
  reads: "linearizable",
  requestTimeoutMillis: REQUEST_TIMEOUT_MILLIS
} as const

/** The cache, with the same limits as in production. */
export const ofCache: Replicas = {
  application: {
    ...CacheApplication.application,
    machine: () => CacheApplication.machineOf(LocalStore.makeStore())
  },
  provide: (node, { store }, settings = SETTINGS) =>
    Layer.build(NodeService.layer(settings)).pipe(
      Effect.provide(Monitor.simulated(node, store!))
    ),
  isAwake: ({ store }) => CacheMachine.dueMillis(store!) < Infinity || !store!.leases.isEmpty
}
