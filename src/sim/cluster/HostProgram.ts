/**
 * Builds the production node program, including its write-ahead log, on a simulated disk and
 * network. The checks in sim/oracles observe its storage and its state machine.
 */
import { Clock, Effect, Layer } from "effect"
import type { ReportApplied } from "../../node/ApplySteps.ts"
import * as WriteAheadLog from "../../node/log/WriteAheadLog.ts"
import { Node } from "../../node/Node.ts"
import * as NodeProgram from "../../node/NodeProgram.ts"
import type { defaults } from "../../node/Timeouts.ts"
import * as Assertions from "../../raft/Assertions.ts"
import { monotonicMillis } from "../../service/MonotonicTime.ts"
import type { NetworkError } from "../../service/Network.ts"
import { Network } from "../../service/Network.ts"
import * as StateMachine from "../../service/StateMachine.ts"
import type { StorageError } from "../../service/Storage.ts"
import { Storage } from "../../service/Storage.ts"
import type { SimDisk } from "../disk/SimDisk.ts"
import type { World } from "../engine/World.ts"
import type { Start } from "../faults/Scenario.ts"
import { nodeId } from "../faults/Scenario.ts"
import type { SimNetwork } from "../network/SimNetwork.ts"
import type { Oracles } from "../oracles/Oracles.ts"
import { AbdicationOracle } from "../oracles/process/AbdicationOracle.ts"
import { AheadOracle } from "../oracles/process/AheadOracle.ts"
import { BacklogOracle } from "../oracles/process/BacklogOracle.ts"
import { CatchUpOracle } from "../oracles/process/CatchUpOracle.ts"
import { CompactionOracle } from "../oracles/process/CompactionOracle.ts"
import * as CounterOracle from "../oracles/process/CounterOracle.ts"
import * as ExtensionOracle from "../oracles/process/ExtensionOracle.ts"
import { NoticeOracle } from "../oracles/process/NoticeOracle.ts"
import { PendingWritesOracle } from "../oracles/process/PendingWritesOracle.ts"
import { QueueOracle } from "../oracles/process/QueueOracle.ts"
import { RetryOracle } from "../oracles/process/RetryOracle.ts"
import * as RoomOracle from "../oracles/process/RoomOracle.ts"
import * as RoundOracle from "../oracles/process/RoundOracle.ts"
import * as StepOracle from "../oracles/process/StepOracle.ts"
import * as TailOracle from "../oracles/process/TailOracle.ts"
import { TickOracle } from "../oracles/process/TickOracle.ts"
import { TimeoutOracle } from "../oracles/process/TimeoutOracle.ts"
import type { OnStep } from "../oracles/SnapshotOracle.ts"
import * as AdmissionMarks from "./AdmissionMarks.ts"
import * as OutcomeHash from "./OutcomeHash.ts"
import type { Replica } from "./ReplicaWatch.ts"
import * as ReplicaWatch from "./ReplicaWatch.ts"

const CLUSTER_ID = "73696d756c617465"

export type Timeouts = Readonly<Record<keyof typeof defaults, number>>

export interface Options {
  readonly world: World
  /** The number of the node, from 0. */
  readonly number: number
  readonly disk: SimDisk
  readonly network: SimNetwork
  readonly oracles: Oracles
  readonly replica: Replica
  readonly start: Start
  readonly timeouts: Timeouts | undefined
  readonly onStep: OnStep
  /** See `rest` in node/NodeProgram.ts. */
  readonly rest: (work: () => void) => void
  readonly reportApplied: ReportApplied
}

const folderOf = ({ number, world: { scenario } }: Options): WriteAheadLog.Options => {
  const members = scenario.nodes - scenario.spares
  const isMember = number < members
  return {
    clusterId: CLUSTER_ID,
    nodeId: nodeId(number),
    members: Object.fromEntries(
      isMember ? Array.from({ length: members }, (_, node) => [nodeId(node), ""]) : []
    ),
    segmentLimitBytes: scenario.segmentLimitBytes,
    snapshotBlockBytes: scenario.snapshotBlockBytes,
    readBytes: scenario.disk.logReads?.bytes ?? Infinity
  }
}

const storageOf = (options: Options): Layer.Layer<Storage, StorageError> => {
  const { disk, number, onStep, oracles } = options
  const watched = Effect.map(Storage, (service) => oracles.watchStorage(number, service, onStep))
  return Layer.effect(Storage, watched).pipe(
    Layer.provide(Layer.provide(WriteAheadLog.layer(folderOf(options)), disk.layer()))
  )
}

export const layer = (options: Options): Layer.Layer<Node, NetworkError | StorageError> => {
  const { network, number, oracles, replica, rest, start, world } = options
  const { scenario } = world
  const notices = new NoticeOracle(world)
  const compaction = new CompactionOracle(world, replica)
  const backlog = new BacklogOracle(world, replica.machine.trials)
  const retries = new RetryOracle(world, backlog, replica.machine)
  const queues = new QueueOracle(world, replica.machine)
  const pendingWrites = new PendingWritesOracle(world, replica.machine)
  const timeouts = new TimeoutOracle(world)
  const room = RoomOracle.make(world, replica.machine)
  const tapped = Effect.map(Network, (each) => room.watch(notices.watch(each)))
  const ports = Layer.effect(Network, tapped).pipe(
    Layer.provide(network.layer(number)),
    Layer.provideMerge(storageOf(options))
  )
  const machine = Layer.succeed(
    StateMachine.StateMachine,
    compaction.watch(ReplicaWatch.make(number, replica, start.featureLevel, oracles, world.marks))
  )
  const stepOracles = [
    new TickOracle(world, scenario.clocks[number]?.driftPartsPerMillion ?? 0),
    TailOracle.make(world),
    CounterOracle.make(world),
    RoundOracle.make(world),
    room,
    retries,
    new AbdicationOracle(world),
    new AheadOracle(world),
    ExtensionOracle.make(world),
    new CatchUpOracle(world),
    notices,
    compaction,
    backlog,
    queues,
    pendingWrites,
    timeouts
  ]
  const { bounds, heartbeatMillis, limits, requestTimeoutMillis } = scenario
  const node = NodeProgram.make({
    ...start,
    ...(scenario.sync === undefined ? {} : { sync: scenario.sync }),
    ...(bounds?.queueBytes === undefined ? {} : { queueBytes: bounds.queueBytes }),
    heartbeatMillis,
    requestTimeoutMillis,
    ...options.timeouts,
    limits,
    bounds,
    rest,
    reportApplied: options.reportApplied,
    watchWrites: (writes) => void (pendingWrites.writes = retries.writes = writes),
    scrubMillis: scenario.audit?.scrubMillis,
    step: oracles.watchSteps(number, StepOracle.watch(stepOracles, Assertions.step))
  })
  const setClock = Effect.map(Clock.Clock, (clock) => {
    const { store } = replica.machine
    if (store !== undefined) store.ownClock = () => monotonicMillis(clock)
  })
  const started = Effect.map(
    Effect.andThen(setClock, node),
    (each) =>
      timeouts.watch(pendingWrites.watch(queues.watch(OutcomeHash.watch(world.recorder, each))))
  )
  return Layer.effect(Node, Effect.map(started, (each) => AdmissionMarks.watch(world, each))).pipe(
    Layer.provide(Layer.merge(ports, machine))
  )
}
