/** Finds the followers that cannot catch up, because they take too little for the writes. */
import type { Index } from "../../raft/EntryId.js"
import type { NodeId } from "../../raft/Event.js"
import * as Log from "../../raft/Log.js"
import type { Progress } from "../../raft/replication/Progress.js"
import * as Window from "../../raft/replication/Window.js"
import type { Snapshot } from "../../raft/snapshots/Snapshot.js"
import type { State } from "../../raft/State.js"
import * as Ticker from "../Ticker.js"

/** A follower is judged after each such period in which it was behind for half of the time. */
export const PERIOD_MILLIS = 10_000

/** Below this part of the writes, a follower loses ground by more than chance. */
const LOSING_RATIO = 0.9

/** A follower that takes so many times the writes catches up within the bound of the disk. */
const SUFFICIENT_RATIO = 2

/** In bytes a second. */
interface Rates {
  /** What the follower acknowledges, of the log and of snapshots. */
  readonly taken: number
  /** What the cluster commits. */
  readonly written: number
}

export interface SlowFollower extends Rates {
  readonly id: NodeId
}

interface Period {
  readonly since: number
  /** `Intake.totalBytes` at that time. */
  readonly intakeBytes: number
  writtenBytes: number
  behindTicks: number
  /** The time in which the leader had nothing to send, because it was writing the snapshot. */
  unservedTicks: number
}

interface Watch {
  period: Period
  /** The first snapshot that the follower has begun to receive. */
  snapshot?: Snapshot
  hasBegunAgain?: boolean
  verdict?: Rates | undefined
}

const megabytes = (rate: number): string => `${Number((rate / 1e6).toPrecision(2))} MB/s`

export const describe = ({ id, taken, written }: SlowFollower): string =>
  `${id} cannot catch up: it takes ${megabytes(taken)}, and clients write ${megabytes(written)}. ` +
  "It needs twice the rate of the writes. Give it a faster link, disk or processor, or write less"

const beginPeriod = (since: number, { intake }: Progress): Period => (
  { since, intakeBytes: intake.totalBytes, writtenBytes: 0, behindTicks: 0, unservedTicks: 0 }
)

/** Whether committed entries have not even been sent. */
const isBehind = ({ commit }: State, { next, stream }: Progress): boolean =>
  stream !== undefined || next <= commit

/** Returns the verdict on the period that ends now. */
const judge = (state: State, progress: Progress, watch: Watch): Rates | undefined => {
  const { hasBegunAgain = false, period, verdict } = watch
  const ticks = state.now - period.since
  if (2 * period.unservedTicks > ticks) return verdict
  const rate = (bytes: number, within: number): number =>
    Math.round(bytes * Ticker.toTicks(1_000) / within)
  const taken = rate(progress.intake.totalBytes - period.intakeBytes, ticks - period.unservedTicks)
  const written = rate(period.writtenBytes, ticks)
  const isSlow = taken < (hasBegunAgain ? SUFFICIENT_RATIO : LOSING_RATIO) * written
  return isSlow ? { taken, written } : undefined
}

export class SlowFollowers {
  readonly #watches = new Map<NodeId, Watch>()
  #now = 0
  #commit: Index = 0

  found(): ReadonlyArray<SlowFollower> {
    return [...this.#watches].flatMap(([id, { verdict }]) => verdict ? { id, ...verdict } : [])
  }

  turn(state: State): void {
    const { commit, now, progress } = state
    if (now === this.#now) return
    for (const [id, watch] of this.#watches) {
      const isThere = Object.hasOwn(progress, id) && Window.isAnswered(state, progress[id]!)
      if (!isThere || !this.#follow(state, progress[id]!, watch)) this.#watches.delete(id)
    }
    for (const [id, each] of Object.entries(progress)) {
      if (this.#watches.has(id) || !isBehind(state, each)) continue
      this.#watches.set(id, { period: beginPeriod(now, each) })
    }
    this.#now = now
    this.#commit = commit
  }

  /** Returns false if the follower has caught up. */
  #follow(state: State, progress: Progress, watch: Watch): boolean {
    const { commit, log, now, snapshots: { taking } } = state
    const [{ period }, { stream }, ticks] = [watch, progress, now - this.#now]
    period.writtenBytes += Log.rangeBytes(log, this.#commit + 1, commit)
    if (isBehind(state, progress)) period.behindTicks += ticks
    if (stream?.acknowledged === 0 && taking !== undefined) period.unservedTicks += ticks
    if (stream !== undefined && stream.acknowledged > 0) {
      watch.hasBegunAgain = stream.snapshot !== (watch.snapshot ??= stream.snapshot)
    }
    if (now - period.since < Ticker.toTicks(PERIOD_MILLIS)) return true
    watch.verdict = judge(state, progress, watch)
    watch.period = beginPeriod(now, progress)
    return 2 * period.behindTicks >= now - period.since
  }
}
