/**
 * Finds out that the heartbeats of this leader have long been delayed by data. Such a leader is not
 * replaced (raft/replication/Congestion.ts), although another node may have a faster link.
 */
import type { State } from "../../raft/State.ts"
import * as Ticker from "../Ticker.ts"

/** The leader is judged after each such period, which begins with a late round. */
const PERIOD_TICKS = Ticker.toTicks(10_000)

/** It is slow if a round was older than an election timeout in this share of the seconds. */
const LATE_SHARE = 0.6

const SECOND_TICKS = Ticker.toTicks(1_000)

export const describe = (id: string, delaySeconds: number): string =>
  `the links of the leader ${id} are congested: its heartbeats wait up to ` +
  `${delaySeconds.toFixed(1)} s behind data. If another node has a faster link, make that node ` +
  "the leader: raftcache transfer ID. Otherwise write less, or use faster links"

interface Period {
  readonly beganAt: number
  readonly lateSeconds: Set<number>
  longestTicks: number
}

export class SlowLeader {
  /** The longest delay of a round in the last period, or 0 if the leader was not slow. */
  delayMillis = 0
  #period: Period | undefined

  turn({ config, now, role, rounds }: State): void {
    if (this.#period !== undefined && now >= this.#period.beganAt + PERIOD_TICKS) {
      this.#judge(this.#period, now)
    }
    if (role !== "Leader") return this.#clear()
    const ticks = now - (rounds[0]?.sentAt ?? now)
    if (ticks <= config.electionTimeoutTicks) return
    const period = this.#period ??= beginPeriod(now)
    period.lateSeconds.add(Math.floor((now - period.beganAt) / SECOND_TICKS))
    period.longestTicks = Math.max(period.longestTicks, ticks)
  }

  #judge({ lateSeconds, longestTicks }: Period, now: number): void {
    if (lateSeconds.size * SECOND_TICKS < LATE_SHARE * PERIOD_TICKS) return this.#clear()
    this.delayMillis = longestTicks * Ticker.TICK_MILLIS
    this.#period = beginPeriod(now)
  }

  #clear(): void {
    this.delayMillis = 0
    this.#period = undefined
  }
}

const beginPeriod = (now: number): Period => ({
  beganAt: now,
  lateSeconds: new Set(),
  longestTicks: 0
})
