/**
 * Appends proposed commands to the log and answers the proposals. Every proposal is answered
 * exactly once: with `NotLeader` or `Overloaded` if it is refused here, with `Committed` when its
 * entry is applied, or with `Unknown` if leadership is lost before that (StepDown.ts).
 */
import type { Entry } from "../Entry.ts"
import * as Entries from "../Entry.ts"
import type { Propose, Ref } from "../Event.ts"
import type { Proposals } from "../State.ts"
import type { Step } from "../Step.ts"
import * as Steps from "../Step.ts"
import * as Replication from "./Replication.ts"

/**
 * Longest gap between commands at which the leader still expects more commands. While it expects
 * more, a new commit index can wait for the next append, and needs no extra message.
 */
const FLOWING_TICKS = 1

/**
 * Appends as many commands as the limit allows. If a command does not fit, it is refused together
 * with all later ones of the batch, so that none of these overtakes it. A leader without
 * uncommitted entries accepts at least the first `together` commands, whatever their size.
 */
export const propose = (step: Step, { items, together = 1 }: Propose): void => {
  const { next } = step
  if (next.role !== "Leader" || next.transfer !== undefined) {
    const leader = next.transfer?.to ?? next.leader
    for (const { ref } of items) Steps.reply(step, ref, { _tag: "NotLeader", leader })
    return
  }
  const first = next.log.last + 1
  const entries: Array<Entry> = []
  const refs: Array<Ref> = []
  const isIdle = next.uncommittedBytes === 0
  let total = next.uncommittedBytes
  for (const { bytes, ref } of items) {
    const entry = Entries.command(next.term, first + entries.length, bytes)
    const withEntry = total + Entries.sizeBytes(entry)
    const isFirst = entries.length < together
    if (withEntry > next.config.limits.uncommittedBytes && !(isIdle && isFirst)) {
      if (isFirst) refs.length = 0
      break
    }
    total = withEntry
    entries.push(entry)
    refs.push(ref)
  }
  for (const { ref } of items.slice(refs.length)) {
    Steps.reply(step, ref, { _tag: "Overloaded" })
  }
  if (refs.length === 0) return
  next.uncommittedBytes = total
  next.log = next.log.append(entries)
  next.proposals = [...next.proposals, { first, refs }]
  if (next.now - next.proposedAt > FLOWING_TICKS) next.urgent = next.log.last
  next.proposedAt = next.now
  // `from` is the follower that forwarded the command. `awaitCommit` keeps the highest index of
  // each follower. Iterate backwards, so that it updates each follower only once.
  for (let at = refs.length - 1; at >= 0; at--) {
    const { from } = items[at]!
    if (from !== undefined) Replication.awaitCommit(step, from, first + at)
  }
  Replication.replicateToAll(step)
}

/** Answers all proposals whose entries have been applied. */
export const applied = (step: Step): void => {
  const { next } = step
  if ((next.proposals[0]?.first ?? Infinity) > next.applied) return
  const waiting: Array<Proposals> = []
  for (const { first, refs } of next.proposals) {
    const done = Math.min(refs.length, Math.max(0, next.applied - first + 1))
    for (let i = 0; i < done; i++) {
      const ref = refs[i]
      if (ref !== undefined) Steps.reply(step, ref, { _tag: "Committed", index: first + i })
    }
    if (done < refs.length) waiting.push({ first: first + done, refs: refs.slice(done) })
  }
  next.proposals = waiting
}
