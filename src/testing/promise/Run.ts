/**
 * One run of a test with one seed. It takes turns between the events of the cluster and the
 * callbacks of the application's processes, in the order of their simulated times. So real time and
 * the test runner decide nothing.
 */
import { Effect } from "effect"
import { NO_NODE } from "../../sim/engine/Timeline.ts"
import { ClusterCore, IDLE_MICROS, TURN_EVENTS } from "../ClusterCore.ts"
import { EXACT_CLOCK } from "../TestScenario.ts"
import type { Program } from "./Api.ts"
import { FileQueue } from "./builtins/FileQueue.ts"
import { replaceGlobals } from "./builtins/Replacements.ts"
import { EmbeddedNodes } from "./EmbeddedNodes.ts"
import { History } from "./History.ts"
import { RandomFaults } from "./RandomFaults.ts"
import { RedisPorts } from "./RedisPorts.ts"
import * as Seam from "./Seam.ts"
import { Servers } from "./Servers.ts"
import type { Settings } from "./Settings.ts"
import { SimMachine } from "./SimMachine.ts"
import type { Dependencies, Outcome, SimProcess } from "./SimProcess.ts"
import { outcomeOf, TEST } from "./SimProcess.ts"
import { Supervisor } from "./Supervisor.ts"
import { TargetedFaults } from "./TargetedFaults.ts"
import * as Turns from "./Turns.ts"

/** Interval at which a run looks whether it is stuck. */
const LOOK_MICROS = 1_000_000

const OTHER_WAITS =
  "A promise also stays pending if it belongs to a process that has ended, or to a client that " +
  "was opened before the simulation. In place of a waitFor or a poll, loop with " +
  "cluster.sleep."

export class Run {
  readonly settings: Settings
  readonly core: ClusterCore
  readonly history: History
  readonly ports: RedisPorts
  readonly embedded: EmbeddedNodes
  /** All machines of the run. The machines of the nodes come first. */
  readonly machines: Array<SimMachine> = []
  readonly deps: Dependencies
  readonly servers: Servers
  readonly faults = new RandomFaults(this)
  readonly supervisor = new Supervisor(this)
  readonly targetedFaults: TargetedFaults
  /** The services that kept exiting when the run ended. */
  problems: ReadonlyArray<string> = []
  /** The calls of `real` for which time stands still. Each gets `resume` when it has ended. */
  readonly #reals: Array<{ resume?: () => void }> = []
  #outcome: Outcome<unknown> | undefined
  #close: () => void = () => {}
  #isOver = false
  #isTurnDue = false
  #lookMicros = 0
  #busyMicros = 0

  constructor(settings: Settings, seed: number, warn: Dependencies["warn"]) {
    this.settings = settings
    this.core = new ClusterCore({ ...settings, seed, record: undefined }, (number) => ({
      program: (node, { store }) =>
        Effect.andThen(
          store === undefined ? Effect.void : this.ports.serve(number, node, store),
          Effect.addFinalizer(() => this.machines[number]!.nodeStops)
        ),
      ended: (how) => {
        this.ports.nodeEnded(number)
        this.machines[number]!.nodeEnded(how)
      }
    }))
    const { hosts, world } = this.core
    // Programs call the nodes between events.
    world.tasks.onOutside = () => world.timeline.after(0, NO_NODE, "call of a program", () => {})
    this.history = new History(world, settings.twice, (number) => this.machines[number]!.name)
    this.ports = new RedisPorts(this.core, this.history, settings.port)
    this.embedded = new EmbeddedNodes(this.core, this.history)
    this.servers = new Servers(this)
    this.targetedFaults = new TargetedFaults(this, this.faults)
    this.deps = {
      world,
      fail: (error, how = "the test fails") => this.#end({ error }, how),
      isOver: () => this.#isOver,
      seamOf: (process) => Seam.make(this, process),
      servers: this.servers,
      files: new FileQueue(),
      requested: (process) => this.targetedFaults.requested(process),
      real: (...given) => this.real(...given),
      exited: (...given) => this.supervisor.exited(...given),
      faultOf: (process) => this.#faultOf(process),
      history: this.history,
      warn
    }
    for (const host of hosts) {
      const machine = this.machineOf(host.id)
      host.onRunning = () => {
        this.embedded.nodeStarted(host)
        machine.nodeStarted()
      }
    }
  }

  /** Makes the machine if there is none with this name. */
  machineOf(name: string): SimMachine {
    const known = this.machines.find((machine) => machine.name === name)
    if (known !== undefined) return known
    const { clocks, nodes } = this.core.world.scenario
    const number = this.machines.length
    const clock = (name === TEST ? undefined : clocks[number % nodes]) ?? EXACT_CLOCK
    const machine = new SimMachine(number, name, clock, this.core, this.deps)
    this.machines.push(machine)
    return machine
  }

  /** Runs the test in a process of its own. When this resolves, the globals are as before. */
  execute<A>(test: Program<A>): Promise<Outcome<A>> {
    const restore = replaceGlobals()
    return new Promise((resolve) => {
      this.#close = () => {
        for (const { host, node, process } of this.machines) {
          host.discard()
          node?.discard()
          process?.discard()
        }
        this.#isOver = true
        // No write of this run may reach a file during the next run.
        resolve(this.deps.files.drain().then(restore).then(() => this.#outcome as Outcome<A>))
      }
      Turns.inRealWorld(() =>
        this.machineOf(TEST).process!.start(
          test,
          (outcome) => this.#end(outcome, "error" in outcome ? "the test fails" : "the test ends")
        )
      )
      this.#arm()
    })
  }

  /** Starts a machine that is down, unless the test has taken it down. */
  revive(machine: SimMachine): void {
    if (machine.isKeptDown || !machine.isDown) return
    this.history.addFault(`${machine.name} starts again`)
    machine.start()
  }

  heal(): void {
    this.history.addFault("the test heals the cluster")
    this.core.faults.heal()
    this.faults.end()
  }

  isConnected({ host, process }: SimMachine): boolean {
    return this.core.links.hasLinks(host) || this.ports.hasConnections(process) ||
      this.servers.connectionsOf(process).length > 0
  }

  disconnect({ host, name, process }: SimMachine): void {
    this.history.addFault(`the connections of ${name} break`, name)
    this.core.links.reset(host)
    this.ports.reset(process)
    for (const end of this.servers.connectionsOf(process)) {
      end.tell(({ failed }) => failed("read", "ECONNRESET"))
      end.close(true)
    }
  }

  /** Calls that overlap continue in the order in which they were made, when all have ended. */
  real<A>(caller: SimProcess, work: () => A | PromiseLike<A>, end: (outcome: Outcome<A>) => void) {
    const call: { resume?: () => void } = {}
    this.#reals.push(call)
    const ended = (outcome: Outcome<A>): void => {
      call.resume = () => caller.post(() => end(outcome))
      // Search from the end, because calls mostly end in their order.
      if (this.#reals.findLast(({ resume }) => resume === undefined)) return
      for (const { resume } of this.#reals.splice(0)) resume!()
      this.#arm()
    }
    // In a new turn, because real work may end before the microtasks of the program have.
    Turns.inRealWorld(() => void outcomeOf(work).then((it) => Turns.next(() => ended(it))))
  }

  #faultOf({ host, isAlive, name }: SimProcess): string | undefined {
    if (!isAlive) return "has ended"
    if (this.machineOf(name).isPaused) return "is paused"
    return this.core.faults.isCutOff(host) ? "is cut off" : undefined
  }

  /** The first failure counts, also one in the turn in which the test has returned. */
  #end(outcome: Outcome<unknown>, how: string): void {
    if (this.#outcome === undefined) Turns.next(this.#close)
    else if (this.#isOver || "error" in this.#outcome || "value" in outcome) return
    this.#outcome = outcome
    this.problems = this.supervisor.problems
    this.core.world.recorder.mix("error" in outcome ? 1 : 0)
    this.history.add(how)
  }

  #arm(): void {
    if (this.#isTurnDue) return
    this.#isTurnDue = true
    Turns.next(() => {
      this.#isTurnDue = false
      if (this.#reals.length > 0) return
      try {
        for (let events = 0; events < TURN_EVENTS && this.#outcome === undefined; events++) {
          if (this.#step()) break
        }
      } catch (error) {
        this.deps.fail(error, "a callback throws an uncaught exception")
      }
      if (this.#outcome === undefined) this.#arm()
    })
  }

  /** Runs the next callback or event. Returns whether a program may have microtasks now. */
  #step(): boolean {
    const { world } = this.core
    const problem = this.core.failure() ?? this.#judge()
    if (problem !== undefined) return this.#failWith(problem)
    // The check for livelocks knows neither the timeouts nor the requests of an application.
    world.progressed()
    let first: SimProcess | undefined
    for (const { node, process } of this.machines) {
      if (process === undefined || node?.isPaused === true) continue
      if (process.dueMicros < (first?.dueMicros ?? Infinity)) first = process
    }
    if (first !== undefined && world.timeline.skipTo(first.dueMicros)) {
      first.runNext()
      return true
    }
    if (!this.core.next()) return this.#failWith(this.#stuck())
    return this.embedded.isUsed
  }

  #failWith(error: Error): true {
    this.deps.fail(error)
    return true
  }

  #judge(): Error | undefined {
    const { nowMicros } = this.core.world
    const { limitMillis } = this.settings
    if (nowMicros > 1_000 * limitMillis) {
      return this.#waiting(
        `the test has not ended after ${limitMillis / 1_000} simulated seconds. If it needs more ` +
          "time, set timeLimit."
      )
    }
    if (nowMicros < this.#lookMicros) return undefined
    this.#lookMicros = nowMicros + LOOK_MICROS
    for (const { running } of this.machines) {
      if (running?.exitCode && running.isIdle && !running.isTest) running.post(() => running.exit())
    }
    if (this.isBusy()) this.#busyMicros = nowMicros
    const idleMicros = nowMicros - Math.max(this.#busyMicros, this.history.lastMicros)
    return idleMicros > IDLE_MICROS ? this.#stuck() : undefined
  }

  /** Whether waiting may help. Without a leader, or in a partition, requests take their time. */
  isBusy(): boolean {
    const { core, machines, ports } = this
    return machines.some(({ isPaused, process }) => isPaused || process?.hasTimers === true) ||
      core.hosts.some((host) => core.hasTimers(host)) || ports.unanswered().length > 0 ||
      core.faults.isPartitioned || core.faults.leader() === undefined
  }

  #stuck(): Error {
    return this.#waiting("the test is stuck: no process has a timer or an open request.")
  }

  #waiting(problem: string): Error {
    const waits = this.machines.flatMap(({ isDown, isNodeClosed, name, process }) => [
      ...[...process?.waits ?? []].map((what) => `${name} waits for ${what()}`),
      ...isDown ? [`${name} is down`] : isNodeClosed ? [`${name} has closed its node`] : []
    ])
    const lines = [...new Set([...waits, ...this.ports.unanswered()])].map((line) => `  ${line}`)
    return new Error([...this.supervisor.problems, problem, ...lines, OTHER_WAITS].join("\n"))
  }
}
