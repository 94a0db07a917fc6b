/**
 * Checks the replies to PTTL, and to transactions that only read. All commands of such a request
 * must show the state at one index, in every read mode. A TTL must be positive, must not exceed
 * what is left by the time of the log, and must be within 50 ms of what is left by the leader's
 * clock (docs/reference/consistency.md#ttl).
 */
import type { Host } from "../cluster/Host.ts"
import type { World } from "../engine/World.ts"
import type { LogView } from "./LogView.ts"
import type { Words } from "./RedisRequests.ts"
import type { Reply } from "./Replies.ts"
import * as Replies from "./Replies.ts"
import type { LeaderTime, Moment } from "./Transcript.ts"

/** The promised bound, and a millisecond for each clock that is rounded. */
const BOUND_MILLIS = 50 + 3

/**
 * Time for which a follower relies on a reading of the leader's clock, including the reading's
 * round trip.
 */
const READING_MILLIS = 3_100

/** Undefined without a leader, or if its clock has lately jumped, or is overruled. */
export const leaderTime = (world: World, hosts: ReadonlyArray<Host>): LeaderTime | undefined => {
  const { term } = world.known
  const leader = hosts.find(({ node, status }) =>
    status === "Running" && node?.state().role === "Leader" && node.state().term === term
  )
  if (leader === undefined || leader.node!.clockErrorMillis() !== 0) return undefined
  const { jumpedMicros, shownMillis: millis } = leader.clock
  // A slow clock keeps a reading for longer.
  if (world.nowMicros - jumpedMicros < 2_000 * READING_MILLIS) return undefined
  const drifts = hosts.map(({ clock }) => Math.abs(clock.drift - leader.clock.drift) / 1_000_000)
  return { term, jumpedMicros, millis, driftMillis: 2 * READING_MILLIS * Math.max(...drifts) }
}

export interface Asked {
  readonly reads: ReadonlyArray<Words>
  readonly replies: ReadonlyArray<Reply>
  readonly database: number
  readonly sent: Moment
  readonly answered: Moment
}

/** The first index from `least` on that explains the replies. Infinity if none does. */
export const indexOf = (log: LogView, asked: Asked, least: number): number => {
  const { answered, reads, replies } = asked
  if (replies.length !== reads.length) return Infinity
  for (let index = least; index <= answered.committed; index++) {
    if (reads.every((words, at) => isRight(log, asked, index, words, replies[at]!))) return index
  }
  return Infinity
}

const isRight = (
  log: LogView,
  asked: Asked,
  index: number,
  words: Words,
  reply: Reply
): boolean => {
  const logged = log.replyAt(words, index, asked.database)
  const [left, leftByLog] = [integerOf(reply), integerOf(logged)]
  if (words[0] !== "PTTL" || leftByLog < 0) return Replies.show(reply) === Replies.show(logged)
  if (!(left > 0 && left <= leftByLog)) return false
  const [from, to] = [asked.sent.leader, asked.answered.leader]
  if (from === undefined || from.term !== to?.term || from.jumpedMicros !== to.jumpedMicros) {
    return true
  }
  const usedMillis = integerOf(log.replyAt(["PEXPIRETIME", words[1]!], index, asked.database)) -
    left
  const boundMillis = BOUND_MILLIS + from.driftMillis
  // The time of the log may be ahead of the leader's clock.
  return usedMillis >= from.millis - boundMillis &&
    (usedMillis <= to.millis + boundMillis || left === leftByLog)
}

const integerOf = (reply: Reply): number => Number(String(reply).slice(1))
