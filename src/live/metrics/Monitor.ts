/**
 * Gathers the figures of one node (Figure.ts): its own, and those of the Redis server on top of it,
 * if there is one.
 */
import { Context, Effect, Layer, Option } from "effect"
import type { Scope } from "effect"
import { Cache } from "../../access/Cache.js"
import type { Store } from "../../kv/store/Store.js"
import { Meters } from "../../node/Meters.js"
import { Node } from "../../node/Node.js"
import * as Figure from "./Figure.js"
import * as NodeFigures from "./NodeFigures.js"
import * as Prometheus from "./Prometheus.js"

export class Monitor extends Context.Tag("raftcache/Monitor")<Monitor, {
  /** The node's own figures, as they are now. */
  readonly own: () => Figure.Bound
  /** All figures, in the text format of Prometheus. */
  readonly metrics: () => string
  /** The values of one metric, by its name without the prefix: one for each label. */
  readonly valuesOf: (metric: string) => ReadonlyArray<Figure.Value>
  /**
   * Adds the figures of a server until the scope closes. Of several servers only the oldest is
   * shown, because a metric must not occur twice.
   */
  readonly addServer: (figures: Figure.Bound) => Effect.Effect<void, never, Scope.Scope>
}>() {}

export const make = (
  { meters = new Meters(), status }: Pick<Node["Type"], "meters" | "status">,
  store: Store,
  setup: NodeFigures.Setup = {}
): Monitor["Type"] => {
  const servers = new Set<Figure.Bound>()
  const own = () => Figure.bind(NodeFigures.table, { ...setup, status: status(), meters, store })
  const all = () => [own(), ...[...servers].slice(0, 1)]
  return {
    own,
    metrics: () => Prometheus.render(all()),
    valuesOf: (metric) => Figure.valuesOf(all(), metric),
    addServer: (figures) =>
      Effect.acquireRelease(
        Effect.sync(() => void servers.add(figures)),
        () => Effect.sync(() => servers.delete(figures))
      )
  }
}

export const layer = (setup: NodeFigures.Setup): Layer.Layer<Monitor, never, Node | Cache> =>
  Layer.effect(Monitor, Effect.zipWith(Node, Cache, (node, store) => make(node, store, setup)))

/**
 * The monitor that `RaftCache.layer` provides beside its node. It is no requirement, so that a
 * simulated or mocked node needs none: such a node gets a new one.
 */
export const current: Effect.Effect<Monitor["Type"], never, Node | Cache> = Effect.contextWith((
  context: Context.Context<Node | Cache>
) =>
  Option.getOrElse(
    Context.getOption(context, Monitor),
    () => make(Context.get(context, Node), Context.get(context, Cache))
  )
)
