/**
 * A simulated machine: its disk, its clock, and the processes that run on it one after another. A
 * process runs the production node program, including its write-ahead log, on simulated services. A
 * crash ends the process at once; a stop asks it to shut down.
 */
import {
  Cause,
  Clock,
  Context,
  Effect,
  Exit,
  Layer,
  Logger,
  Random,
  References,
  Scope
} from "effect"
import { Node } from "../../node/Node.ts"
import * as FeatureLevel from "../../raft/FeatureLevel.ts"
import * as SeededRandom from "../../service/SeededRandom.ts"
import type { StorageError } from "../../service/Storage.ts"
import type { Application, Machine } from "../Application.ts"
import { SimDisk } from "../disk/SimDisk.ts"
import { SimClock } from "../engine/SimClock.ts"
import { SimScheduler } from "../engine/SimScheduler.ts"
import type { World } from "../engine/World.ts"
import type { Start } from "../faults/Scenario.ts"
import { nodeId, startOf } from "../faults/Scenario.ts"
import type { SimNetwork } from "../network/SimNetwork.ts"
import type { Oracles } from "../oracles/Oracles.ts"
import type { OnStep } from "../oracles/SnapshotOracle.ts"
import * as HostProgram from "./HostProgram.ts"
import type { Replica } from "./ReplicaWatch.ts"
import * as ScriptConditions from "./ScriptConditions.ts"
import * as SlowApplying from "./SlowApplying.ts"

interface NodeProcess {
  readonly start: Start
  readonly scheduler: SimScheduler
  readonly scope: Scope.Closeable
  readonly replica: Replica
  node: Node["Service"] | undefined
  isStopping: boolean
  /** Whether another process starts as soon as this one has stopped. */
  mustRestart: boolean
}

/**
 * `Failed`: the process ended because it could not use its disk, and may be restarted. `Lost`: the
 * data on the disk must not be used again. `Removed`: the process ended because the node is not a
 * member; it may be restarted.
 */
export type Status = "Down" | "Starting" | "Running" | "Stopping" | "Failed" | "Lost" | "Removed"

/**
 * How a process ended: `stopped` if it answered its pending requests first, `died` if it did not.
 */
export type Ending = "stopped" | "died"

export interface Hooks {
  readonly ended: (how: Ending) => void
  /** Returns a program that runs in each process of the node as soon as the node is up. */
  readonly program: (
    node: Node["Service"],
    machine: Machine
  ) => Effect.Effect<void, never, Scope.Scope>
}

export class Host {
  readonly number: number
  readonly id: string
  readonly disk: SimDisk
  readonly clock: SimClock
  /** What the next processes use instead of the timeouts of the scenario. */
  timeouts: HostProgram.Timeouts | undefined
  readonly #world: World
  readonly #network: SimNetwork
  readonly #oracles: Oracles
  readonly #application: Application
  readonly #hooks: Hooks
  #nodeProcess: NodeProcess | undefined
  #starts = 0
  #status: Status = "Down"
  #isPaused = false
  #pauses = 0
  #crashWhileInstalling: (() => void) | undefined
  #onRunning: () => void = () => {}
  #isUpgraded = false
  /** The highest feature level that a process of this node has supported so far. */
  #highestLevel = 0
  #isMachineDown = false

  constructor(
    number: number,
    world: World,
    network: SimNetwork,
    oracles: Oracles,
    application: Application,
    hooks: Hooks
  ) {
    this.number = number
    this.id = nodeId(number)
    this.#world = world
    this.#network = network
    this.#oracles = oracles
    this.#application = application
    this.#hooks = hooks
    this.disk = new SimDisk(world, number)
    this.clock = new SimClock(
      world.timeline,
      number,
      world.scenario.clocks[number] ?? { skewMillis: 0, driftPartsPerMillion: 0 }
    )
  }

  get status(): Status {
    return this.#status
  }

  /** The address to which the running process has moved; undefined if it has not. */
  get address(): string | undefined {
    return this.#nodeProcess?.start.address
  }

  /**
   * Sets a function that is called once, to crash the node while it receives or installs a snapshot
   * from another node.
   */
  set crashWhileInstalling(crash: () => void) {
    this.#crashWhileInstalling = crash
  }

  /** Sets a function that is called whenever a process has started the node. */
  set onRunning(running: () => void) {
    this.#onRunning = running
  }

  readonly #onStep: OnStep = (step) => {
    const crash = this.#crashWhileInstalling
    if (crash === undefined) return
    // Two times out of three, do not crash while the snapshot is received, but later, while it is
    // installed.
    if (step === "receiving" && this.#world.chooser.pick("process", 3) < 2) return
    this.#crashWhileInstalling = undefined
    this.disk.crashWhileWriting = crash
  }

  /** How often the node was paused or its event loop blocked. */
  get pauses(): number {
    return this.#pauses
  }

  get isPaused(): boolean {
    return this.#isPaused
  }

  /** Whether a process runs, and is neither paused nor blocked. */
  get isAwake(): boolean {
    return this.#nodeProcess?.scheduler.state === "Running"
  }

  /** The services of the node. Defined while the status is `Running` or `Stopping`. */
  get node(): Node["Service"] | undefined {
    return this.#nodeProcess?.node
  }

  /**
   * The current process: the scheduler of its fibers, and the scope that closes when the process is
   * asked to stop. For programs that run in the process beside the node.
   */
  get process(): Pick<NodeProcess, "scheduler" | "scope"> | undefined {
    return this.#nodeProcess
  }

  get replica(): Replica | undefined {
    return this.#nodeProcess?.replica
  }

  /**
   * Starts a process, unless one is running or the data on the disk is unusable (`Lost`). If the
   * current process is stopping, the new one starts after it.
   */
  start(): void {
    if (this.#nodeProcess?.isStopping === true) this.#nodeProcess.mustRestart = true
    if (this.#nodeProcess !== undefined || this.#status === "Lost") return
    const { scenario, tasks } = this.#world
    const memory = scenario.memory[this.number]
    const machine = this.#application.machine(memory)
    if (machine.store !== undefined && memory?.keysBytes !== undefined) {
      machine.store.shares = { ...machine.store.shares, keysBytes: memory.keysBytes }
    }
    const start = startOf(scenario, this.number, this.#starts)
    const nodeProcess: NodeProcess = {
      start: this.#isUpgraded ? { ...start, featureLevel: FeatureLevel.NEWEST } : start,
      scheduler: new SimScheduler(this.id, tasks),
      scope: Scope.makeUnsafe(),
      replica: { machine, appliedIndex: 0, isChanging: false },
      node: undefined,
      isStopping: false,
      mustRestart: false
    }
    this.#highestLevel = Math.max(this.#highestLevel, nodeProcess.start.featureLevel)
    this.#nodeProcess = nodeProcess
    this.#starts += 1
    this.disk.hasMisread = false
    this.#isPaused = false
    this.#become("Starting", "starts")
    nodeProcess.scheduler.fork(this.#program(nodeProcess))
  }

  /**
   * Crashes the process. With `cutPower` the whole machine goes down, and the disk loses what was
   * not synced.
   */
  crash(cutPower: boolean, why: string): void {
    this.#oracles.crashing(this.number)
    if (cutPower) {
      this.disk.cutPower()
      this.#oracles.unsyncedLost(this.number)
    }
    if (this.#nodeProcess === undefined) return
    if (!cutPower) this.disk.dropPending()
    this.#isMachineDown = cutPower
    this.#end("Down", why)
    this.#isMachineDown = false
  }

  /** Asks the process to shut down, as SIGTERM does. */
  stop(): void {
    const nodeProcess = this.#nodeProcess
    if (nodeProcess === undefined || nodeProcess.isStopping) return
    nodeProcess.isStopping = true
    const led = nodeProcess.node?.state().role === "Leader"
    this.#world.marks.hit("node stopped gracefully")
    this.#become("Stopping", "is asked to stop")
    const close = Effect.andThen(
      Scope.close(nodeProcess.scope, Exit.void),
      Effect.sync(() => {
        if (this.#nodeProcess !== nodeProcess) return
        const leads = nodeProcess.node?.state().role === "Leader"
        if (led && !leads) this.#world.marks.hit("leader handed over before it stopped")
        this.#end("Down", "has stopped", "stopped")
      })
    )
    nodeProcess.scheduler.fork(this.#inside(close))
  }

  /** Upgrades the node to the newest version of the program. */
  upgrade(): void {
    this.#isUpgraded = true
    if ((this.#nodeProcess?.start.featureLevel ?? FeatureLevel.NEWEST) === FeatureLevel.NEWEST) {
      return
    }
    this.stop()
    this.start()
  }

  /** Tells the oracles of a direct read under a lease. */
  leaseUsed(): void {
    this.#oracles.leaseUsed(this.number)
  }

  pause(): void {
    if (this.#nodeProcess === undefined || this.#isPaused) return
    this.#isPaused = true
    this.#pauses += 1
    this.#world.marks.hit("process paused")
    this.#nodeProcess.scheduler.pause()
    this.#network.pause(this.number)
    this.#recordStatus("Paused", "is paused")
  }

  resume(): void {
    if (this.#nodeProcess === undefined || !this.#isPaused) return
    this.#isPaused = false
    this.#nodeProcess.scheduler.resume()
    this.#network.resume(this.number)
    this.#recordStatus(this.#status === "Stopping" ? "Stopping" : "Running", "continues")
  }

  /** Blocks the event loop until the returned function is called. Events queue up meanwhile. */
  blockEventLoop(): () => void {
    const scheduler = this.#nodeProcess?.scheduler
    this.#pauses += 1
    scheduler?.pause()
    return () => scheduler?.resume()
  }

  /** Kills the process at the end of the simulation, so that none of its code runs again. */
  discard(): void {
    this.#nodeProcess?.scheduler.kill()
  }

  #program(nodeProcess: NodeProcess): Effect.Effect<void> {
    const { replica: { machine }, scheduler } = nodeProcess
    const node = HostProgram.layer({
      world: this.#world,
      number: this.number,
      disk: this.disk,
      network: this.#network,
      oracles: this.#oracles,
      replica: nodeProcess.replica,
      start: nodeProcess.start,
      timeouts: this.timeouts,
      onStep: this.#onStep,
      reportApplied: SlowApplying.make(this.#world, this.number, scheduler),
      rest: ScriptConditions.prepare(this.#world, this.number, this.#starts, machine, scheduler)
    })
    const run = Effect.gen({ self: this }, function*() {
      const context = yield* Layer.buildWithScope(node, nodeProcess.scope)
      const service = Context.get(context, Node)
      nodeProcess.node = service
      this.#oracles.started(this.number, service)
      if (!nodeProcess.isStopping) {
        this.#become("Running", "is up")
        this.#onRunning()
      }
      const program = this.#hooks.program(service, machine)
      yield* Scope.provide(program, nodeProcess.scope)
      return yield* service.stopped
    })
    return this.#inside(Effect.matchCauseEffect(run, {
      onFailure: (cause) => Effect.sync(() => this.#failed(nodeProcess, cause)),
      onSuccess: Effect.succeed
    }))
  }

  /** Runs the effect with this machine's clock, random generator and logger. */
  #inside<A>(effect: Effect.Effect<A>): Effect.Effect<A> {
    const seed = `${this.#world.scenario.seed}/${this.id}/${this.#starts}`
    return effect.pipe(
      Effect.provideService(Clock.Clock, this.clock.service),
      Effect.provideService(Random.Random, SeededRandom.make(seed)),
      Effect.provideService(Logger.CurrentLoggers, new Set([this.#logger])),
      Effect.provideService(References.MinimumLogLevel, "Info")
    )
  }

  readonly #logger = Logger.make(({ message }) =>
    this.#world.record({ _tag: "Log", node: this.id, text: String(message) })
  )

  #failed(
    nodeProcess: NodeProcess,
    cause: Cause.Cause<StorageError | { readonly _tag: "NetworkError" | "Removed" }>
  ): void {
    if (this.#nodeProcess !== nodeProcess) return
    const failure = Cause.findErrorOption(cause)
    if (failure._tag === "Some" && failure.value._tag === "Removed") {
      this.#oracles.members.removed(this.number)
      return this.#end("Removed", "has ended: it is no longer a member")
    }
    if (failure._tag === "None" || failure.value._tag !== "StorageError") {
      if (Cause.hasInterruptsOnly(cause)) return
      this.#end("Lost", "has stopped because of an unexpected error")
      return this.#world.violate("no-defect", `${this.id} stopped: ${Cause.pretty(cause)}`)
    }
    const { message, reason } = failure.value
    const { marks } = this.#world
    if (this.disk.hasMisread && message.includes("cannot be read")) {
      marks.hit("unreadable entry stopped the node")
      // A supervisor starts it again.
      nodeProcess.mustRestart ||= !nodeProcess.isStopping
      return this.#end("Failed", message)
    }
    if (reason === "Full") marks.hit("full disk stopped the node")
    if (reason === "Failed") marks.hit("fsync failed and stopped the node")
    if (reason === "Corrupt") marks.hit("damaged log refused")
    // A `Version` error is expected in two cases: the node was downgraded, or it joined a cluster
    // whose feature level it does not support.
    const neededLevel = Math.max(this.#highestLevel, this.#oracles.members.levelAtJoining(this.id))
    const isOlder = reason === "Version" && nodeProcess.start.featureLevel < neededLevel
    const mayReturn = reason === "Full" || reason === "Failed" || isOlder
    if (!mayReturn && !this.disk.isDamaged) {
      this.#world.violate(
        "sound-disk-refused",
        `${this.id} refuses to start from its undamaged disk: ` +
          message
      )
    }
    this.#end(mayReturn ? "Failed" : "Lost", message)
  }

  /** Ends the process: none of its code runs any more. */
  #end(status: "Down" | "Failed" | "Lost" | "Removed", why: string, how: Ending = "died"): void {
    const nodeProcess = this.#nodeProcess
    this.#nodeProcess = undefined
    this.#isPaused = false
    nodeProcess?.scheduler.kill()
    if (status === "Failed") this.disk.dropPending()
    this.#network.detach(this.number, this.#isMachineDown)
    this.#oracles.ended(this.number)
    this.#hooks.ended(how)
    this.#become(status, why)
    if (status !== "Lost" && nodeProcess?.mustRestart === true) this.start()
  }

  #become(status: Status, why: string): void {
    this.#world.progressed()
    this.#status = status
    this.#recordStatus(
      status === "Starting" || status === "Running"
        ? "Running"
        : status === "Lost"
        ? "Failed"
        : status === "Removed"
        ? "Down"
        : status,
      why
    )
  }

  #recordStatus(status: "Running" | "Down" | "Stopping" | "Paused" | "Failed", why: string): void {
    this.#world.record({ _tag: "Process", node: this.id, status, why })
  }
}
