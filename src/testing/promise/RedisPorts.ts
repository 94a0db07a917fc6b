/**
 * The Redis ports of the simulated nodes. Behind each is the production server
 * (redis/server/Serving.ts), so Redis clients run unchanged. One port leads to any running node,
 * and the next ones to each node.
 */
import type { Scope } from "effect"
import { Context, Effect } from "effect"
import type { NodeStore } from "../../access/replica/LocalStore.ts"
import * as Latin1 from "../../base/bytes/Latin1.ts"
import { ClusterSubscriptions } from "../../live/ClusterSubscriptions.ts"
import * as Monitor from "../../live/metrics/Monitor.ts"
import type { Node } from "../../node/Node.ts"
import * as Serving from "../../redis/server/Serving.ts"
import { alone, Endpoints } from "../../service/Endpoints.ts"
import { EventLoop } from "../../service/EventLoop.ts"
import { Listener } from "../../service/Socket.ts"
import type { Host } from "../../sim/cluster/Host.ts"
import * as Rng from "../../sim/engine/Rng.ts"
import { NO_NODE } from "../../sim/engine/Timeline.ts"
import { OPTIONS } from "../../sim/redis/RedisClients.ts"
import * as SimEventLoop from "../../sim/redis/SimEventLoop.ts"
import { SimListener } from "../../sim/redis/SimListener.ts"
import { SimSocket } from "../../sim/redis/SimSocket.ts"
import type { SubscriptionCount } from "../../wire/SubscriptionCounts.ts"
import type { ClusterCore } from "../ClusterCore.ts"
import type { History } from "./History.ts"
import * as RespText from "./RespText.ts"
import type { SimProcess } from "./SimProcess.ts"
import type { Wire, WireHandlers } from "./Wire.ts"
import { NO_WIRE } from "./Wire.ts"

export const HOST = "127.0.0.1"

/** The share of connections that learn only later that their node has ended, and the mean delay. */
const SILENT_PER_MILLE = 333
const SILENCE_MICROS = 1_000_000

interface Port {
  readonly listener: SimListener
  /** The subscribers of this node, and what it knows of those of the others. */
  readonly own: Map<string, SubscriptionCount>
  readonly others: ClusterSubscriptions
}

interface Connection {
  readonly process: SimProcess
  readonly host: Host
  readonly socket: SimSocket
  /** What the client has sent last, if it has received nothing since. */
  unanswered: string | undefined
}

export class RedisPorts {
  readonly #core: ClusterCore
  readonly #history: History
  readonly #firstPort: number
  readonly #rng: Rng.Rng
  readonly #ports = new Map<Host, Port>()
  readonly #connections = new Set<Connection>()
  /** Each tells a client that its node has ended. */
  readonly #silent = new Set<() => void>()

  constructor(core: ClusterCore, history: History, firstPort: number) {
    this.#core = core
    this.#history = history
    this.#firstPort = firstPort
    this.#rng = Rng.make(core.world.scenario.seed, "Redis ports")
    core.faults.healers.push(() => this.#silent.forEach((reset) => reset()))
  }

  has(port: number): boolean {
    return port >= this.#firstPort && port <= this.#firstPort + this.#core.hosts.length
  }

  portOf(node: number): number {
    return this.#firstPort + 1 + node
  }

  /** Runs the server of a node whose process has just started. */
  serve(
    number: number,
    node: Node["Service"],
    store: NodeStore
  ): Effect.Effect<void, never, Scope.Scope> {
    const host = this.#core.hosts[number]!
    const port = { listener: new SimListener(), own: new Map(), others: new ClusterSubscriptions() }
    const endpoints = this.#endpointsOf(host, port)
    const loop = SimEventLoop.make(this.#core.world, host, this.#rng)
    const services = Monitor.simulated(node, store).pipe(
      Context.add(Endpoints, endpoints),
      Context.add(EventLoop, loop),
      Context.add(Listener, port.listener)
    )
    const options: Serving.Options = {
      ...OPTIONS,
      announce: endpoints.of(host.id)!,
      users: { ...OPTIONS.users, verify: (_name, _password, done) => loop.soon(() => done(true)) },
      draw: () => this.#rng.below(2 ** 32)
    }
    return Effect.map(Effect.orDie(Effect.provide(Serving.make(options), services)), () => {
      for (const [{ id }, { own }] of this.#ports) port.others.received(id, own.values())
      this.#ports.set(host, port)
    })
  }

  /** The nodes learn each other's addresses and subscribers at once. */
  #endpointsOf(host: Host, { others, own }: Port): Endpoints["Service"] {
    const hostOf = (id: string) => this.#core.hosts.find((each) => each.id === id)
    return {
      ...alone(),
      of: (id) => hostOf(id) && { host: HOST, port: this.portOf(hostOf(id)!.number) },
      isConnected: (id) => hostOf(id)?.status === "Running",
      isRefusing: (id) => hostOf(id)?.process === undefined,
      subscriptions: {
        set: (kind, name, clients) => {
          own.set(`${kind} ${name}`, { kind, name, clients })
          for (const [peer, port] of this.#ports) {
            if (peer !== host) port.others.received(host.id, [{ kind, name, clients }])
          }
        },
        count: (...given) => others.count(...given),
        names: (kind) => others.names(kind),
        receivers: (...given) => others.receivers(...given)
      }
    }
  }

  nodeEnded(number: number): void {
    const host = this.#core.hosts[number]!
    this.#ports.delete(host)
    for (const { others } of this.#ports.values()) others.forget(host.id)
    for (const { host: at, socket } of this.#connections) {
      if (at !== host) continue
      const isSilent = this.#rng.chance(SILENT_PER_MILLE)
      const micros = isSilent ? this.#rng.exponential(SILENCE_MICROS) : 0
      const reset = (): void => void (this.#silent.delete(reset) && socket.destroy())
      this.#silent.add(reset)
      this.#core.world.timeline.after(micros, NO_NODE, "reset", reset)
    }
  }

  hasConnections(process: SimProcess | undefined): boolean {
    return [...this.#connections].some((each) => each.process === process)
  }

  /** Breaks the connections of a process. The server still gets what is on its way. */
  reset(process: SimProcess | undefined): void {
    for (const each of this.#connections) if (each.process === process) each.socket.client.reset()
  }

  /** Says which processes wait for which replies. */
  unanswered(): ReadonlyArray<string> {
    return [...this.#connections].flatMap(({ host, process, unanswered }) =>
      unanswered === undefined || !process.isAlive
        ? []
        : [`${process.name} waits for the reply of ${host.id} to: ${unanswered}`]
    )
  }

  dial(process: SimProcess, port: number, handlers: WireHandlers): Wire {
    const { hosts } = this.#core
    const running = hosts.filter((host) => host.status === "Running" && this.#ports.has(host))
    const host = port === this.#firstPort
      ? running[this.#rng.below(running.length || 1)]
      : running.find(({ number }) => this.portOf(number) === port)
    if (host !== undefined) return this.#connect(process, host, handlers)
    process.post(() => handlers.failed("connect", "ECONNREFUSED"), this.#delayMicros())
    return NO_WIRE
  }

  #connect(process: SimProcess, host: Host, handlers: WireHandlers): Wire {
    const { faults, world } = this.#core
    /** Empty during the handshake, which is left out of the requests around a fault. */
    let machines: ReadonlyArray<string> = []
    const socket = new SimSocket({
      world,
      // The length of a reply must not change the run: INFO grows from version to version.
      rng: undefined,
      scheduler: host.process!.scheduler,
      delayMicros: () => this.#delayMicros(),
      isOpen: () => faults.canReach(process.host, host.number),
      received: (text) => {
        connection.unanswered = undefined
        process.post(() => {
          this.#history.add(
            `${host.id} answers ${process.name}: ${RespText.ofReplies(text)}`,
            ...machines
          )
          handlers.received(text)
        })
      },
      closed: (how) => {
        this.#connections.delete(connection)
        process.finalizers.delete(socket.client.reset)
        process.post(() =>
          how === "Ended" ? handlers.ended() : handlers.failed("read", "ECONNRESET")
        )
      }
    })
    const connection: Connection = { process, host, socket, unanswered: undefined }
    const { listener } = this.#ports.get(host)!
    this.#connections.add(connection)
    process.finalizers.add(socket.client.reset)
    socket.client.connect(() => {
      listener.accept(socket)
      process.post(handlers.connected, this.#delayMicros())
    })
    const unlessDead = (work: () => void) => (): void => void (process.isAlive && work())
    return {
      write: (text, taken) => {
        if (!process.isAlive) return taken()
        if (!RespText.isOnlyGreeting(text)) machines = [process.name]
        this.#history.send(Latin1.encode(text))
        connection.unanswered = RespText.ofCommands(text)
        this.#history.add(`${process.name} asks ${host.id}: ${connection.unanswered}`, ...machines)
        socket.client.write(text)
        taken()
      },
      end: unlessDead(socket.client.end),
      close: unlessDead(socket.client.reset)
    }
  }

  #delayMicros(): number {
    const { network, world } = this.#core
    const { leastMicros, meanMicros } = network.conditions.delay
    return world.chooser.delay("network", leastMicros, meanMicros)
  }
}
