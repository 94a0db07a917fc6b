/**
 * A random schedule of a cluster with faults of all kinds that the core must tolerate. Then the
 * faults end for at least a majority, and the cluster must become idle within bounds. Oracles.ts
 * checks every step.
 */
import * as Configurations from "../../src/raft/Configuration.ts"
import type { Index } from "../../src/raft/EntryId.ts"
import type { NodeId } from "../../src/raft/Event.ts"
import { Cluster } from "./Cluster.ts"
import { insist } from "./Insist.ts"
import { isMajority, Oracles } from "./Oracles.ts"
import { Rng } from "./Rng.ts"
import type { Shell } from "./Shell.ts"
import * as Swarm from "./Swarm.ts"
import { ELECTION_TICKS } from "./Swarm.ts"

/** Number of ticks without faults after which the cluster must be idle. */
const CALM_TICKS = 40 * ELECTION_TICKS

export class Exploration {
  readonly #rng: Rng
  readonly #cluster: Cluster
  readonly #founders: ReadonlyArray<NodeId>
  readonly #oracles = new Oracles()
  /** Ticks that pass on other nodes during one tick of this node. */
  readonly #slowness = new Map<NodeId, number>()
  #paused: Shell | undefined
  #hung: Shell | undefined

  constructor(seed: number) {
    const rng = new Rng(seed)
    this.#rng = rng
    const members = this.#founders = Swarm.drawMembers(rng)
    const ids = [...members, ...Swarm.drawSpares(rng)]
    for (const id of ids) this.#slowness.set(id, rng.chance(0.3) ? rng.between(2, 5) : 1)
    const limits = Swarm.drawLimits(rng)
    this.#cluster = new Cluster(
      ids,
      { electionTimeoutTicks: ELECTION_TICKS, heartbeatTicks: 1, seed, limits },
      (happened) => this.#oracles.watch(this.#cluster, happened),
      undefined,
      (id) => members.includes(id)
    )
  }

  /** Throws if an invariant is violated. The result tells how much has happened. */
  run(): Oracles {
    const weights = Swarm.drawWeights(this.#rng)
    // The first election needs all voters, so faults from the start would leave most runs idle.
    if (this.#rng.chance(0.7)) this.#settle(this.#cluster.all, "at the start")
    for (let moves = this.#rng.between(50, 400); moves > 0; moves--) {
      this.#move(this.#rng.weighted(weights))
    }
    this.#calm()
    return this.#oracles
  }

  #move(move: Swarm.Move): void {
    const rng = this.#rng
    switch (move) {
      case "heal":
        this.#paused = this.#hung = undefined
        return this.#cluster.healAll()
      case "restart":
        return this.#restart()
      case "deliver":
        for (let letters = rng.between(1, 6); letters > 0; letters--) this.#moveLetter(move)
        return
      case "reorder":
      case "duplicate":
      case "drop":
        return this.#moveLetter(move)
    }
    const awake = this.#cluster.up.filter((shell) => shell !== this.#paused)
    if (awake.length === 0) return
    if (move === "run") {
      return this.#runAmong(rng.shuffle(awake).slice(0, rng.between(1, awake.length)))
    }
    const able = awake.filter((shell) => this.#isAble(shell, move))
    if (able.length > 0) this.#moveNode(move, rng.pick(able))
    else if (rng.chance(0.1)) this.#moveNode(move, rng.pick(awake))
  }

  /** Whether the move has an effect on this node. */
  #isAble(shell: Shell, move: Swarm.Move): boolean {
    const { applying, state, writes } = shell
    switch (move) {
      case "sync":
        return writes.length > 0 && shell !== this.#hung
      case "apply":
        return applying.length > 0
      case "propose":
      case "change":
        return state.role === "Leader"
      case "read":
        return state.leader !== undefined
      default:
        return true
    }
  }

  #moveNode(move: Swarm.Move, shell: Shell): void {
    const rng = this.#rng
    switch (move) {
      case "tick":
        if (rng.below(this.#slowness.get(shell.config.id) ?? 1) > 0) return
        return this.#tick(shell, rng.chance(0.1) ? rng.between(1, 3 * ELECTION_TICKS) : 1)
      case "sync":
        return this.#cluster.sync(shell, rng.between(0, shell.writes.length))
      case "apply":
        return this.#cluster.apply(shell, rng.between(0, shell.applying.length))
      case "propose":
        return this.#propose(shell, rng.between(1, 3))
      case "read":
        return this.#read(shell)
      case "change":
        return this.#change(shell)
      case "crash":
        this.#oracles.crashed(shell.config.id)
        return shell.crash(rng.between(0, shell.writes.length))
      case "cut":
        return this.#cluster.cut(shell.config.id, rng.pick(this.#cluster.all).config.id)
      case "isolate":
        return this.#isolate(shell)
      case "pause":
        this.#paused = shell
        return
      case "hang":
        this.#hung = shell
        return
      case "unreachable": {
        const peer = rng.pick(this.#cluster.all).config.id
        return this.#cluster.run(shell, { _tag: "PeerUnreachable", peer })
      }
    }
  }

  #moveLetter(move: "deliver" | "reorder" | "duplicate" | "drop"): void {
    const letters = this.#cluster.letters.filter(({ to }) => to !== this.#paused?.config.id)
    const first = letters[0]
    if (first === undefined) return
    const letter = move === "deliver" ? first : this.#rng.pick(letters)
    if (move === "drop") this.#cluster.take(letter)
    else if (move === "duplicate") this.#cluster.arrive(letter)
    else this.#cluster.deliver(letter)
  }

  #tick(shell: Shell, count = 1): void {
    this.#cluster.run(shell, { _tag: "Tick", count })
  }

  #propose(shell: Shell, count: number): void {
    const items = Array.from({ length: count }, () => {
      const ref = this.#cluster.newRef()
      const bytes = new Uint8Array(this.#rng.below(60)) // compared by identity
      this.#oracles.asked(ref, shell.config.id, bytes)
      return { ref, bytes }
    })
    this.#cluster.run(shell, { _tag: "Propose", items })
  }

  #read(shell: Shell): void {
    const ref = this.#cluster.newRef()
    this.#oracles.asked(ref, shell.config.id, undefined)
    this.#cluster.run(shell, { _tag: "Read", ref, mode: "linearizable" })
  }

  #change(shell: Shell): void {
    const rng = this.#rng
    const { configuration } = shell.state
    const all = this.#cluster.all.map(({ config: { id } }) => id)
    const isMember = (id: NodeId) => Configurations.isMember(configuration, id)
    const some = (ids: ReadonlyArray<NodeId>) => rng.shuffle(ids).slice(0, rng.between(0, 2))
    const add = some(rng.chance(0.95) ? all.filter((id) => !isMember(id)) : all)
    const remove = some(rng.chance(0.95) ? all.filter(isMember) : all)
    const expected = rng.chance(0.1) ? rng.between(0, shell.state.log.last) : undefined
    this.#reconfigure(shell, add, remove, expected)
  }

  #reconfigure(
    shell: Shell,
    add: ReadonlyArray<NodeId>,
    remove: ReadonlyArray<NodeId>,
    expected?: Index
  ): void {
    const ref = this.#cluster.newRef()
    this.#oracles.asked(ref, shell.config.id, undefined)
    const added = add.map((id) => ({ id, address: `of ${id}` }))
    this.#cluster.run(shell, { _tag: "ChangeMembership", ref, add: added, remove, expected })
  }

  #isolate({ config: { id } }: Shell): void {
    for (const { config: { id: other } } of this.#cluster.all) {
      this.#cluster.cut(id, other)
      this.#cluster.cut(other, id)
    }
  }

  #restart(): void {
    const down = this.#cluster.all.filter(({ isUp }) => !isUp)
    if (down.length > 0) this.#rng.pick(down).restart()
  }

  /** Lets only these nodes run and exchange messages for a while. */
  #runAmong(shells: ReadonlyArray<Shell>): void {
    for (let ticks = this.#rng.between(1, 3 * ELECTION_TICKS); ticks > 0; ticks--) {
      for (const shell of shells) this.#tick(shell)
      for (let moves = 20 * shells.length; moves > 0 && this.#exchange(shells); moves--);
    }
  }

  /** Does one pending thing among these nodes. Returns false if there was none. */
  #exchange(shells: ReadonlyArray<Shell>): boolean {
    const busy = shells.find((shell) => this.#isAble(shell, "sync") || this.#isAble(shell, "apply"))
    if (busy !== undefined) {
      if (busy !== this.#hung) this.#cluster.sync(busy)
      this.#cluster.apply(busy)
      return true
    }
    const isAmong = (id: NodeId): boolean => shells.some(({ config }) => config.id === id)
    const letter = this.#cluster.letters.find(({ from, to }) => isAmong(from) && isAmong(to))
    if (letter !== undefined) this.#cluster.deliver(letter)
    return letter !== undefined
  }

  /** Ends the faults of a random majority. The other nodes stay isolated. */
  #calm(): void {
    const all = this.#rng.shuffle(this.#cluster.all)
    let size = 0
    while (!this.#suffice(all.slice(0, size))) size += 1
    const core = all.slice(0, this.#rng.between(size, all.length))
    this.#paused = this.#hung = undefined
    this.#cluster.healAll()
    for (const shell of all.slice(core.length)) this.#isolate(shell)
    for (const shell of core) if (!shell.isUp) shell.restart()
    this.#settle(core, "after the faults")
    for (const shell of core) {
      this.#propose(shell, 1)
      this.#read(shell)
    }
    this.#settle(core, "after the last requests")
    this.#removeTheLost(core)
  }

  /**
   * Whether these nodes are a majority of every configuration that may be in use now or later:
   * those that any node holds and that may still be committed, and the ones that follow when
   * learners become voters. If none of them has an entry, they need all initial members.
   */
  #suffice(core: ReadonlyArray<Shell>): boolean {
    const ids = core.map(({ config: { id } }) => id)
    const isFounded = core.some(({ disk }) => disk.entries.length > 0)
    if (!isFounded && !this.#founders.every((id) => ids.includes(id))) return false
    const possible = this.#cluster.all
      .flatMap(({ handedOut, state }) => [
        state.configuration,
        ...handedOut.entries.flatMap((entry) =>
          entry.kind === "Configuration" ? [entry.configuration] : []
        )
      ])
      .filter(({ index }) => index >= this.#oracles.lastConfigurationIndex)
    return possible.every(({ learners, leaving, outgoing, voters }) =>
      [voters, outgoing, [...voters.filter((id) => !leaving.includes(id)), ...learners]]
        .every((set) => set.length === 0 || isMajority(set, ids))
    )
  }

  /** Removes isolated members. The others must then stop sending to them. */
  #removeTheLost(core: ReadonlyArray<Shell>): void {
    const leader = core.find(({ state }) => state.role === "Leader")
    if (leader === undefined) return
    const { configuration } = leader.state
    const lost = Configurations.members(configuration).filter((id) =>
      !core.some(({ config }) => config.id === id)
    )
    if (lost.length === 0) return
    const learners = lost.filter((id) => configuration.learners.includes(id))
    this.#reconfigure(leader, [], learners.length > 0 ? learners : lost)
    this.#settle(core, "after the removal of the lost")
    if (learners.length > 0) this.#removeTheLost(core)
  }

  /**
   * Lets all nodes run in lockstep until they are idle. This must take few ticks, messages and
   * elections.
   */
  #settle(core: ReadonlyArray<Shell>, when: string): void {
    const termsBefore = this.#oracles.terms
    const size = this.#cluster.all.length
    for (let ticks = 0; !this.#isCalm(core); ticks++) {
      insist(ticks < CALM_TICKS, `${when}: not idle`, ...this.#describe())
      for (const shell of this.#cluster.up) this.#tick(shell)
      const bound = 2 * this.#cluster.letters.length + 100 * size * size
      let moves = 0
      while (this.#exchange(this.#cluster.all)) {
        moves += 1
        insist(moves < bound, `${when}: too many messages`, ...this.#describe())
      }
    }
    const terms = this.#oracles.terms - termsBefore
    insist(terms <= 2 + size, `${when}: too many elections`, terms)
  }

  #isCalm(core: ReadonlyArray<Shell>): boolean {
    const leaders = core.filter(({ state }) => state.role === "Leader")
    const leader = leaders[0]?.state
    if (leader === undefined || leaders.length > 1) return false
    const { config: { id }, configuration, log, term } = leader
    const isTogether = core.every(({ config, state }) =>
      !Configurations.isMember(configuration, config.id) ||
      (state.term === term && state.leader === id && state.log.last === log.last &&
        state.applied === log.last)
    )
    const { learners, voters } = configuration
    const isAmong = (member: NodeId): boolean => core.some(({ config }) => config.id === member)
    const isChanged = !Configurations.isJoint(configuration) && voters.includes(id) &&
      (learners.length === 0 || !learners.every(isAmong))
    return isTogether && isChanged && this.#cluster.letters.length === 0 &&
      this.#oracles.pending.length === 0
  }

  #describe(): ReadonlyArray<unknown> {
    const nodes = this.#cluster.all.map(({ config: { id }, isUp, state }) => {
      const { applied, commit, configuration, log: { last }, role, stable, term } = state
      const members = Configurations.describe(configuration)
      return { id, role: isUp ? role : "down", term, last, stable, commit, applied, members }
    })
    return [...nodes, { letters: this.#cluster.letters.length }, ...this.#oracles.pending]
  }
}
