/**
 * Applies the faults of a scenario, and reverts each when its time is over. Several faults may
 * affect a node or link at once. The node or link recovers when the last of them ends.
 */
import * as Configurations from "../../raft/Configuration.ts"
import type { State } from "../../raft/State.ts"
import type { Host } from "../cluster/Host.ts"
import type { Operator } from "../cluster/Operator.ts"
import * as PossibleVoters from "../cluster/PossibleVoters.ts"
import { NO_NODE } from "../engine/Timeline.ts"
import type { World } from "../engine/World.ts"
import type { SimNetwork } from "../network/SimNetwork.ts"
import type { Oracles } from "../oracles/Oracles.ts"
import * as FaultText from "./FaultText.ts"
import type { CrashPoint, Fault, FaultKind, Link, Target, TargetRole } from "./Scenario.ts"
import { nodeId } from "./Scenario.ts"
import { between, range } from "./SwarmFamily.ts"
import * as SwarmRestores from "./SwarmRestores.ts"

type Undo = () => void

const nothing: Undo = () => {}

/** A fault that has begun and not ended. */
interface ActiveFault {
  readonly fault: Fault
  /** The affected node, if the fault is about a single one. */
  node: number | undefined
  /** Reverts the fault; undefined until the fault has taken effect. */
  undo: Undo | undefined
}

export class FaultInjector {
  readonly #world: World
  readonly #network: SimNetwork
  readonly #hosts: ReadonlyArray<Host>
  readonly #oracles: Oracles
  readonly #operator: Operator
  /** By node: the number of faults that keep it down. */
  readonly #downs: Array<number>
  /** By node: the number of faults that keep it paused. */
  readonly #pauses: Array<number>
  readonly #active = new Set<ActiveFault>()
  /**
   * The nodes that have no more faults. Set in the liveness phase (cluster/Liveness.ts), in which
   * the faults of all other nodes are permanent.
   */
  #healed: ReadonlySet<number> | undefined

  constructor(
    world: World,
    network: SimNetwork,
    hosts: ReadonlyArray<Host>,
    oracles: Oracles,
    operator: Operator
  ) {
    this.#world = world
    this.#network = network
    this.#hosts = hosts
    this.#oracles = oracles
    this.#operator = operator
    this.#downs = hosts.map(() => 0)
    this.#pauses = hosts.map(() => 0)
  }

  schedule(faults: ReadonlyArray<Fault>): void {
    for (const fault of faults) {
      this.#world.timeline.at(fault.atMicros, NO_NODE, "fault", () => this.begin(fault))
    }
  }

  /** The leader of the highest term. */
  leader(): number | undefined {
    let found: number | undefined
    let term = -1
    for (const { number } of this.#hosts) {
      const state = this.#oracles.stateOf(number)
      if (state?.role !== "Leader" || state.term <= term) continue
      found = number
      term = state.term
    }
    return found
  }

  /** The nodes that an active fault targets. Faults that name only links do not count. */
  faultyNodes(): ReadonlyArray<number> {
    const nodes = [...this.#active].flatMap(({ node }) => node === undefined ? [] : [node])
    return [...new Set(nodes)].sort((one, other) => one - other)
  }

  /**
   * Applies each fault that waits for a node in a certain state, such as a candidate, if there is
   * such a node now. Called after every event.
   */
  injectAwaited(): void {
    if (this.#healed !== undefined) return
    for (const active of this.#active) {
      const { fault: { trouble }, undo } = active
      if (undo !== undefined || "links" in trouble) continue
      const { node } = trouble
      if (trouble._tag === "Strand") {
        if (this.#besideLeader(trouble).length > 0) this.#injectInto(active, this.leader())
      } else if (typeof node === "string" && node !== "leader") {
        this.#injectInto(active, this.#firstInRole(node))
      }
    }
  }

  /**
   * Starts the liveness phase (cluster/Liveness.ts): ends the faults of the nodes in `healthy`,
   * which are a majority. All other nodes keep their faults.
   */
  endFaultsOf(healthy: ReadonlyArray<number>): void {
    this.#healed = new Set(healthy)
    for (const node of healthy) {
      const host = this.#hosts[node]!
      this.#downs[node] = 0
      this.#pauses[node] = 0
      host.disk.heal()
      host.resume()
      host.upgrade()
      host.start()
    }
  }

  /**
   * Applies a fault now. Returns a function that ends it before its time is over. A fault whose
   * `forMicros` is infinite only ends in this way.
   */
  begin(fault: Fault): Undo {
    if (this.#healed !== undefined) return nothing
    const active: ActiveFault = { fault, node: undefined, undo: undefined }
    this.#active.add(active)
    if ("links" in fault.trouble) this.#apply(active, fault.trouble.links.flat())
    else if (fault.trouble._tag !== "Strand") {
      this.#injectInto(active, this.#resolve(fault.trouble.node))
    }
    const end = (): void => {
      if (!this.#active.delete(active)) return
      // In the liveness phase, faults do not end any more, except `Busy`, which is always short.
      if (this.#healed === undefined || fault.trouble._tag === "Busy") active.undo?.()
    }
    if (fault.forMicros < Infinity) {
      this.#world.timeline.after(fault.forMicros, NO_NODE, "fault ends", end)
    }
    return end
  }

  /**
   * Returns the node that a fault with this target affects now. Undefined if there is no leader, or
   * if the fault waits for a node in a certain state.
   */
  #resolve(target: Target): number | undefined {
    if (target === "leader") return this.leader()
    return typeof target === "number" ? target : undefined
  }

  #firstInRole(wanted: TargetRole): number | undefined {
    if (wanted === "candidate") return this.#first(({ role }) => role === "Candidate")
    const leader = this.leader()
    if (leader === undefined) return undefined
    const { config: { id }, configuration } = this.#oracles.stateOf(leader)!
    const { voters } = configuration
    if (wanted === "leaver") return voters.includes(id) ? undefined : leader
    if (wanted === "outsider") return Configurations.isVoter(configuration, id) ? undefined : leader
    return this.#first((each) =>
      voters.includes(each.config.id) && !each.configuration.voters.includes(each.config.id)
    )
  }

  #besideLeader({ beside }: Extract<FaultKind, { readonly _tag: "Strand" }>): Array<number> {
    const leader = this.leader()
    if (leader === undefined) return []
    const { learners, outgoing, voters } = this.#oracles.stateOf(leader)!.configuration
    const isOne = ({ id, number }: Host): boolean =>
      beside === "learners" ? learners.includes(id) : outgoing.length > 0 && number !== leader &&
        voters.includes(id) === (beside === "incoming") &&
        outgoing.includes(id) === (beside === "outgoing")
    return this.#hosts.filter(isOne).map(({ number }) => number)
  }

  #first(is: (state: State) => boolean): number | undefined {
    const isOne = ({ number }: Host): boolean => {
      const state = this.#oracles.stateOf(number)
      return state !== undefined && is(state)
    }
    return this.#hosts.find(isOne)?.number
  }

  /** Applies a fault of a single node. Does nothing if there is no such node. */
  #injectInto(active: ActiveFault, node: number | undefined): void {
    const host = node === undefined ? undefined : this.#hosts[node]
    if (host === undefined) return
    active.node = host.number
    this.#apply(active, [host.number])
  }

  #apply(active: ActiveFault, numbers: ReadonlyArray<number>): void {
    const { trouble } = active.fault
    const nodes = [...new Set(numbers)].map(nodeId)
    const undo = this.#inject(active)
    const text = FaultText.describe(trouble)
    this.#world.progressed()
    this.#world.record({ _tag: "Fault", phase: "begins", nodes, text })
    active.undo = () => {
      undo()
      this.#world.record({ _tag: "Fault", phase: "ends", nodes, text })
    }
  }

  #inject({ fault, node }: ActiveFault): Undo {
    const { trouble } = fault
    switch (trouble._tag) {
      case "Cut":
        return this.#cut(trouble.links)
      case "Reset":
        this.#network.reset(trouble.links, trouble.isRefused)
        return nothing
      case "Clog":
        this.#network.clog(trouble.links)
        return () => this.#network.unclog(trouble.links)
      case "Throttle":
        return this.#network.throttle(trouble.links, trouble.bytesPerSecond)
      case "Echo":
        this.#network.startRecording(trouble.links)
        return () => this.#network.replay(trouble.links)
      default:
        return this.#injectNodeFault(trouble, this.#hosts[node!]!, fault)
    }
  }

  #cut(links: ReadonlyArray<Link>): Undo {
    const { marks } = this.#world
    const both = links.every(([from, to]) => links.some(([a, b]) => a === to && b === from))
    if (!both) marks.hit("link cut one way")
    this.#network.cut(links)
    return () => this.#network.reconnect(links)
  }

  #injectNodeFault(
    trouble: Exclude<FaultKind, { readonly links: ReadonlyArray<Link> }>,
    host: Host,
    { forMicros }: Fault
  ): Undo {
    const { disk, number } = host
    switch (trouble._tag) {
      case "Isolate":
        if (number === this.leader()) this.#world.marks.hit("leader cut off")
        return this.#cut(this.#linksOf(number, trouble.direction))
      case "Strand": {
        const side = [number, ...this.#besideLeader(trouble)]
        const others = range(this.#hosts.length).filter((node) => !side.includes(node))
        return this.#cut([...between(side, others), ...between(others, side)])
      }
      case "Crash":
        return this.#crash(host, trouble.while, () => this.#cutPower(host))
      case "Kill":
        return this.#crash(host, trouble.while, () => host.crash(false, "is killed"))
      case "Stop":
        return this.#down(host, () => host.stop())
      case "Pause":
        return this.#pause(host)
      case "Busy":
        return host.blockEventLoop()
      case "Stall":
        disk.stalledUntilMicros = this.#world.nowMicros + forMicros
        return nothing
      case "Full":
        disk.freeBytes = trouble.bytes
        return () => {
          disk.freeBytes = Infinity
          this.#restart(host)
        }
      case "SyncError":
        if (!this.#mayLoseUnsynced(host)) return nothing
        this.#oracles.unsyncedLost(number)
        disk.failSync = true
        return () => {
          disk.failSync = false
          this.#restart(host)
        }
      case "Jump":
        if (trouble.millis < 0) this.#world.marks.hit("clock jumped back")
        host.clock.jump(trouble.millis)
        return nothing
      case "Transfer":
        this.#operator.transfer(host, trouble.to === "chosen" ? undefined : nodeId(trouble.to))
        return nothing
      case "ChangeMembers":
        this.#operator.changeMembers(host, trouble, this.#hosts, this.leader())
        return nothing
      case "Rot":
        return this.#rot(host, trouble)
      case "Misdirect":
        return this.#damage(host, () => disk.misdirect())
      case "Wipe":
        // Wipe only if all other nodes know the id of this node's data folder (SimHandshake.ts).
        // They detect the data loss by a changed id. Raft does not tolerate an undetected loss.
        if (!this.#network.isKnownToAll(number)) return nothing
        return this.#damage(host, () => {
          disk.wipe()
          this.#oracles.wiped(number)
        })
      case "Restore":
        return this.#copyFolder(host)
    }
  }

  /** Copies the data folder of the node. Returns the function that restores it when it may. */
  #copyFolder(host: Host): Undo {
    const { disk, number } = host
    const { scenario, timeline } = this.#world
    // The oracles do not know yet what a process that is starting has written.
    const isStarting = host.process !== undefined && host.node === undefined
    if (isStarting || scenario.sync !== undefined || !SwarmRestores.isRecognisable(scenario)) {
      return nothing
    }
    const [restoreFiles, copy] = [disk.copy(), this.#oracles.restores.copy(number)]
    const restore = (): void => {
      if (this.#healed !== undefined) return
      if (!this.#oracles.restores.mayRestore(number, copy)) {
        return void timeline.after(1_000 * scenario.heartbeatMillis, NO_NODE, "restore", restore)
      }
      host.crash(false, "is killed, and its data folder is replaced by the copy")
      restoreFiles()
      this.#oracles.folderRestored(number, copy)
      this.#restart(host)
    }
    return restore
  }

  /**
   * Whether the cluster keeps all committed entries even if this node loses what it has not synced.
   */
  #mayLoseUnsynced(host: Host): boolean {
    const parts = { hosts: this.#hosts, oracles: this.#oracles, operator: this.#operator }
    return this.#world.scenario.sync === undefined ||
      PossibleVoters.mayLoseUnsynced(parts, host.number)
  }

  /**
   * Cuts the power of the node. If that could lose committed entries, kills only its process
   * instead.
   */
  #cutPower(host: Host): void {
    if (this.#mayLoseUnsynced(host)) host.crash(true, "loses power")
    else host.crash(false, "is killed")
  }

  #linksOf(node: number, direction: "both" | "in" | "out"): ReadonlyArray<Link> {
    const links: Array<Link> = []
    for (const { number } of this.#hosts) {
      if (number === node) continue
      if (direction !== "in") links.push([node, number])
      if (direction !== "out") links.push([number, node])
    }
    return links
  }

  #crash(host: Host, when: CrashPoint, crash: () => void): Undo {
    const { marks } = this.#world
    const crashWriting = (): void => {
      if (this.#healed?.has(host.number) === true) return
      marks.hit("crash while writing")
      crash()
    }
    switch (when) {
      case "any":
        return this.#down(host, crash)
      case "writing":
        host.disk.crashWhileWriting = crashWriting
        return () => this.#restart(host)
      case "installing":
        host.crashWhileInstalling = crashWriting
        return () => this.#restart(host)
      case "synced":
        host.disk.crashWhenSynced = () => {
          const role = this.#oracles.stateOf(host.number)?.role
          marks.hit(
            role === "Candidate"
              ? "candidate crashed before it asked for votes"
              : "crash after a sync, before others were notified"
          )
          crash()
        }
        return () => {
          host.disk.crashWhenSynced = undefined
          this.#restart(host)
        }
    }
  }

  #down(host: Host, takeDown: () => void): Undo {
    this.#downs[host.number]! += 1
    takeDown()
    return () => {
      this.#downs[host.number] = Math.max(0, this.#downs[host.number]! - 1)
      this.#restart(host)
    }
  }

  #restart(host: Host): void {
    if (this.#downs[host.number] === 0) host.start()
  }

  #pause(host: Host): Undo {
    this.#pauses[host.number]! += 1
    host.pause()
    return () => {
      this.#pauses[host.number] = Math.max(0, this.#pauses[host.number]! - 1)
      if (this.#pauses[host.number] === 0) host.resume()
    }
  }

  #rot(host: Host, { isInUse, isLast }: Extract<FaultKind, { readonly _tag: "Rot" }>): Undo {
    if (isInUse !== true) return this.#damage(host, () => host.disk.rot(isLast === true))
    host.disk.rotInUse()
    return nothing
  }

  #damage(host: Host, damage: () => void): Undo {
    return this.#down(host, () => {
      this.#cutPower(host)
      damage()
    })
  }
}
