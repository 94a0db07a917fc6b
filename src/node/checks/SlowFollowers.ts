/** Finds the followers that cannot catch up, because they take too little for the writes. */
import type { Index } from "../../raft/EntryId.ts"
import type { NodeId } from "../../raft/Event.ts"
import * as Log from "../../raft/Log.ts"
import type { Progress } from "../../raft/replication/Progress.ts"
import * as Window from "../../raft/replication/Window.ts"
import type { Snapshot } from "../../raft/snapshots/Snapshot.ts"
import type { State } from "../../raft/State.ts"

/** A follower is judged after each such period in which it was behind for half of the time. */
const PERIOD_MILLIS = 10_000

/** Below this part of the writes, a follower loses ground by more than chance. */
const LOSING_RATIO = 0.9

/** One that is a whole period behind must gain ground. */
const GAINING_RATIO = 1.1

/**
 * Ratio of a follower's rate to the rate of writes at which the follower catches up within the
 * bound of the disk.
 */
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
  /** The commit index and `Intake.totalBytes` at its beginning. */
  readonly commit: Index
  readonly intakeBytes: number
  writtenBytes: number
  millis: number
  behindMillis: number
  /** The time in which the leader had nothing to send, because it was writing the snapshot. */
  unservedMillis: number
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
  `${id} cannot catch up: it replicates only ${megabytes(taken)}, and clients write ` +
  `${megabytes(written)}. It needs twice the rate of the writes. Give it a faster link, ` +
  "disk or CPU, or write less"

const neededRatio = ({ match }: Progress, { hasBegunAgain = false, period }: Watch): number => {
  if (hasBegunAgain) return SUFFICIENT_RATIO
  return match < period.commit ? GAINING_RATIO : LOSING_RATIO
}

/** Returns the verdict on the period that has ended. */
const judge = (progress: Progress, watch: Watch): Rates | undefined => {
  const { intakeBytes, millis, unservedMillis, writtenBytes } = watch.period
  if (2 * unservedMillis > millis) return watch.verdict
  const takenBytes = progress.intake.totalBytes - intakeBytes
  const taken = Math.round(1_000 * takenBytes / (millis - unservedMillis))
  const written = Math.round(1_000 * writtenBytes / millis)
  return taken < neededRatio(progress, watch) * written ? { taken, written } : undefined
}

const beginPeriod = ({ commit }: State, { intake }: Progress): Period => ({
  commit,
  intakeBytes: intake.totalBytes,
  writtenBytes: 0,
  millis: 0,
  behindMillis: 0,
  unservedMillis: 0
})

export interface Dependencies {
  /** The ticks of a busy node count less time than has passed. */
  readonly monotonicMillis: () => number
  readonly connected: (state: State) => ReadonlyArray<NodeId>
}

export class SlowFollowers {
  readonly #deps: Dependencies
  readonly #watches = new Map<NodeId, Watch>()
  #last = { now: 0, commit: 0, atMillis: 0 }

  constructor(deps: Dependencies) {
    this.#deps = deps
  }

  found(): ReadonlyArray<SlowFollower> {
    return [...this.#watches].flatMap(([id, { verdict }]) => verdict ? { id, ...verdict } : [])
  }

  turn(state: State): void {
    const { commit, now, progress, role } = state
    if (role !== "Leader") return this.#watches.clear()
    if (now === this.#last.now) return
    const atMillis = this.#deps.monotonicMillis()
    const followers = this.#deps.connected(state).filter((id) => Object.hasOwn(progress, id))
    for (const [id, watch] of this.#watches) {
      const goesOn = followers.includes(id) && this.#follow(state, progress[id]!, watch, atMillis)
      if (!goesOn) this.#watches.delete(id)
    }
    for (const id of followers) {
      if (this.#watches.has(id) || !Window.isBehind(state, progress[id]!)) continue
      this.#watches.set(id, { period: beginPeriod(state, progress[id]!) })
    }
    this.#last = { now, commit, atMillis }
  }

  /** Returns false if the follower has caught up. */
  #follow(state: State, progress: Progress, watch: Watch, atMillis: number): boolean {
    const { commit, log, snapshots: { taking } } = state
    const [{ period }, { stream }, millis] = [watch, progress, atMillis - this.#last.atMillis]
    period.writtenBytes += Log.rangeBytes(log, this.#last.commit + 1, commit)
    period.millis += millis
    if (Window.isBehind(state, progress)) period.behindMillis += millis
    if (stream?.acknowledged === 0 && taking !== undefined) period.unservedMillis += millis
    if (stream !== undefined && stream.acknowledged > 0) {
      watch.hasBegunAgain = stream.snapshot !== (watch.snapshot ??= stream.snapshot)
    }
    if (period.millis < PERIOD_MILLIS) return true
    watch.verdict = judge(progress, watch)
    watch.period = beginPeriod(state, progress)
    return 2 * period.behindMillis >= period.millis
  }
}
