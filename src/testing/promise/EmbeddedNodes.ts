/**
 * What `open` and `close` do in a simulation. The node of a machine runs before a program opens it,
 * so that a test may also use the nodes as servers. `open` applies its options to that node, and
 * the node stops when all that have opened it have closed it.
 */
import { Effect, Exit, Layer, Scope } from "effect"
import { Invalid } from "../../cache/CacheError.ts"
import { DEFAULT_TIME_LIMIT_MILLIS } from "../../kv/scripts/Trial.ts"
import type * as NodeOptions from "../../live/NodeOptions.ts"
import { defaults } from "../../live/NodeOptions.ts"
import type { Node, Refused } from "../../node/Node.ts"
import type { Host } from "../../sim/cluster/Host.ts"
import type { Timeouts } from "../../sim/cluster/HostProgram.ts"
import type { ClusterCore } from "../ClusterCore.ts"
import type { History } from "./History.ts"
import type { SimMachine } from "./SimMachine.ts"
import type { SimProcess } from "./SimProcess.ts"

type Settings = NodeOptions.Behavior & Pick<NodeOptions.Valid, "machine">

const isSame = (one: Timeouts, other: Timeouts): boolean =>
  one.electionTimeoutMillis === other.electionTimeoutMillis &&
  one.heartbeatMillis === other.heartbeatMillis &&
  one.requestTimeoutMillis === other.requestTimeoutMillis

const nameOf = (machine: string | undefined): string =>
  machine === undefined ? "the cache" : `the state machine ${machine}`

/** A simulated node that has stopped would not answer at all. */
const whileOpen = (
  node: Node["Service"],
  process: SimProcess,
  isOpen: () => boolean
): Node["Service"] => {
  const isRefused = (answer: (refusal: Refused) => void): boolean => {
    process.checkClient()
    if (isOpen()) process.deps.requested(process)
    else process.post(() => answer({ _tag: "Refused", reason: "Stopping" }))
    return !isOpen()
  }
  return {
    ...node,
    write: (...given) => void (isRefused(given[1]) || node.write(...given)),
    read: (...given) => void (isRefused(given[0]) || node.read(...given)),
    hold: (...given) => void (isRefused(given[1]) || node.hold(...given)),
    changeMembers: (...given) => void (isRefused(given[1]) || node.changeMembers(...given))
  }
}

export class EmbeddedNodes {
  /** An open node calls programs back within any event, so each event needs a turn of its own. */
  isUsed = false
  readonly #core: ClusterCore
  readonly #history: History
  /** The scopes of those that have the node of a process open. */
  readonly #users = new WeakMap<SimProcess, Set<Scope.Closeable>>()
  /** They hold for all nodes: those of the leader decide, and nobody may have opened that. */
  #limits: Partial<Pick<Settings, "memory" | "scriptTimeLimitMillis">> = {}

  constructor(core: ClusterCore, history: History) {
    this.#core = core
    this.#history = history
  }

  nodeStarted({ replica }: Host): void {
    const store = replica?.machine.store
    if (store === undefined) return
    const { memory = store.memory, scriptTimeLimitMillis } = this.#limits
    store.memory = memory
    store.trials.timeLimitMillis = scriptTimeLimitMillis ?? store.trials.timeLimitMillis
  }

  /** Provides the cache or the state machine. */
  layer(machine: SimMachine, process: SimProcess, settings: Settings): Layer.Layer<never, Invalid> {
    const { hosts, replicas } = this.#core
    const { name, node } = machine
    if (node === undefined) {
      const message = `${name} has no node to open. Open it in a program on ` +
        `${hosts.map(({ id }) => id).join(", ")}, as in cluster.launch("n1", ...), or use connect`
      return Layer.unwrap(Effect.fail(new Invalid({ message })))
    }
    if (settings.machine !== replicas.machine) {
      const message = `${name} opens ${nameOf(settings.machine)}, but the simulated nodes ` +
        `replicate ${nameOf(replicas.machine)}. Set the option machine of the test accordingly`
      return Layer.unwrap(Effect.fail(new Invalid({ message })))
    }
    return Layer.effectContext(Effect.gen({ self: this }, function*() {
      this.isUsed = true
      const users = this.#users.getOrInsert(process, new Set())
      const stop = this.#stop(machine, node, process)
      yield* this.#applyTimeouts(node, settings, users, stop)
      const scope = yield* Scope.fork(yield* Effect.scope, "sequential")
      users.add(scope)
      const leave = Effect.suspend(() =>
        users.delete(scope) && users.size === 0 ? stop : Effect.void
      )
      yield* Scope.addFinalizer(scope, leave)
      while (node.node === undefined || machine.isNodeClosed) {
        if (process.isAlive) node.start()
        yield* this.#until(process, () => node.node !== undefined && !machine.isNodeClosed)
      }
      this.#applyLimits(settings)
      const own = whileOpen(this.#core.recorded(node, node.number), process, () => users.has(scope))
      return yield* Scope.provide(replicas.provide(own, node.replica!.machine, settings), scope)
    }))
  }

  /** A node gets its timeouts at its start. Defaults leave it as it is. */
  #applyTimeouts(
    node: Host,
    { electionTimeoutMillis, heartbeatMillis, requestTimeoutMillis }: Settings,
    users: ReadonlySet<Scope.Closeable>,
    stop: Effect.Effect<void>
  ): Effect.Effect<void> {
    const wanted = { electionTimeoutMillis, heartbeatMillis, requestTimeoutMillis } as Timeouts
    const usual = defaults as Timeouts
    if (isSame(wanted, usual) || isSame(wanted, node.timeouts ?? usual)) return Effect.void
    node.timeouts = wanted
    const closed = Effect.forEach([...users], (scope) => Scope.close(scope, Exit.void))
    return Effect.andThen(closed, stop)
  }

  #applyLimits({ memory, scriptTimeLimitMillis = DEFAULT_TIME_LIMIT_MILLIS }: Settings): void {
    const isUsual = memory.limitBytes === 0 && memory.policy === defaults.memory.policy
    this.#limits = {
      ...this.#limits,
      ...(isUsual ? {} : { memory }),
      ...(scriptTimeLimitMillis === DEFAULT_TIME_LIMIT_MILLIS ? {} : { scriptTimeLimitMillis })
    }
    for (const host of this.#core.hosts) this.nodeStarted(host)
  }

  /** A node that stops with its process waits for the programs, so they must not wait for it. */
  #stop(machine: SimMachine, node: Host, process: SimProcess): Effect.Effect<void> {
    return Effect.suspend(() => {
      const running = node.process
      if (machine.running !== process || node.status !== "Running") return Effect.void
      this.#history.add(`${machine.name} closes its node`)
      machine.isNodeClosed = true
      node.stop()
      return this.#until(process, () => node.process !== running)
    })
  }

  #until(process: SimProcess, isDone: () => boolean): Effect.Effect<void> {
    return Effect.callback((resume) => {
      const done = () => void process.post(() => resume(Effect.void))
      return Effect.sync(this.#core.when(() => isDone() || undefined, done))
    })
  }
}
