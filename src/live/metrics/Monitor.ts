/**
 * Gathers the metrics of one node (Metric.ts): its own, and those of the Redis server on top of it,
 * if there is one.
 */
import { Context, Effect, Layer, Option, type Scope } from "effect"
import { LocalStore, type NodeStore } from "../../access/replica/LocalStore.ts"
import { Node } from "../../node/Node.ts"
import * as InfoText from "./InfoText.ts"
import * as Metric from "./Metric.ts"
import * as NodeMetrics from "./NodeMetrics.ts"
import * as Prometheus from "./Prometheus.ts"
import * as System from "./System.ts"

export class Monitor extends Context.Service<Monitor, {
  readonly system: System.System
  /** The node's own metrics, as they are now. */
  readonly own: () => Metric.Bound
  /** All metrics, in the text format of Prometheus. */
  readonly metrics: () => string
  /** The text of `INFO`. */
  readonly info: () => string
  /** The values of one metric, by its name without the prefix: one for each label. */
  readonly valuesOf: (metric: string) => ReadonlyArray<Metric.Value>
  /**
   * Adds the metrics of a server until the scope closes. Of several servers only the oldest is
   * shown, because a metric must not occur twice.
   */
  readonly addServer: (metrics: Metric.Bound) => Effect.Effect<void, never, Scope.Scope>
}>()("raftcache/Monitor") {}

export const make = (
  { meters, status }: Pick<Node["Service"], "meters" | "status">,
  store: NodeStore,
  setup: NodeMetrics.Setup = {},
  system: System.System = System.real
): Monitor["Service"] => {
  const servers = new Set<Metric.Bound>()
  const own = () =>
    Metric.bind(NodeMetrics.table, { ...setup, status: status(), meters, store, system })
  const all = () => [own(), ...[...servers].slice(0, 1)]
  return {
    system,
    own,
    metrics: () => Prometheus.render(all()),
    info: () => InfoText.render(all(), []),
    valuesOf: (metric) => Metric.valuesOf(all(), metric),
    addServer: (metrics) =>
      Effect.acquireRelease(
        Effect.sync(() => void servers.add(metrics)),
        () => Effect.sync(() => servers.delete(metrics))
      )
  }
}

export const layer = (setup: NodeMetrics.Setup): Layer.Layer<Monitor, never, Node | LocalStore> =>
  Layer.effect(Monitor, Effect.zipWith(Node, LocalStore, (node, store) => make(node, store, setup)))

/** The services of a simulated node, whose monitor reports nothing of the real machine. */
export const simulated = (
  node: Node["Service"],
  store: NodeStore
): Context.Context<Node | LocalStore> =>
  Context.make(Node, node).pipe(
    Context.add(LocalStore, store),
    Context.add(Monitor, make(node, store, {}, System.simulated))
  )

/**
 * The monitor that `RaftCache.layer` provides beside its node. It is no requirement, so that a
 * mocked node needs none: such a node gets a new one.
 */
export const current: Effect.Effect<Monitor["Service"], never, Node | LocalStore> = Effect.map(
  Effect.context<Node | LocalStore>(),
  (context) =>
    Option.getOrElse(
      Context.getOption(context, Monitor),
      () => make(Context.get(context, Node), Context.get(context, LocalStore))
    )
)
