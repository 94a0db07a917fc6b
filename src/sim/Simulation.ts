/**
 * Runs a whole simulated cluster in one synchronous call. The production code of the nodes runs on
 * a simulated network, disks and clocks, which fail as the scenario says (faults/Scenario.ts). The
 * simulation never waits for real timers, disks or sockets, so the same scenario and random choices
 * give the same run, event by event.
 */
import { Effect } from "effect"
import * as OptionNames from "../api/OptionNames.ts"
import type { Application } from "./Application.ts"
import * as Applications from "./Applications.ts"
import * as EvictionOracle from "./clients/EvictionOracle.ts"
import { Fleet } from "./clients/Fleet.ts"
import { Clients } from "./cluster/Clients.ts"
import { Host } from "./cluster/Host.ts"
import { LeaseUsers } from "./cluster/LeaseUsers.ts"
import { Liveness } from "./cluster/Liveness.ts"
import * as NextEvent from "./cluster/NextEvent.ts"
import { Operator } from "./cluster/Operator.ts"
import * as Chooser from "./engine/Chooser.ts"
import type { DecisionLog } from "./engine/DecisionLog.ts"
import type { Range } from "./engine/Recorder.ts"
import { World } from "./engine/World.ts"
import { FaultInjector } from "./faults/FaultInjector.ts"
import type { Scenario } from "./faults/Scenario.ts"
import * as Swarm from "./faults/Swarm.ts"
import { SimNetwork } from "./network/SimNetwork.ts"
import { ChangesOracle } from "./oracles/ChangesOracle.ts"
import * as HistoryChecker from "./oracles/HistoryChecker.ts"
import { Oracles } from "./oracles/Oracles.ts"
import { LocalReadOracle } from "./oracles/reads/LocalReadOracle.ts"
import { TtlOracle } from "./oracles/TtlOracle.ts"
import { RedisClients } from "./redis/RedisClients.ts"
import type { Report } from "./report/Report.ts"
import { QueueUsers } from "./types/QueueUsers.ts"
import { withBatches } from "./types/TypesApplication.ts"

export { EVENTS_LIMIT } from "./cluster/NextEvent.ts"

/** How to run a scenario. */
export interface RunOptions {
  /** The state machine that the cluster replicates. Default the one that the scenario names. */
  readonly application?: Application
  /** Repeats these random choices of an earlier run instead of making new ones. */
  readonly decisions?: DecisionLog
  /**
   * Which events the report contains. Default `nothing`. A range selects events by their numbers,
   * which begin at 0; `to` is not included.
   */
  readonly record?: "nothing" | "everything" | Range
}

const EVERYTHING: Range = { from: 0, to: Infinity }

/** What to simulate. */
export interface Options extends RunOptions {
  /** The seed from which the scenario is drawn: any whole number. Default 1. */
  readonly seed?: number
  /**
   * Number of initial members, 1 to 7. By default it is drawn from the seed. In some runs other
   * nodes are added later.
   */
  readonly nodes?: number
  /**
   * Changes the scenario that was drawn from the seed, for example its faults, timeouts or
   * requests.
   */
  readonly adjust?: (drawn: Scenario) => Scenario
}

const NAMES = ["seed", "nodes", "adjust", "application", "decisions", "record"]

/**
 * Runs the scenario of a seed. The same options give the same report, on any machine.
 *
 * ```ts
 * const report = Simulation.simulate({ seed: 7 })
 * console.log(Story.describe(report))
 * ```
 */
export const simulate = (options: Options = {}): Report => {
  const mistake = OptionNames.mistakeIn("Simulation.simulate", options, NAMES)
  if (mistake !== undefined) throw new TypeError(mistake)
  const { adjust = (drawn) => drawn, seed = 1, ...rest } = options
  return run(adjust(Swarm.draw(seed, rest)), rest)
}

const strategyOf = ({ schedule, seed }: Scenario): Chooser.Strategy => {
  switch (schedule._tag) {
    case "Fifo":
      return Chooser.fifo
    case "Random":
      return Chooser.random(seed)
    case "Pct":
      return Chooser.pct(seed, schedule.depth, schedule.steps)
  }
}

/**
 * Runs the scenario to its end, or to the first violation.
 *
 * ```ts
 * const scenario = Swarm.draw(7)
 * const report = Simulation.run({ ...scenario, faults: [] })
 * ```
 */
export const run = (scenario: Scenario, options: RunOptions = {}): Report => {
  const { decisions, record = "nothing" } = options
  const given = options.application ?? Applications.byName[scenario.application ?? "cache"]
  const application = withBatches(given, scenario.batches)
  const strategy = decisions === undefined ? strategyOf(scenario) : Chooser.replay(decisions)
  const range = record === "everything" ? EVERYTHING : record === "nothing" ? undefined : record
  const world = new World(scenario, strategy, range)
  const oracles = new Oracles(world)
  const network = new SimNetwork(world, (from, to, payload) => oracles.sent(from, to, payload))
  const hosts: Array<Host> = []
  for (let node = 0; node < scenario.nodes; node++) {
    hosts.push(
      new Host(node, world, network, oracles, application, {
        program: (service, { store }) =>
          Effect.forEach(embedded, (each) => each.program(node, service, store), { discard: true }),
        ended: (how) => {
          clients.processEnded(node, how)
          for (const each of embedded) each.processEnded(node)
          fleet.links.nodeEnded(node)
        }
      })
    )
  }
  const clients = new Clients(world, application, hosts)
  const leaseUsers = new LeaseUsers(world, hosts)
  const queueUsers = new QueueUsers(world, hosts)
  const redisClients = new RedisClients(world, network, hosts)
  const fleet = new Fleet(world, network, hosts, application)
  const embedded = [leaseUsers, queueUsers, redisClients, fleet.loadUsers]
  const operator = new Operator(world, oracles)
  const injector = new FaultInjector(world, network, hosts, oracles, operator)
  const programs = { clients, leaseUsers, queueUsers, redisClients, fleet, injector, operator }
  const liveness = new Liveness({ world, network, hosts, oracles, application, ...programs })
  for (const host of hosts) world.timeline.at(0, host.number, "start", () => host.start())
  clients.schedule(scenario.operations)
  injector.schedule(scenario.faults)
  liveness.schedule()
  fleet.schedule()
  redisClients.schedule()
  markSize(world)

  const changes = new ChangesOracle(world, hosts)
  const ttls = new TtlOracle(world, hosts)
  const localReads = new LocalReadOracle(world, hosts, oracles)
  while (
    world.violation === undefined && !liveness.isOver && NextEvent.run(world, hosts, oracles)
  ) {
    // Apply the faults that waited for a node in a certain state, such as a candidate. Some of them
    // schedule fibers, which is only possible inside `tasks.run`.
    world.tasks.run(() => injector.injectAwaited())
    NextEvent.checkInvariants(world, hosts, application)
    localReads.observe()
    changes.observe()
    ttls.observe(oracles.commands)
  }
  if (world.violation === undefined) {
    const { commands: applied, committed } = oracles
    const wrong = HistoryChecker.check({ calls: clients.calls, applied, committed }, application)
    if (wrong !== undefined) world.violate(wrong.oracle, wrong.message)
    fleet.calls.checkEnd(oracles.commands)
    EvictionOracle.checkEnd(world, oracles.commands)
    redisClients.checkEnd(application, oracles)
    ttls.checkWrites(clients.calls)
    changes.checkEnd()
    changes.checkRecovery(application, oracles.commands)
  }
  markCommands(world, application, oracles)
  for (const part of [...hosts, fleet]) part.discard()
  return reportOf(world, clients)
}

const markCommands = ({ marks }: World, application: Application, oracles: Oracles): void => {
  for (const { answer, command } of oracles.commands) {
    const mark = application.markOf?.(command, answer)
    if (mark !== undefined) marks.hit(mark)
  }
}

const markSize = ({ marks, scenario: { nodes, spares } }: World): void => {
  const members = nodes - spares
  if (members === 1) marks.hit("single node")
  else if (members % 2 === 0) marks.hit("even cluster")
}

const reportOf = (world: World, { ackedReads, ackedWrites }: Clients): Report => {
  const { chooser, marks, nowMicros, recorder, scenario, violation } = world
  return {
    scenario,
    decisions: chooser.log,
    violation,
    events: recorder.events,
    simulatedMicros: nowMicros,
    ackedWrites,
    ackedReads,
    marks: marks.counts,
    traceHash: recorder.hash,
    checkpoints: recorder.checkpoints,
    trace: recorder.trace
  }
}
