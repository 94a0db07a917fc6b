/**
 * Bugs in read leases, by which followers serve reads without contacting other nodes, and in the
 * choice of the keys that may be read while entries wait to be applied.
 */
import type { Mutant } from "./Mutant.ts"

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "F01",
    title: "The leader commits without the holders of read leases",
    source: "analysis",
    file: "raft/replication/Replication.ts",
    find: "Math.min(heldByMajority(next), ReadGrants.acknowledged(next))",
    replace: "heldByMajority(next)"
  },
  {
    id: "F02",
    title: "The leader ends a grant without a margin for the holder's slower clock",
    source: "analysis",
    file: "raft/reads/ReadGrants.ts",
    find: "Math.ceil(ticks * (100 + config.limits.clockDriftPercent) / 100) + 1",
    replace: "ticks"
  },
  {
    id: "F03",
    title: "A holder reads a key that an unapplied entry touches",
    source: "analysis",
    file: "node/requests/UnappliedKeys.ts",
    find: "if ((this.#touchedAt.get(key) ?? 0) > applied)",
    replace: "if ((this.#touchedAt.get(key) ?? 0) > horizon)"
  },
  {
    id: "F04",
    title: "A holder looks only at the entries that it knows to be committed",
    source: "analysis",
    file: "raft/reads/ReadLease.ts",
    find: "isHeld(state, ticks) ? state.log.last",
    replace: "isHeld(state, ticks) ? state.commit"
  },
  {
    id: "F05",
    title: "A holder reads before it has the entries that were committed before its grant",
    source: "analysis",
    file: "raft/reads/ReadLease.ts",
    find: " && verifiedTo >= readLease.commit",
    replace: " && verifiedTo >= 0",
    test: {
      file: "raft/reads/ReadLease.test.ts",
      name: "uses the lease only when it has what the leader had committed"
    }
  },
  {
    id: "F06",
    title: "A holder counts its lease from the arrival of the grant",
    source: "analysis",
    file: "raft/reads/ReadLease.ts",
    find: "const until = askedAt + ticks",
    replace: "const until = next.now + ticks"
  },
  {
    id: "F07",
    title: "A read lease outlasts the leader's own lease",
    source: "analysis",
    file: "raft/reads/ReadGrants.ts",
    find: "Math.min(lease.until - now, LENGTH_HEARTBEATS * config.heartbeatTicks)",
    replace: "LENGTH_HEARTBEATS * config.heartbeatTicks"
  },
  {
    id: "F08",
    title: "A leader that has stepped down votes before its grants have ended",
    source: "analysis",
    file: "raft/replication/StepDown.ts",
    find: ", ReadGrants.endAt(next))",
    replace: ", 0)",
    test: {
      file: "raft/reads/ReadLease.test.ts",
      name: "that has stepped down votes only when its grants have ended"
    }
  },
  {
    id: "F09",
    title: "A leader sends TimeoutNow before its grants have ended",
    source: "analysis",
    file: "raft/election/LeadershipTransfer.ts",
    find: "  if (ReadGrants.exist(next)) return\n  LeaderLease.revoke",
    replace: "  LeaderLease.revoke"
  },
  {
    id: "F10",
    title: "A holder goes on reading after it has given its lease back",
    source: "analysis",
    file: "raft/reads/ReadLease.ts",
    find: "  end(next)\n  if (askedAt === NEVER",
    replace: "  if (askedAt === NEVER"
  },
  {
    id: "F11",
    title: "A leader goes on granting read leases during a transfer",
    source: "analysis",
    file: "raft/reads/ReadGrants.ts",
    find: "next.transfer !== undefined || Configurations.isJoint",
    replace: "Configurations.isJoint"
  },
  {
    id: "F12",
    title: "A leader keeps a lease that rests on voters that it has replaced",
    source: "analysis",
    file: "raft/membership/MembershipChange.ts",
    find: "  LeaderLease.interrupt(next)\n",
    replace: "",
    test: {
      file: "raft/reads/ReadLease.test.ts",
      name: "leaves a joint configuration only when all leases have ended, its own included"
    }
  },
  {
    id: "F13",
    title: "A leader goes on granting read leases in a joint configuration",
    source: "analysis",
    file: "raft/reads/ReadGrants.ts",
    find: " || Configurations.isJoint(configuration)) return",
    replace: ") return"
  },
  {
    id: "F14",
    title: "A direct read judges a lease by the time of the node's last turn",
    source: "analysis",
    file: "node/requests/DirectReads.ts",
    find: "ReadLease.horizon(state, ticks)",
    replace: "ReadLease.horizon(state, 0)"
  },
  {
    id: "F15",
    title: "An unapplied entry with the time expires no key",
    source: "analysis",
    file: "node/requests/UnappliedKeys.ts",
    find: "    return this.#timeMillis\n",
    replace: "    return 0\n"
  },
  {
    id: "F16",
    title: "A read that names no keys ignores unapplied entries",
    source: "analysis",
    file: "node/requests/UnappliedKeys.ts",
    find: "    if (applied >= horizon) return 0\n",
    replace: "    if (applied >= horizon || keys === undefined) return 0\n"
  },
  {
    id: "F18",
    title: "A holder whose disk hangs gets its lease renewed",
    source: "analysis",
    file: "raft/reads/ReadGrants.ts",
    find: "if (!isBarred && !lags(next, from)) grant",
    replace: "if (!isBarred) grant",
    test: {
      file: "raft/reads/ReadLease.test.ts",
      name: "grants none to a follower that lacks what a majority had a heartbeat ago"
    }
  },
  {
    id: "F19",
    title: "The end of a grant does not try the commit again",
    source: "analysis",
    file: "raft/Raft.ts",
    find: "  Replication.advanceCommit(current)\n  LeadershipTransfer.grantEnded",
    replace: "  LeadershipTransfer.grantEnded"
  },
  {
    id: "F20",
    title: "A new term ends a promise",
    source: "analysis",
    file: "raft/replication/StepDown.ts",
    find: "    next.vote = undefined\n",
    replace: "    next.vote = undefined\n    next.boundUntil = 0\n",
    test: {
      file: "raft/election/Vacancy.test.ts",
      name: "waits as usual if it has promised, and entered a later term"
    }
  },
  {
    id: "F21",
    title: "A holder that was paused still trusts its lease",
    source: "analysis",
    file: "raft/Raft.ts",
    find: "  if (event.heldUp) ReadLease.end(next)\n",
    replace: "",
    test: {
      file: "raft/reads/ReadLease.test.ts",
      name: "has no lease after a pause, even if the grant arrives again"
    }
  },
  {
    id: "F22",
    title: "A leader grants leases before its first commit",
    source: "analysis",
    file: "raft/reads/ReadGrants.ts",
    find: "!LeaderLease.isHeld(next)",
    replace: "now >= next.lease.until",
    test: { file: "raft/reads/ReadLease.test.ts", name: "grants none before its first commit" }
  },
  {
    id: "F23",
    title: "A holder that has given its lease back accepts a late grant",
    source: "analysis",
    file: "raft/reads/ReadLease.ts",
    find: "  if (askedAt < readLease.validFrom) return\n",
    replace: "",
    test: {
      file: "raft/reads/ReadLease.test.ts",
      name: "has no lease after a recall, even if the grant arrives again"
    }
  },
  {
    id: "F24",
    title: "A late return ends a later grant",
    source: "analysis",
    file: "raft/reads/ReadGrants.ts",
    find: " && askedAt <= message.askedAt",
    replace: "",
    test: {
      file: "raft/reads/ReadLease.test.ts",
      name: "commits without a holder that has given back its latest request"
    }
  },
  {
    id: "F25",
    title: "A restarted node accepts a grant of its previous process",
    source: "analysis",
    file: "raft/reads/ReadLease.ts",
    find: "process !== (config.process ?? 0) || ",
    replace: "",
    test: {
      file: "raft/reads/ReadLease.test.ts",
      name: "ignores a grant for a request that this process has not made"
    }
  },
  {
    id: "F26",
    title: "A change of voters completes before the grants have ended",
    source: "analysis",
    file: "raft/membership/MembershipChange.ts",
    find: "  if (ReadGrants.exist(next)) return\n",
    replace: "",
    test: {
      file: "raft/reads/ReadLease.test.ts",
      name: "leaves a joint configuration only when all leases have ended, its own included"
    }
  },
  {
    id: "F27",
    title: "A node that may lack entries asks for a lease",
    source: "analysis",
    file: "raft/reads/ReadLease.ts",
    find: "  if (next.rejoining !== undefined) return\n",
    replace: "",
    test: {
      file: "raft/reads/ReadLease.test.ts",
      name: "does not ask while it may lack entries"
    }
  }
]
