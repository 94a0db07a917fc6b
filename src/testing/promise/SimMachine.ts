/**
 * A machine of a simulation: the processes of the application that run on it one after another, and
 * perhaps a node. To the application, a node is part of its process: they crash, pause and stop
 * together. Only `close` stops the node alone (EmbeddedNodes.ts).
 */
import { Effect } from "effect"
import { constants } from "node:os"
import { ClientHost } from "../../sim/clients/ClientHost.ts"
import type { Ending, Host } from "../../sim/cluster/Host.ts"
import { NO_NODE } from "../../sim/engine/Timeline.ts"
import type { ClockConditions } from "../../sim/faults/Scenario.ts"
import type { ClusterCore } from "../ClusterCore.ts"
import type { Program } from "./Api.ts"
import type { Dependencies } from "./SimProcess.ts"
import { SimProcess } from "./SimProcess.ts"

/** How long a process that the test stops may take to end, as in Kubernetes. */
const GRACE_MICROS = 30_000_000

/** The same for a random fault. A program that ignores `stopping` would hold up the next faults. */
export const SHORT_GRACE_MICROS = 3_000_000

/** How often a process that handles SIGTERM is asked whether it has anything left to do. */
const IDLE_LOOK_MICROS = 10_000

export class SimMachine {
  readonly name: string
  readonly host: ClientHost
  readonly node: Host | undefined
  /** Whether the test has taken the machine down, so that no random fault may start it. */
  isKeptDown = false
  /** Whether the node stops, or has stopped, without the application. */
  isNodeClosed = false
  readonly #core: ClusterCore
  readonly #deps: Dependencies
  readonly #launched: Array<Program<unknown>> = []
  #process: SimProcess | undefined
  #starts = 0
  #isStopping = false

  /** The machines of the nodes have the numbers of these. */
  constructor(
    number: number,
    name: string,
    clock: ClockConditions,
    core: ClusterCore,
    deps: Dependencies
  ) {
    const hooks = { started: () => this.#started(), ended: () => this.#ended() }
    this.name = name
    this.host = new ClientHost(number, core.world, clock, hooks, name)
    this.node = core.hosts[number]
    this.#core = core
    this.#deps = deps
    if (this.node === undefined) this.host.start()
  }

  get process(): SimProcess | undefined {
    return this.#process
  }

  /** The process, unless it has been asked to stop. */
  get running(): SimProcess | undefined {
    return this.#isStopping ? undefined : this.#process
  }

  get isStopping(): boolean {
    return this.#isStopping
  }

  get isDown(): boolean {
    return this.#process === undefined && this.node?.process === undefined
  }

  get isPaused(): boolean {
    return this.#process !== undefined && (!this.host.isAwake || this.node?.isPaused === true)
  }

  get hasLaunched(): boolean {
    return this.#launched.length > 0
  }

  launch(program: Program<unknown>): void {
    this.#launched.push(program)
    if (this.running !== undefined) this.#launch(this.running, program)
  }

  crash(): void {
    if (this.node !== undefined) this.#core.faults.crash(this.node)
    this.host.crash()
  }

  stop(): void {
    this.stopProcess(GRACE_MICROS)
    if (this.node !== undefined) this.#core.faults.stop(this.node)
  }

  /** The machine must be down. */
  start(): void {
    this.#core.faults.restart(this.node ?? this.host)
  }

  pause(forMicros: number): void {
    this.#core.faults.pause(this.node?.process === undefined ? this.host : this.node, forMicros)
  }

  /**
   * Aborts `stopping`, and sends SIGTERM. The process ends with its programs, and if it handles the
   * signal, when it is also idle. It is killed after the grace.
   */
  stopProcess(graceMicros: number): void {
    const process = this.running
    if (process === undefined) return
    this.#isStopping = true
    const { timeline } = this.#core.world
    const kill = timeline.after(graceMicros, NO_NODE, "grace ends", () => this.host.crash())
    process.finalizers.add(() => void (kill.isCancelled = true))
    process.post(() => {
      const isHandled = process.events.listenerCount("SIGTERM") > 0
      // In a later turn, so that what the last program has sent is on its way.
      const look = (): void => {
        if (isHandled && !process.isIdle) return void process.post(look, IDLE_LOOK_MICROS)
        if (isHandled) process.exit()
        this.host.stop()
      }
      const hasEnded = () => !process.hasPrograms || undefined
      process.isLeaving = true
      process.stopping.abort()
      process.finalizers.add(this.#core.when(hasEnded, () => process.afterIo(look)))
      process.events.emit("SIGTERM", "SIGTERM", constants.signals.SIGTERM)
    })
  }

  nodeStarted(): void {
    this.isNodeClosed = false
    this.host.start()
  }

  /** A finalizer of the node, which stops after the application. */
  readonly nodeStops: Effect.Effect<void> = Effect.callback((resume) => {
    const process = this.#process
    if (process === undefined || this.isNodeClosed) return resume(Effect.void)
    process.finalizers.add(() => resume(Effect.void))
    this.stopProcess(SHORT_GRACE_MICROS)
  })

  nodeEnded(how: Ending): void {
    if (how === "died") this.host.crash()
  }

  #launch(process: SimProcess, program: Program<unknown>): void {
    process.start(program, (outcome) => {
      if (!("error" in outcome) || !process.isAlive) return
      // A program may end by throwing the reason of `stopping`, as aborted calls do.
      const { aborted, reason } = process.stopping.signal
      if (aborted && [outcome.error, Object(outcome.error).cause].includes(reason)) return
      this.#deps.fail(outcome.error, `the program that was launched on ${this.name} fails`)
    })
  }

  #started(): void {
    const process = this.#process = new SimProcess(this.host, ++this.#starts, this.#deps)
    for (const program of this.#launched) this.#launch(process, program)
  }

  #ended(): void {
    const process = this.#process!
    this.#process = undefined
    this.#isStopping = false
    this.#core.links.clientEnded(this.host)
    process.discard()
    for (const finalize of process.finalizers) finalize()
  }
}
