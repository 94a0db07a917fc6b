/** Bugs that show on slow links. */
import type { Mutant } from "./Mutant.ts"

const inCore = (name: string) => ({ file: "raft/replication/Congestion.test.ts", name })
const inCluster = (name: string) => ({ file: "node/Congestion.slow.test.ts", name })

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "CG01",
    title: "Data that arrives confirms the reads of a leader",
    source: "analysis",
    file: "raft/replication/Congestion.ts",
    find: "  if (next.role === \"Leader\") return f",
    replace: `  for (const { index, origin } of next.reads) {
    if (origin._tag === "Local") Steps.reply(step, origin.ref, { _tag: "Readable", index })
  }
  next.reads = next.reads.filter(({ origin }) => origin._tag !== "Local")
  if (next.role === "Leader") return f`,
    test: inCore("confirms no read and gets no lease by data")
  },
  {
    id: "CG02",
    title: "Data that arrives extends the leader lease",
    source: "analysis",
    file: "raft/replication/Congestion.ts",
    find: "  progress.busyAt = at\n",
    replace: `  progress.busyAt = at
  next.lease = { ...next.lease, until: Math.max(next.lease.until, at + 5) }
`,
    test: inCore("confirms no read and gets no lease by a receipt")
  },
  {
    id: "CG03",
    title: "Data that arrives extends a read lease",
    source: "analysis",
    file: "raft/replication/Congestion.ts",
    find: "  next.leaderDataAt = now\n",
    replace: `  next.leaderDataAt = now
  next.readLease = { ...next.readLease, until: now + config.heartbeatTicks }
`,
    test: inCore("does not extend its read lease")
  },
  {
    id: "CG04",
    title: "Data postpones a step-down without a bound",
    source: "analysis",
    file: "raft/reads/HeartbeatRounds.ts",
    find: "oldestAt + MAX_WAIT_TIMEOUTS * electionTimeoutTicks",
    replace: "Infinity",
    test: inCore("stays for 30 election timeouts while it gets data")
  },
  {
    id: "CG05",
    title: "Data postpones a campaign without a bound",
    source: "analysis",
    file: "raft/replication/Congestion.ts",
    find: "now > leaderContactAt +",
    replace: "now > next.leaderDataAt +",
    test: inCore("postpones its campaign by 30 election timeouts from the last whole message")
  },
  {
    id: "CG06",
    title: "A leader steps down although its data gets through",
    source: "analysis",
    file: "raft/reads/HeartbeatRounds.ts",
    find: "progress[voter]?.busyAt ?? -Infinity",
    replace: "-Infinity"
  },
  {
    id: "CG07",
    title: "A follower campaigns while a long message arrives",
    source: "analysis",
    file: "raft/replication/Congestion.ts",
    find: "  next.electionDueAt = now + next.electionTimeout\n",
    replace: ""
  },
  {
    id: "CG08",
    title: "A follower sends no receipt for a long message",
    source: "analysis",
    file: "raft/replication/Congestion.ts",
    find: "sendReceipt(step, from)",
    replace: ""
  },
  {
    id: "CG09",
    title: "Acknowledged entries are no sign of life",
    source: "analysis",
    file: "raft/replication/Replication.ts",
    find: "updated.busyAt = ",
    replace: "",
    test: inCore("stays for an election timeout after new entries were acknowledged")
  },
  {
    id: "CG11",
    title: "A follower helps to replace a leader whose message is arriving",
    source: "analysis",
    file: "raft/replication/StepDown.ts",
    find: "next.now - heardAt(next)",
    replace: "next.now - next.leaderContactAt",
    test: inCore("refuses a pre-vote, but has made no promise")
  },
  {
    id: "CG12",
    title: "The rest of a lost connection postpones a campaign",
    source: "analysis",
    file: "raft/replication/StepDown.ts",
    find: "heartbeatTicks)\n  next.leaderDataAt = undefined",
    replace: "heartbeatTicks)",
    test: inCore("campaigns a heartbeat interval after it has lost the connection")
  },
  {
    id: "CG13",
    title: "The rest of a lost connection postpones a step-down",
    source: "analysis",
    file: "raft/replication/Congestion.ts",
    find: "?.isLost === false",
    replace: "?.isLost !== undefined",
    test: inCore("does not wait for a follower that has lost its connection")
  },
  {
    id: "CG14",
    title: "A leader waits for a follower that campaigns",
    source: "analysis",
    file: "raft/election/Election.ts",
    find: "Congestion.followerGone(next, from)",
    replace: "",
    test: inCore("does not wait for a follower that campaigns")
  },
  {
    id: "CG18",
    title: "The answer to each old heartbeat repeats the probe",
    source: "analysis",
    file: "raft/replication/Replication.ts",
    find: "answer.round < progress.sentInRound",
    replace: "false",
    test: inCore("is not repeated for the heartbeats that were sent before it")
  },
  {
    id: "CG19",
    title: "A probe carries entries of any size",
    source: "analysis",
    file: "raft/replication/Replication.ts",
    find: "bytesOf(loaded) > BULK_BYTES",
    replace: "false",
    test: inCore("carries no bulky entries")
  },
  {
    id: "CG20",
    title: "A chunk that is still arriving is sent again",
    source: "analysis",
    file: "raft/replication/Congestion.ts",
    find: ", movedAt: next.now",
    replace: "",
    test: inCluster("from a snapshot whose chunks take long")
  },
  {
    id: "CG21",
    title: "Forwarded writes that are only slow are all sent again",
    source: "analysis",
    file: "node/requests/Forwarding.ts",
    find: "writes.probe()",
    replace: "writes.session.resendAll()"
  },
  {
    id: "CG27",
    title: "A late read index also serves later reads",
    source: "analysis",
    file: "raft/reads/ReadIndex.ts",
    find: "forwardedReads.slice(0, count)",
    replace: "forwardedReads",
    test: inCore("serves the earlier reads with a late answer, but no later read")
  },
  {
    id: "CG28",
    title: "A transfer times out while its target catches up",
    source: "analysis",
    file: "raft/election/LeadershipTransfer.ts",
    find: " extend(step.next)",
    replace: " void extend",
    test: inCluster("transfers its leadership while clients write at itself")
  },
  {
    id: "CG29",
    title: "A target that is far behind holds up writes for long",
    source: "analysis",
    file: "raft/election/LeadershipTransfer.ts",
    find: "? LAGGING_TIMEOUTS",
    replace: "? MAX_WAIT_TIMEOUTS",
    test: inCore("ends after 100 ticks if the target is behind the majority")
  },
  {
    id: "CG30",
    title: "A transfer on a congested link ends while TCP repeats a lost packet",
    source: "analysis",
    file: "raft/election/LeadershipTransfer.ts",
    find: "? STALL_TIMEOUTS",
    replace: "? 1",
    test: inCore("waits 30 ticks for a target that stalls on a congested link")
  },
  {
    id: "CG31",
    title: "Forwarded writes extend a transfer to a node whose disk hangs",
    source: "analysis",
    file: "raft/election/LeadershipTransfer.ts",
    find: "Math.min(fedAt, busyAt)",
    replace: "busyAt",
    test: {
      file: "node/SlowDisks.medium.test.ts",
      name: "a transfer to a node whose disk hangs ends although that node forwards writes"
    }
  },
  {
    id: "CG32",
    title: "Forwarded writes extend a transfer to a node that has never answered",
    source: "analysis",
    file: "raft/election/LeadershipTransfer.ts",
    find: "round !== HeartbeatRounds.NO_ROUND",
    replace: "true",
    test: {
      file: "raft/replication/Congestion.test.ts",
      name: "ends after 10 ticks if the target forwards writes and has never answered"
    }
  }
]
