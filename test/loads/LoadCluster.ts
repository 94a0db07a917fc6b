/**
 * Nodes of the cache in virtual time, with the limits of production and without oracles. Disks and
 * links have a capacity, and the CPU has none. Times are in seconds since the cluster was ready.
 */
import { Cause, Context, Effect, Layer, Scope } from "effect"
import * as LocalStore from "../../src/access/replica/LocalStore.ts"
import * as MemoryShares from "../../src/base/MemoryShares.ts"
import * as WriteAheadLog from "../../src/node/log/WriteAheadLog.ts"
import { Node } from "../../src/node/Node.ts"
import * as NodeProgram from "../../src/node/NodeProgram.ts"
import * as Timeouts from "../../src/node/Timeouts.ts"
import { nodeLimits } from "../../src/raft/Limits.ts"
import * as Serving from "../../src/redis/server/Serving.ts"
import { ClientNetwork } from "../../src/service/ClientNetwork.ts"
import { alone, Endpoints } from "../../src/service/Endpoints.ts"
import { EventLoop } from "../../src/service/EventLoop.ts"
import { Listener } from "../../src/service/Socket.ts"
import { ClientHost } from "../../src/sim/clients/ClientHost.ts"
import { SimClientNetwork } from "../../src/sim/clients/SimClientNetwork.ts"
import * as OutcomeHash from "../../src/sim/cluster/OutcomeHash.ts"
import * as Chooser from "../../src/sim/engine/Chooser.ts"
import * as Rng from "../../src/sim/engine/Rng.ts"
import { NO_NODE } from "../../src/sim/engine/Timeline.ts"
import { World } from "../../src/sim/engine/World.ts"
import { nodeId } from "../../src/sim/faults/Scenario.ts"
import { range } from "../../src/sim/faults/SwarmFamily.ts"
import { SimNetwork } from "../../src/sim/network/SimNetwork.ts"
import * as RedisClients from "../../src/sim/redis/RedisClients.ts"
import * as SimEventLoop from "../../src/sim/redis/SimEventLoop.ts"
import { SimListener } from "../../src/sim/redis/SimListener.ts"
import { SimSocket } from "../../src/sim/redis/SimSocket.ts"
import * as Scenarios from "../sim/Scenarios.ts"
import type { Speed } from "./Device.ts"
import { Device } from "./Device.ts"

type Services = Context.Context<LocalStore.LocalStore | Node>

export interface Setup extends Partial<NodeProgram.Options> {
  readonly nodes?: number
  /** The speed of all disks from time 0 on. */
  readonly disk?: Speed
  readonly linkBytesPerSecond?: number
  readonly roundTrip?: number
}

/** The first election and the rise of the feature level are over by then. */
const START_SECONDS = 10
const LIMIT_SECONDS = 180

/** Hashing all bytes of each message would take most of the time. */
const HASHED_BYTES = 256

const REDIS_DELAY_MICROS = 100

const EXACT_CLOCK = { skewMillis: 0, driftPartsPerMillion: 0 }

export class LoadCluster {
  /** The first leader comes first. */
  readonly members
  readonly #world: World
  readonly #network: SimNetwork
  readonly #rng: Rng.Rng
  readonly #machines: Array<ClientHost> = []
  #unfinished = 0
  #failure: string | undefined

  constructor(seed: number, setup: Setup) {
    const { disk = {}, linkBytesPerSecond, nodes = 3, roundTrip = 0.002, ...options } = setup
    const network = Scenarios.network({
      delay: { leastMicros: 1e6 * roundTrip / 2, meanMicros: 20 },
      ...linkBytesPerSecond && { bytesPerSecond: linkBytesPerSecond }
    })
    const scenario = Scenarios.scenario({ seed, nodes, ...network })
    this.#world = new World(scenario, Chooser.random(seed), undefined)
    const { recorder } = this.#world
    const mixBytes = recorder.mixBytes.bind(recorder)
    recorder.mixBytes = (bytes) => {
      recorder.mix(bytes.length)
      mixBytes(bytes.subarray(0, HASHED_BYTES))
    }
    this.#network = new SimNetwork(this.#world, () => {})
    this.#rng = Rng.make(seed, "load")
    const started = range(nodes).map((number) => this.#startNode(number, options))
    Scenarios.advanceTo(this.#world, 1e6 * START_SECONDS)
    const rank = ({ node }: typeof started[0]) => node.state().role === "Leader" ? 0 : 1
    this.members = started.toSorted((one, other) => rank(one) - rank(other))
    this.changeDisks(0, disk)
  }

  get now(): number {
    return this.#world.nowMicros / 1e6 - START_SECONDS
  }

  get term(): number {
    return Math.max(...this.members.map(({ node }) => node.state().term))
  }

  get traceHash(): string {
    return this.#world.recorder.hash
  }

  node(nth: number): Node["Service"] {
    return this.members[nth % this.members.length]!.node
  }

  random(): number {
    return this.#rng.below(1e6) / 1e6
  }

  later(seconds: number, call: () => void): void {
    this.#world.timeline.after(Math.ceil(1e6 * seconds), NO_NODE, "load", call)
  }

  /** The run does not end before the returned function was called. */
  awaited<A = void>(call: (value: A) => void): (value: A) => void {
    this.#unfinished++
    return (value) => (this.#unfinished--, call(value))
  }

  after(seconds: number, call: () => void): void {
    this.later(seconds, this.awaited(call))
  }

  /** Calls at a fixed rate, each time at a random moment of its interval. */
  every(perSecond: number, from: number, to: number, call: (nth: number) => void): void {
    for (const nth of range(Math.round(perSecond * (to - from)))) {
      this.after(from + (nth + this.random()) / perSecond, () => call(nth))
    }
  }

  changeDisks(at: number, speed: Speed, members = this.members): void {
    this.later(at, () => members.forEach(({ device }) => device.change(speed)))
  }

  /** Starts a process that can connect, and tries the member `first` before the others. */
  startClient(first: number, program: Effect.Effect<void, never, ClientNetwork | Scope.Scope>) {
    const { members } = this
    const hosts = members.map((_, step) => members[(first + step) % members.length])
    const options = { canReach: () => true }
    const links = new SimClientNetwork(this.#world, this.#network, hosts as never, options)
    this.#start((machine) => Effect.provideService(program, ClientNetwork, links.of(machine)))
  }

  /** Connects to the Redis server of a member, which is started at its first use. */
  connectRedis(nth: number, received: (text: string) => void): SimSocket["client"] {
    const { listener, process } = this.members[nth]!
    const socket = new SimSocket({
      world: this.#world,
      rng: undefined,
      scheduler: process!.scheduler,
      delayMicros: () => REDIS_DELAY_MICROS,
      received: (text) => (this.#world.recorder.mixValue(text), received(text)),
      closed: () => void (this.#failure ??= "a node has closed a Redis connection")
    })
    const port = listener()
    socket.client.connect(() => port.accept(socket))
    return socket.client
  }

  /** Runs until all that is awaited has happened. */
  run(): void {
    while (this.#unfinished > 0 && this.now < LIMIT_SECONDS) {
      Scenarios.step(this.#world)
      this.#world.recorder.mix(this.#world.nowMicros)
    }
    for (const machine of this.#machines) machine.discard()
    if (this.#failure !== undefined) throw new Error(this.#failure)
    if (this.#unfinished > 0) throw new Error(`${this.#unfinished} calls have not ended`)
  }

  #start<E>(program: (machine: ClientHost) => Effect.Effect<unknown, E, Scope.Scope>): ClientHost {
    const hooks = { started: () => {}, ended: () => {} }
    const machine = new ClientHost(this.#machines.length, this.#world, EXACT_CLOCK, hooks)
    this.#machines.push(machine)
    machine.start()
    this.#runOn(machine, program(machine))
    return machine
  }

  #runOn<E>(machine: ClientHost, program: Effect.Effect<unknown, E, Scope.Scope>): void {
    const running = Effect.matchCause(Scope.provide(program, machine.process!.scope), {
      onFailure: (cause) => void (this.#failure ??= Cause.pretty(cause)),
      onSuccess: () => {}
    })
    this.#world.tasks.run(() => machine.run(running))
  }

  #startRedis(machine: ClientHost, services: Services): SimListener {
    const listener = new SimListener()
    const ports = services.pipe(
      Context.add(Endpoints, alone()),
      Context.add(EventLoop, SimEventLoop.make(this.#world, machine as never, this.#rng)),
      Context.add(Listener, listener)
    )
    this.#runOn(machine, Effect.provide(Serving.make(RedisClients.OPTIONS), ports))
    return listener
  }

  /** The result has what `SimClientNetwork` needs of a `Host`. */
  #startNode(number: number, options: Partial<NodeProgram.Options>) {
    const ids = range(this.#world.scenario.nodes).map(nodeId)
    const members = Object.fromEntries(ids.map((id) => [id, ""]))
    const folder = { clusterId: "0123456789abcdef", nodeId: nodeId(number), members }
    const limits = nodeLimits(MemoryShares.ample)
    const device: Device = new Device(this)
    const layer = NodeProgram.layer({ ...Timeouts.defaults, limits, ...options }).pipe(
      Layer.provide(this.#network.layer(number)),
      Layer.provide(Layer.provide(WriteAheadLog.layer(folder), device.layer())),
      Layer.provideMerge(LocalStore.layer())
    )
    let services: Services
    let listener: SimListener | undefined
    const machine = this.#start(() =>
      Effect.flatMap(Layer.build(layer), (built) => {
        const node = OutcomeHash.watch(this.#world.recorder, Context.get(built, Node))
        services = Context.add(built, Node, node)
        return node.stopped
      })
    )
    return {
      id: nodeId(number),
      status: "Running",
      device,
      process: machine.process,
      listener: (): SimListener => listener ??= this.#startRedis(machine, services),
      get node() {
        return Context.get(services, Node)
      },
      get replica() {
        return { machine: { store: Context.get(services, LocalStore.LocalStore) } }
      }
    }
  }
}
