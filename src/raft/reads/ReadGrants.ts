/**
 * The leader's side of read leases (ReadLease.ts). Until a grant has ended by this node's clock,
 * the node commits nothing that the holder has not acknowledged, and helps no other node to become
 * the leader: it does not vote, transfers no leadership, and completes no change of the voters.
 * Grants therefore outlast the leadership. A restart forgets them, but is followed by a longer wait
 * (`StepDown.promisedUntil`).
 */
import * as Configurations from "../Configuration.ts"
import type { Index } from "../EntryId.ts"
import type { NodeId } from "../Event.ts"
import type { ReadLeaseRequest, ReadLeaseReturned } from "../Message.ts"
import type { State } from "../State.ts"
import type { Draft, Step } from "../Step.ts"
import * as Steps from "../Step.ts"
import * as LeaderLease from "./LeaderLease.ts"

/** All leases that were granted to one process of a follower. */
export interface Grant {
  readonly holder: NodeId
  readonly process: number
  /** The latest request that was granted, in ticks of the holder. */
  readonly askedAt: number
  /** When the leases have certainly ended, in ticks of this node. */
  readonly until: number
}

export interface ReadGrants {
  readonly live: ReadonlyArray<Grant>
  /** The entries that a majority had at tick `at`. Taken once in a heartbeat interval. */
  readonly sample: { readonly index: Index; readonly at: number }
  /** The index of the sample before. A follower that has not acknowledged it lags. */
  readonly expected: Index
  /** Until which tick a follower gets no lease, because it has held up writes. */
  readonly barredUntil: Readonly<Record<NodeId, number>>
}

export const none: ReadGrants = {
  live: [],
  sample: { index: 0, at: 0 },
  expected: 0,
  barredUntil: {}
}

/** Maximum length of a lease in heartbeat intervals. Writes wait that long for a dead holder. */
export const LENGTH_HEARTBEATS = 3

/** How long a follower that has held up writes must keep up, in election timeouts. */
export const BARRED_ELECTION_TIMEOUTS = 10

export const exist = ({ readGrants }: State): boolean => readGrants.live.length > 0

/** When the first grant ends, in ticks. */
export const expireAt = ({ readGrants }: State): number =>
  readGrants.live.reduce((first, { until }) => Math.min(first, until), Infinity)

/** When all grants have ended, in ticks; 0 if there is none. */
export const endAt = ({ readGrants }: State): number =>
  readGrants.live.reduce((last, { until }) => Math.max(last, until), 0)

/** The highest index that every holder has acknowledged. */
export const acknowledged = (state: State): Index =>
  state.readGrants.live.reduce((all, { holder }) => Math.min(all, matchOf(state, holder)), Infinity)

const matchOf = ({ progress }: State, follower: NodeId): Index => progress[follower]?.match ?? 0

/** A follower whose disk hangs still answers heartbeats. As a holder, it would stop all writes. */
const lags = (state: State, follower: NodeId): boolean =>
  matchOf(state, follower) < state.readGrants.expected

const bar = (next: Draft, follower: NodeId): void => {
  const until = next.now + BARRED_ELECTION_TIMEOUTS * next.config.electionTimeoutTicks
  const barredUntil = { ...next.readGrants.barredUntil, [follower]: until }
  next.readGrants = { ...next.readGrants, barredUntil }
}

export const requested = (step: Step, from: NodeId, request: ReadLeaseRequest): void => {
  const { next, next: { configuration, now, readGrants } } = step
  if (next.transfer !== undefined || Configurations.isJoint(configuration)) return recall(step)
  if (!LeaderLease.isHeld(next) || !Configurations.isVoter(configuration, from)) return
  const isBarred = Object.hasOwn(readGrants.barredUntil, from) &&
    now < readGrants.barredUntil[from]!
  if (isBarred && lags(next, from)) return bar(next, from)
  if (!isBarred && !lags(next, from)) grant(step, from, request)
}

/**
 * The rest of the leader lease is already short enough for any clock to count it before the voters
 * are free (LeaderLease.ts), so the holder may count all of it. This node in turn waits until the
 * slowest clock has counted it, and one tick more, because `now` may be almost a tick old.
 */
const grant = (step: Step, holder: NodeId, { askedAt, process }: ReadLeaseRequest): void => {
  const { next, next: { commit, config, lease, now, readGrants, term } } = step
  const ticks = Math.min(lease.until - now, LENGTH_HEARTBEATS * config.heartbeatTicks)
  const until = now + Math.ceil(ticks * (100 + config.limits.clockDriftPercent) / 100) + 1
  const earlier = readGrants.live.find((each) => each.holder === holder && each.process === process)
  const merged: Grant = {
    holder,
    process,
    askedAt: Math.max(askedAt, earlier?.askedAt ?? 0),
    until: Math.max(until, earlier?.until ?? 0)
  }
  const others = readGrants.live.filter((each) => each !== earlier)
  next.readGrants = { ...readGrants, live: [...others, merged] }
  Steps.send(step, holder, { _tag: "ReadLeaseGranted", term, process, askedAt, commit, ticks })
}

/** Asks the holders to give their leases back. */
export const recall = (step: Step): void => {
  const { readGrants, term } = step.next
  for (const { holder } of readGrants.live) {
    Steps.send(step, holder, { _tag: "ReadLeaseRecalled", term })
  }
}

/** Ends the grant, unless it includes a later request. Returns whether it has ended. */
export const returned = (next: Draft, from: NodeId, message: ReadLeaseReturned): boolean =>
  endWhere(
    next,
    ({ askedAt, holder, process }) =>
      holder === from && process === message.process && askedAt <= message.askedAt
  )

/**
 * Ends the grants whose time is up, and bars their holders if they lag. Returns whether any did.
 */
export const expire = (next: Draft): boolean => {
  const isOver = ({ until }: Grant): boolean => next.now >= until
  for (const each of next.readGrants.live) {
    if (isOver(each) && next.role === "Leader" && lags(next, each.holder)) bar(next, each.holder)
  }
  return endWhere(next, isOver)
}

const endWhere = (next: Draft, hasEnded: (grant: Grant) => boolean): boolean => {
  const { readGrants } = next
  if (!readGrants.live.some(hasEnded)) return false
  next.readGrants = { ...readGrants, live: readGrants.live.filter((each) => !hasEnded(each)) }
  return true
}

/** Notes that a majority has the entries up to `index`, if the last sample is old enough. */
export const sample = (next: Draft, index: Index): void => {
  const { config, now, readGrants } = next
  if (now < readGrants.sample.at + config.heartbeatTicks) return
  next.readGrants = { ...readGrants, sample: { index, at: now }, expected: readGrants.sample.index }
}
