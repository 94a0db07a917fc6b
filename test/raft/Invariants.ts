/**
 * Invariants of one node after every step, whatever messages it has received. These are the
 * comments of State.ts and Progress.ts as code. They include those that stop a node
 * (Assertions.ts).
 */
import type { Action } from "../../src/raft/Action.ts"
import * as Assertions from "../../src/raft/Assertions.ts"
import * as Configurations from "../../src/raft/Configuration.ts"
import * as Log from "../../src/raft/Log.ts"
import * as Raft from "../../src/raft/Raft.ts"
import type { State } from "../../src/raft/State.ts"
import * as Validity from "../../src/raft/Validity.ts"
import * as CounterOracle from "../../src/sim/oracles/process/CounterOracle.ts"
import { areEqual, defined, insist } from "./Insist.ts"

const isAscending = (values: ReadonlyArray<number>): boolean =>
  values.every((value, i) => i === 0 || value >= (values[i - 1] ?? 0))

const checkLog = (before: State, { commit, log, term }: State): void => {
  if (log === before.log) return
  for (let index = log.base.index + 1; index <= before.commit; index++) {
    insist(
      areEqual(log.at(index), before.log.at(index)),
      "what is committed is never replaced",
      index
    )
  }
  const from = Math.max(log.base.index + 1, Math.min(commit, before.log.last))
  for (let index = from; index <= log.last; index++) {
    const entry = defined(log.at(index), "a gap in the log")
    insist(entry.index === index, "entry i has index i", entry)
    insist(entry.term >= (Log.termAt(log, index - 1) ?? 0), "terms never fall", entry)
    insist(entry.term <= term, "no entry is of a later term", entry)
  }
}

const checkNothingRegresses = (before: State, after: State): void => {
  for (const key of ["now", "applying", "seq", "round"] as const) {
    insist(after[key] >= before[key], `${key} never falls`)
  }
}

const checkWrites = (state: State): void => {
  const { config: { limits }, deferred, log, persistedSeq, seq, stable, writes } = state
  // A merged write has the number of its later part.
  const mostStep = limits.aheadBytes === 0 ? 1 : Infinity
  const steps = writes.map((write, i) => write.seq - (writes[i - 1]?.seq ?? persistedSeq))
  insist(steps.every((step) => step >= 1 && step <= mostStep), "writes are in order")
  insist((writes.at(-1)?.seq ?? persistedSeq) === seq, "the last write is awaited")
  const covered = writes.reduce((last, write) => Math.max(last, write.last), stable)
  insist(covered === log.last, "some write makes every entry durable")
  const isWaiting = deferred.every(({ afterSeq }) => afterSeq > persistedSeq && afterSeq <= seq)
  insist(isWaiting, "a deferred action waits for a write")
}

/** The configuration is a function of the log. */
const checkConfiguration = ({ configuration, log, snapshots: { latest } }: State): void => {
  for (let index = log.last; index > log.base.index; index--) {
    const entry = log.at(index)
    if (entry?.kind !== "Configuration" || index <= latest.configuration.index) continue
    return insist(entry.configuration === configuration, "the last configuration counts", entry)
  }
  insist(configuration.index <= latest.id.index, "or the snapshot's, or the first", configuration)
}

const checkLeader = (state: State): void => {
  const { config, log, progress, term, termStart } = state
  for (const peer of Configurations.members(state.configuration)) {
    if (peer !== config.id) insist(Object.hasOwn(progress, peer), `no progress of ${peer}`)
  }
  insist(state.leader === config.id, "a leader knows who leads")
  const isGone = termStart < log.base.index
  insist(isGone || Log.termAt(log, termStart) === term, "a term starts with its no-op")
  for (const peer of Object.keys(state.parting)) {
    insist(Object.hasOwn(progress, peer), `no progress of ${peer}, which parts`)
    insist(!Configurations.isMember(state.configuration, peer), `${peer} parts`)
  }
  const { inflightAppends, inflightBytes, windowsBytes } = config.limits
  const mostAppends = Math.ceil(Math.max(1, windowsBytes / inflightBytes) * inflightAppends)
  for (const known of Object.values(progress)) {
    const { inflight, match, mode, next, stream } = known
    insist((mode === "Snapshot") === (stream !== undefined), "a stream has its mode", known)
    if (stream !== undefined) {
      const bytes = [0, stream.acknowledged, stream.next, stream.snapshot.sizeBytes]
      insist(isAscending(bytes), "acknowledged <= next <= size", stream)
    }
    insist(match < next, "match < next", known)
    insist(next <= log.last + 1, "next <= last + 1", known)
    insist(inflight.length <= mostAppends, "the window is bounded", known)
    insist(isAscending([match, ...inflight.map(({ last }) => last), next]), "in flight", known)
    insist(mode === "Replicate" || inflight.length === 0, "a probe travels alone", known)
  }
}

const checkNoLeader = (state: State): void => {
  const { config, forwardedReads, leader, role } = state
  const { progress, proposals, reads, rounds } = state
  const hasNothing = Object.keys(progress).length === 0 &&
    proposals.length === 0 && reads.length === 0 && rounds.length === 0 &&
    state.change === undefined && state.catchingUp === undefined &&
    Object.keys(state.parting).length === 0
  insist(hasNothing, "whoever does not lead has nothing of a leader's")
  insist(leader !== config.id, "whoever does not lead knows it")
  insist(leader === undefined || role === "Follower", "a candidate knows of no leader")
  insist(leader !== undefined || forwardedReads.length === 0, "reads are forwarded to a leader")
}

const checkActions = (before: State, after: State, actions: ReadonlyArray<Action>): void => {
  actions.forEach((action, position) => {
    switch (action._tag) {
      case "Persist":
        return insist(position === 0, "a step writes at most once, and first")
      case "Apply":
        insist(position === actions.length - 1, "a step applies at most once, and last")
        return insist(before.applying === after.applied, "one Apply at a time")
      case "Send": {
        const { message, to } = action
        insist(to !== after.config.id, "messages go to others", to)
        // Messages are not checked once terms reach the largest exact integer.
        const isOver = after.term >= Number.MAX_SAFE_INTEGER - 1
        return insist(isOver || Validity.isValid(message), "messages are valid", message)
      }
    }
  })
}

export const checkCounters = (state: State): void => {
  const wrong = CounterOracle.wrongIn(state)
  insist(wrong === undefined, `a counter is wrong: ${wrong}`)
}

export const check = (before: State, after: State, actions: ReadonlyArray<Action>): void => {
  const breach = Assertions.breachOf(before, after, actions)
  insist(breach === undefined, `a node would stop: ${breach}`)
  insist(after.verifiedTo <= after.log.last, "verifiedTo <= last")
  checkLog(before, after)
  checkNothingRegresses(before, after)
  checkWrites(after)
  checkCounters(after)
  checkConfiguration(after)
  if (after.role === "Leader") checkLeader(after)
  else checkNoLeader(after)
  checkActions(before, after, actions)
  insist(Raft.ticksUntilDue(after) >= 1, "something is due in the future")
}
