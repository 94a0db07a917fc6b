/**
 * A node without peers, network and disk, for the tests of applications. It works under Effect's
 * `TestClock`: it answers although that clock stands still, and keys expire by that clock.
 */
import { Clock, Effect, FiberHandle, Layer } from "effect"
import { LocalStore } from "../../access/replica/LocalStore.ts"
import * as Machine from "../../kv/Machine.ts"
import * as Endpoints from "../../live/Endpoints.ts"
import * as SystemTime from "../../live/SystemTime.ts"
import * as EphemeralStorage from "../../node/log/EphemeralStorage.ts"
import * as NodeProgram from "../../node/NodeProgram.ts"
import * as FeatureLevel from "../../raft/FeatureLevel.ts"
import { Network } from "../../service/Network.ts"

/** The storage, the network and the addresses of a node without peers. */
export const ports = Layer.mergeAll(
  EphemeralStorage.layer("n1"),
  Layer.succeed(Network, {
    run: () => Effect.void,
    setPeers: () => {},
    disconnect: () => {},
    send: () => {}
  }),
  Endpoints.layerAlone
)

/** Makes a clock that takes the date from `nowMillis`, and uses the timers of the application. */
export const clockOf = (nowMillis: () => number): Clock.Clock =>
  // It inherits `sleep`, by which live/CallTimer.ts recognizes the global timers.
  Object.create(Clock.Clock.defaultValue(), {
    currentTimeMillis: { value: Effect.sync(nowMillis) },
    currentTimeMillisUnsafe: { value: nowMillis }
  })

/**
 * The clock of the node. It takes the date from the current clock, such as `TestClock`, but uses
 * the timers of the system, which also run while a `TestClock` or fake timers stand still.
 */
export const clock: Effect.Effect<Clock.Clock> = Effect.map(
  Clock.Clock,
  (dated) => SystemTime.clockOf(() => dated.currentTimeMillisUnsafe())
)

/** Returns when the node can serve every request. */
export const run = (settings: NodeProgram.Options) =>
  Effect.gen(function*() {
    const node = yield* Effect.provideService(NodeProgram.make(settings), Clock.Clock, yield* clock)
    // The node's election takes real time, in which a test's clock would move.
    const turn = Effect.callback<void>((resume) =>
      node.read(() => SystemTime.afterIo(() => resume(Effect.void)))
    )
    while (node.features.level() < FeatureLevel.NEWEST) yield* turn
    return node
  })

/**
 * Runs a node that wakes when a test moves its clock past the next expiry, so that `Keys.changes`
 * reports the expiry without a request. The node's own timers do not notice that clock.
 */
export const make = (settings: NodeProgram.Options) =>
  Effect.gen(function*() {
    const store = yield* LocalStore
    const own = yield* clock
    const node = yield* run(settings)
    const wakeLater = yield* FiberHandle.makeRuntime<never>()
    let dueMillis = Infinity
    const applied = (): void => {
      if (Machine.dueMillis(store) === dueMillis) return
      dueMillis = Machine.dueMillis(store)
      const wake = Effect.sync(() => node.read(() => {}, "stale"))
      wakeLater(Effect.delay(wake, dueMillis - own.currentTimeMillisUnsafe()))
    }
    store.observers.add({ touched: () => {}, cleared: () => {}, applied })
    return node
  })
