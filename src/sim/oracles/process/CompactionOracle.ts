/**
 * Checks when a node takes snapshots: before its log grows too long, but not while an operator may
 * still take back a flush. The figures are those of docs/adr/0007-snapshots.md. They are repeated
 * here, so that a wrong one in the node is no excuse.
 */
import * as Ticker from "../../../node/Ticker.ts"
import type { Index } from "../../../raft/EntryId.ts"
import * as Log from "../../../raft/Log.ts"
import * as EffectiveConfiguration from "../../../raft/membership/EffectiveConfiguration.ts"
import type { State } from "../../../raft/State.ts"
import type { StateMachine } from "../../../service/StateMachine.ts"
import type { Replica } from "../../cluster/ReplicaWatch.ts"
import type { World } from "../../engine/World.ts"
import type { StepOracle, Stepped } from "./StepOracle.ts"

const HOLD_MILLIS = 600_000

/** A hold may end if a restart would replay for twice its length. */
const WORK_BYTES_PER_HOLD_MILLI = 2 * 512_000

/**
 * Maximum length of the log of a leader that waits for a follower, as a multiple of the usual
 * length.
 */
const LEADER_GROWTH = 2

/** The number of entries between snapshots grows from this multiple of `snapshotBytes` on. */
const PROPORTIONAL_FROM = 8

/** The hold that a flush must cause. */
interface Hold {
  readonly index: Index
  readonly until: number
  readonly logBytes: number
}

export class CompactionOracle implements StepOracle {
  readonly #world: World
  readonly #replica: Replica
  readonly #holdMillis: number
  /** The size of the store before the last command, and its largest one. */
  #storeBytes = 0
  #peakBytes = 0
  /** The size of the store before a flush that the core has yet to learn of. */
  #flushedBytes: number | undefined
  #lastHold: Hold | undefined
  #holds: ReadonlyArray<Hold> = []
  /** Of the applied entries after the latest snapshot. */
  #logBytes = 0
  #workBytes = 0
  /** The same, of the snapshot that is being taken. */
  #taking: { readonly logBytes: number; readonly workBytes: number } | undefined
  /** Whether an operator or a damaged file has asked for a snapshot. */
  #isRequested = false
  #unreadable: Index = 0
  #failures = 0
  #retryAt = 0

  constructor(world: World, replica: Replica) {
    const { bounds, limits } = world.scenario
    this.#world = world
    this.#replica = replica
    this.#holdMillis = limits.tailBytes === Infinity ? 0 : bounds?.holdMillis ?? HOLD_MILLIS
  }

  watch(machine: StateMachine["Service"]): StateMachine["Service"] {
    const { store } = this.#replica.machine
    if (store === undefined || this.#holdMillis === 0) return machine
    let isRestoring = false
    store.observers.add({
      touched: () => {},
      applied: () => {},
      cleared: () => void (this.#flushedBytes = isRestoring ? undefined : this.#storeBytes)
    })
    return {
      ...machine,
      apply: (...all) => {
        isRestoring = false
        this.#storeBytes = store.usedBytes
        this.#peakBytes = Math.max(this.#peakBytes, store.usedBytes)
        return machine.apply(...all)
      },
      restore: (index) => {
        isRestoring = true
        return machine.restore(index)
      }
    }
  }

  check(stepped: Stepped): void {
    const { actions, after, before, event } = stepped
    this.#record(stepped)
    this.#holds = this.#holds.filter((hold) => this.#isOwed(hold, after))
    if (actions.some(({ _tag }) => _tag === "TakeSnapshot")) {
      this.#taking = { logBytes: this.#logBytes, workBytes: this.#workBytes }
      this.#checkNotEarly(after)
    }
    const mayBegin = event._tag === "Tick" || event._tag === "SnapshotTaken" ||
      after.applied > before.applied
    if (mayBegin && after.applied === before.applying) this.#checkNotLate(after)
  }

  #record({ after, after: { applied, log, snapshots: { latest } }, before, event }: Stepped): void {
    if (latest !== before.snapshots.latest) {
      const taken = event._tag === "SnapshotTaken" ? this.#taking : undefined
      this.#logBytes -= taken?.logBytes ?? this.#logBytes
      this.#workBytes -= taken?.workBytes ?? this.#workBytes
    }
    if (event._tag === "Applied") {
      const first = Math.max(before.applied, log.base.index) + 1
      this.#logBytes += Log.rangeBytes(before.log, first, applied)
      this.#workBytes += event.workBytes ?? 0
      if (event.abandonsRest !== true) this.#recordFlush(after)
    } else if (event._tag === "WantSnapshot") {
      this.#isRequested = true
    } else if (event._tag === "EntriesNotRead") {
      this.#unreadable = log.last
    } else if (event._tag === "SnapshotTaken") {
      this.#taking = undefined
      this.#isRequested = false
      this.#failures = 0
    } else if (event._tag === "SnapshotNotTaken") {
      this.#taking = undefined
      this.#retryAt = after.now + after.config.electionTimeoutTicks * 2 ** this.#failures++
    }
  }

  #recordFlush({ applied, now }: State): void {
    const fromBytes = this.#flushedBytes
    if (fromBytes === undefined) return
    this.#flushedBytes = undefined
    const lostBytes = fromBytes - this.#replica.machine.store!.usedBytes
    const logBytes = this.#logBytesAfter(fromBytes, lostBytes)
    this.#lastHold = { index: applied, until: now + Ticker.toTicks(this.#holdMillis), logBytes }
    this.#holds = [...this.#holds, this.#lastHold]
  }

  #logBytesAfter(fromBytes: number, lostBytes: number): number {
    return fromBytes + 2 * lostBytes + 2 * this.#world.scenario.limits.snapshotBytes
  }

  #isOwed(hold: Hold, state: State): boolean {
    if (state.now >= hold.until) this.#world.marks.hit("hold of snapshots ran out")
    return this.#lasts(hold, state) &&
      this.#workBytes < WORK_BYTES_PER_HOLD_MILLI * this.#holdMillis
  }

  #lasts({ index, logBytes, until }: Hold, { now, snapshots: { latest } }: State): boolean {
    return now < until && this.#logBytes < logBytes && latest.id.index < index
  }

  #checkNotEarly({ config, log, now }: State): void {
    const hold = this.#holds.at(-1)
    if (hold === undefined || this.#isRequested || this.#unreadable > log.base.index) return
    this.#world.violate(
      "log-is-bounded",
      `${config.id} covers a flush by a snapshot ${hold.until - now} ticks too early, with ` +
        `${this.#logBytes} of ${hold.logBytes} bytes in its log`
    )
  }

  #checkNotLate(state: State): void {
    const { applied, config, now, snapshots: { latest } } = state
    if (this.#taking !== undefined || now < this.#retryAt || !this.#isDue(state)) return
    const logBytes = this.#logBytesAfter(this.#peakBytes, this.#peakBytes)
    if (this.#lastHold !== undefined && this.#lasts({ ...this.#lastHold, logBytes }, state)) {
      return this.#world.marks.hit("snapshot held back after a flush")
    }
    // A new node cannot take a snapshot before it has applied a configuration with the members.
    if (EffectiveConfiguration.asOf(state, applied).voters.length === 0) return
    this.#world.violate(
      "log-is-bounded",
      `${config.id} applied ${applied - latest.id.index} entries of ${this.#logBytes} bytes ` +
        "after its last snapshot, but starts no new one"
    )
  }

  #isDue({ applied, role, snapshots: { latest: { id, sizeBytes } } }: State): boolean {
    const { snapshotBytes, snapshotEntries, tailBytes } = this.#world.scenario.limits
    if (role === "Leader" && this.#logBytes < sizeBytes) return false
    const growth = role === "Leader" ? LEADER_GROWTH : 1
    const proportion = tailBytes === Infinity ? 1 : sizeBytes / (PROPORTIONAL_FROM * snapshotBytes)
    return applied - id.index >= growth * snapshotEntries * Math.max(1, proportion) ||
      this.#logBytes >= growth * Math.max(snapshotBytes, sizeBytes)
  }
}
