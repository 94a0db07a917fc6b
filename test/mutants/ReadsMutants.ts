/**
 * Bugs in reads, which do not pass through the log.
 */
import type { Mutant } from "./Mutant.ts"

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "Q01",
    title: "A new leader answers reads before it has committed an entry of its term",
    source: "etcd-io/etcd#7331",
    file: "raft/reads/ReadIndex.ts",
    find: "Math.max(next.commit, next.termStart)",
    replace: "next.commit"
  },
  {
    id: "Q02",
    title: "A follower answers a read before it has applied the read index",
    source: "analysis",
    file: "raft/reads/ReadIndex.ts",
    find: `  if (index <= next.applied) Steps.reply(step, ref, { _tag: "Readable", index })
  else`,
    replace: `  if (index <= next.log.last) Steps.reply(step, ref, { _tag: "Readable", index })
  else`
  },
  {
    id: "Q03",
    title: "Any heartbeat reply of the term confirms every read",
    source: "analysis",
    file: "raft/reads/HeartbeatRounds.ts",
    find: `round <= progress.round || round > next.round) return
  const updated = Progresses.copy(progress)
  updated.round = round`,
    replace: `round > next.round) return
  const updated = Progresses.copy(progress)
  updated.round = next.round`
  },
  {
    id: "Q04",
    title: "A read is confirmed by a heartbeat round that began before it",
    source: "analysis",
    file: "raft/reads/ReadIndex.ts",
    find: "round: next.round + 1 }]",
    replace: "round: next.round }]"
  },
  {
    id: "Q05",
    title: "A leader answers reads without confirming its leadership",
    source: "hashicorp/consul#54",
    file: "raft/reads/ReadIndex.ts",
    find: "(read.round <= upTo ? ready : waiting)",
    replace: "(read.round <= Math.max(upTo, next.round + 9) ? ready : waiting)"
  },
  {
    id: "Q06",
    title: "A node that is not the leader grants reads",
    source: "tikv/raft-rs in_lease, etcd-io/raft#166",
    file: "raft/reads/ReadIndex.ts",
    find: `{ _tag: "ReadIndexRefused", term, id }`,
    replace: `{ _tag: "ReadIndexGranted", term, id, index: next.commit }`
  },
  {
    id: "Q11",
    title: "Reads are served up to the commit index instead of the applied index",
    source: "analysis",
    file: "raft/reads/ReadIndex.ts",
    find: `  if (index <= next.applied) Steps.reply(step, ref, { _tag: "Readable", index })
  else`,
    replace: `  if (index <= next.commit) Steps.reply(step, ref, { _tag: "Readable", index })
  else`
  },
  {
    id: "Q12",
    title: "A deposed leader never answers its pending reads",
    source: "etcd-io/etcd#9566",
    file: "raft/replication/StepDown.ts",
    find: `    if (origin._tag === "Local") {
      Steps.reply(step, origin.ref, { _tag: "NotLeader", leader: undefined })
    } else {`,
    replace: `    if (origin._tag === "Remote") {`
  },
  {
    id: "Q13",
    title: "A forwarded read whose reply was lost is never answered",
    source: "analysis",
    file: "raft/reads/ReadIndex.ts",
    find: "refuseForwarded(step, ({ since }) => since <= deadline)",
    replace: "next.forwardedReads = next.forwardedReads.slice(1)"
  },
  {
    id: "Q15",
    title: "A refused read is never retried",
    source: "analysis",
    file: "node/requests/Reads.ts",
    find: "    this.#waiting = [...this.#take(ref), ...this.#waiting]",
    replace: "    this.#take(ref)"
  },
  {
    id: "Q16",
    title: "A confirmed read stays in the list and is answered a second time",
    source: "analysis",
    file: "node/requests/Reads.ts",
    find: "    return this.#asked.take(ref)?.reads ?? []",
    replace: "    return this.#asked.get(ref)?.reads ?? []"
  },
  {
    id: "Q20",
    title: "A deposed leader answers its pending reads as if they were confirmed",
    source: "analysis",
    file: "raft/replication/StepDown.ts",
    find: `      Steps.reply(step, origin.ref, { _tag: "NotLeader", leader: undefined })
    } else {`,
    replace: `      Steps.reply(step, origin.ref, { _tag: "Readable", index: next.applied })
    } else {`
  },
  {
    id: "Q17",
    title: "Reads wait forever on a node without a leader",
    source: "analysis",
    file: "node/requests/Reads.ts",
    find: "const late = this.#waiting.filter(({ deadlineAt }) => deadlineAt <= now)",
    replace: "const late = this.#waiting.filter(() => false)"
  },
  {
    id: "Q21",
    title: "A granted read waits forever on a node that lags behind",
    source: "analysis",
    file: "node/requests/Reads.ts",
    find: "if (late.length === 0) continue",
    replace: "continue"
  },
  {
    id: "Q14",
    title: "Read ids are reused after a restart",
    source: "analysis",
    file: "node/NodeProgram.ts",
    find: "firstRef: epoch * REFS_PER_START",
    replace: "firstRef: REFS_PER_START"
  },
  {
    id: "Q23",
    title: "A read shows a later write of its own connection",
    source: "analysis",
    file: "node/requests/Pipeline.ts",
    find: "    if (this.#reads === 0) return undefined\n",
    replace: "    if (this.#reads < 1_000) return undefined\n"
  },
  {
    id: "Q24",
    title: "A read is executed before the write that precedes it",
    source: "analysis",
    file: "node/requests/Pipeline.ts",
    find: "      for (let at = from; at < end; at++) {",
    replace: "      for (let at = from; at <= end + 1; at++) {"
  },
  {
    id: "Y09",
    title: "A read is served while the snapshot that it must show is being loaded",
    source: "analysis",
    file: "raft/reads/ReadIndex.ts",
    find:
      "if (index <= next.applied) Steps.reply(step, ref, { _tag: \"Readable\", index })\n  else",
    replace:
      "if (index <= next.applying) Steps.reply(step, ref, { _tag: \"Readable\", index })\n  else",
    test: {
      file: "raft/reads/ReadIndex.test.ts",
      name: "waits until all entries that were committed at its arrival are applied"
    }
  }
]
