/**
 * Bugs in leadership transfers.
 */
import type { Mutant } from "./Mutant.ts"

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "T01",
    title: "Voters that have a leader reject the candidate that this leader has chosen",
    source: "hashicorp/raft#605, dragonboat 1c7ebd3",
    file: "raft/Raft.ts",
    find: "!message.transfer && StepDown.hasLeader(next)",
    replace: "StepDown.hasLeader(next)"
  },
  {
    id: "T02",
    title: "Every follower is told to start an election, not only the transfer target",
    source: "analysis",
    file: "raft/election/LeadershipTransfer.ts",
    find: `next.role !== "Leader" || transfer?.to !== from`,
    replace: `next.role !== "Leader" || transfer === undefined`
  },
  {
    id: "T03",
    title: "A transfer target is told to start an election before it has caught up",
    source: "tikv/raft-rs 24280e8",
    file: "raft/election/LeadershipTransfer.ts",
    find: "if (next.progress[from]?.match !== next.log.last) return",
    replace: "if (next.progress[from] === undefined) return"
  },
  {
    id: "T04",
    title: "A failed leadership transfer is never abandoned",
    source: "etcd-io/raft abortLeaderTransfer",
    file: "raft/election/LeadershipTransfer.ts",
    find: "if (step.next.now >= expireAt(step.next)) finish(step, \"TimedOut\")",
    replace: "if (step.next.now < 0) finish(step, \"TimedOut\")",
    test: {
      file: "raft/replication/Congestion.test.ts",
      name: "waits 10 ticks for a target that stalls on a fast link"
    }
  },
  {
    id: "T06",
    title: "A transfer target requests votes before its own vote is durable",
    source: "analysis",
    file: "raft/election/Election.ts",
    find: "Steps.sendWhenDurable(step, peer, request, last.index)",
    replace:
      "ofTransfer ? Steps.send(step, peer, request) : Steps.sendWhenDurable(step, peer, request, last.index)"
  },
  {
    id: "T07",
    title: "A leadership transfer is reported done before there is a new leader",
    source: "analysis",
    file: "raft/election/LeadershipTransfer.ts",
    find: `leader === undefined || term === transfer.term) return
  finish(step, leader === transfer.to ? undefined : "OtherLeader")`,
    replace: `term === transfer.term) return
  finish(step, undefined)`
  },
  {
    id: "T09",
    title: "A client that requests a transfer from a follower gets no reply",
    source: "analysis",
    file: "node/requests/Transfers.ts",
    find: `      core.send(remote.from, {
        _tag: "TransferResponse",
        id: remote.id,
        outcome: withoutLeader(outcome)
      })`,
    replace: `      void withoutLeader`
  },
  {
    id: "T10",
    title: "A request for a transfer has no deadline",
    source: "analysis",
    file: "node/requests/Transfers.ts",
    find: "if (own.deadlineAt <= now) this.#drop(ref, own, \"NoLeader\")",
    replace: "if (own.deadlineAt < 0 - now) this.#drop(ref, own, \"NoLeader\")"
  }
]
