/** Reads without a log entry, rounds that go only to a majority, and the fast paths of a read. */
import type { Mutant } from "./Mutant.ts"

const narrow = (name: string) => ({ file: "raft/reads/NarrowRounds.test.ts", name })

const rows: ReadonlyArray<Omit<Mutant, "source">> = [
  {
    id: "CR01",
    title: "A TTL that is read counts from the time of the log",
    application: "redis",
    file: "kv/store/Database.ts",
    find: "Math.max(this.timeMillis, Math.floor(this.shared.overdue.nowMillis))",
    replace: "this.timeMillis"
  },
  {
    id: "CR02",
    title: "A node whose clock is behind the log's time shows a TTL above what was set",
    application: "redis",
    file: "kv/store/Database.ts",
    find: "Math.max(this.timeMillis, Math.floor(this.shared.overdue.nowMillis))",
    replace: "Math.max(0, Math.floor(this.shared.overdue.nowMillis)) || this.timeMillis"
  },
  {
    id: "CR03",
    title: "A follower answers TTL by its own clock, however far that is from the leader's",
    application: "redis",
    file: "redis/server/Reply.ts",
    find: "plan.needsClock && mode !== \"stale\"",
    replace: "false"
  },
  {
    id: "CR04",
    title: "TTL and transactions are stale on a stale connection",
    application: "redis",
    file: "redis/server/Request.ts",
    find: "reads === \"stale\" ? \"linearizable\" : undefined",
    replace: "undefined"
  },
  {
    id: "CR05",
    title: "A transaction that reads a TTL does not get the time of its node",
    application: "redis",
    file: "redis/server/ReadTransaction.ts",
    find: "needsClock ||= command.runsAsRead === true",
    replace: ""
  },
  {
    id: "CR06",
    title: "A transaction that only reads ignores its watched keys",
    application: "redis",
    file: "redis/server/Transaction.ts",
    find: "isIndependent ? ReadTransaction.requestOf(queue, client, recheck) : undefined",
    replace: "ReadTransaction.requestOf(queue, client, recheck)"
  },
  {
    id: "CR07",
    title: "A transaction that only reads does not track its keys",
    application: "redis",
    file: "redis/server/ReadTransaction.ts",
    find: "client.caching?.mode !== undefined || ",
    replace: ""
  },
  {
    id: "CR08",
    title: "A transaction that only reads sees the later writes of its pipeline",
    application: "redis",
    file: "redis/server/ReadTransaction.ts",
    find: "=> keepTransaction(calls, client, server)\n",
    replace: "=> ({ bytes: 0, deferred: [], give: (out) => " +
      "keepTransaction(calls, client, server).give(out) })\n"
  },
  {
    id: "CR10",
    title: "A narrow round puts off the heartbeat, so that the other followers hear nothing",
    file: "raft/reads/HeartbeatRounds.ts",
    find: "if (isNarrow) send(",
    replace: "if (isNarrow) step.next.heartbeatDueAt = now + config.heartbeatTicks, send(",
    test: narrow(
      "is confirmed by the next heartbeat if its follower stalls, which is then left out"
    )
  },
  {
    id: "CR11",
    title: "A round is narrow although the next heartbeat is far away",
    file: "raft/reads/HeartbeatRounds.ts",
    find: "heartbeatDueAt - now <= config.limits.narrowRoundTicks &&",
    replace: ""
  },
  {
    id: "CR12",
    title: "A round goes to followers that are no majority any more",
    file: "raft/reads/HeartbeatRounds.ts",
    find: "Quorum.isMajority(configuration, [config.id, ...only])",
    replace: "true",
    test: narrow("goes to all followers if the last majority is none any more")
  },
  {
    id: "CR13",
    title: "A follower owes an answer to a round that it was not sent",
    file: "raft/reads/HeartbeatRounds.ts",
    find: " && only?.includes(voter) !== false",
    replace: "",
    test: narrow("owes no answer to that round")
  },
  {
    id: "CR14",
    title: "The follower that a round has left out cannot be the successor",
    file: "raft/election/LeadershipTransfer.ts",
    find: "HeartbeatRounds.confirmedOfAll(next)",
    replace: "HeartbeatRounds.confirmed(next)",
    test: narrow("can be the successor of the leader")
  },
  {
    id: "CR18",
    title: "The fast path of the parser takes long arguments before authentication",
    file: "wire/Resp.ts",
    find: " || length > UNAUTHENTICATED_BULK_LIMIT_BYTES) return false",
    replace: ") return false",
    test: {
      file: "wire/RespFuzz.medium.test.ts",
      name: "give the same result on both paths at the limits of the fast one"
    }
  },
  {
    id: "CR23",
    title: "A follower that lacks entries is left out of rounds",
    file: "raft/reads/HeartbeatRounds.ts",
    find: " && isReplicated(step.next)",
    replace: "",
    test: narrow("goes to all followers while one of them lacks an entry")
  }
]

export const mutants: ReadonlyArray<Mutant> = rows.map((row) => ({ source: "analysis", ...row }))
