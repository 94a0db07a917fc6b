/**
 * Bugs in leader leases, by which a leader serves reads without contacting other nodes.
 */
import type { Mutant } from "./Mutant.ts"

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "L01",
    title: "A leader serves reads by a lease that it does not hold",
    source: "tikv/raft-rs in_lease, etcd-io/raft#166, sofastack/sofa-jraft#34",
    file: "raft/reads/LeaderLease.ts",
    find: `commit >= termStart && now < until`,
    replace: `commit >= termStart && now >= Math.min(until, 0)`
  },
  {
    id: "L04",
    title: "A lease lasts as long as the election timeout, without a margin for clock drift",
    source: "analysis",
    file: "raft/reads/LeaderLease.ts",
    find: "Math.floor((electionTimeoutTicks - 1) * 100 / (100 + clockDriftPercent)) - 1",
    replace: "Math.floor(electionTimeoutTicks * 100 / (100 + 0 * clockDriftPercent))"
  },
  {
    id: "L05",
    title: "A leader keeps its lease after it has told a successor to start an election",
    source: "Raft thesis 6.4.1",
    file: "raft/election/LeadershipTransfer.ts",
    find: `  LeaderLease.revoke(next)
`,
    replace: ""
  },
  {
    id: "L07",
    title: "A leader that was paused still trusts its lease",
    source: "analysis",
    file: "node/Ticker.ts",
    find: "return { ticks: counted, heldUp: true",
    replace: "return { ticks: counted, heldUp: false"
  },
  {
    id: "L08",
    title: "A new leader reads by its lease before it has committed an entry of its term",
    source: "etcd-io/etcd#7331",
    file: "raft/reads/LeaderLease.ts",
    find: `role === "Leader" && commit >= termStart && now`,
    replace: `role === "Leader" && commit >= termStart - 1_000_000_000 && now`
  },
  {
    id: "L09",
    title: "Reads are served before the clock is read",
    source: "analysis",
    file: "node/Loop.ts",
    find: `    if (heldUp) this.#advance({ _tag: "Tick", count: ticks, heldUp }, lagTicks)
    else if (ticks > 0) this.#advance({ _tag: "Tick", count: ticks })
    this.#deps.applying.step()
    for (const input of this.#untaken) this.#take(input)
    const longTrial = this.#deps.applying.follow(this.#state, this.#core)
    if (longTrial !== undefined) this.#observations.push(longTrial)
    this.#deps.featureLevels.turn(this.#state, this.#core)
    this.#agreeOnSync()
    this.#serveReads()
`,
    replace: `    this.#deps.applying.step()
    for (const input of this.#untaken) this.#take(input)
    this.#deps.applying.follow(this.#state, this.#core)
    this.#serveReads()
    if (heldUp) this.#advance({ _tag: "Tick", count: ticks, heldUp }, lagTicks)
    else if (ticks > 0) this.#advance({ _tag: "Tick", count: ticks })
`
  },
  {
    id: "L10",
    title: "The leader computes its lease from its own election timeout only",
    source: "analysis",
    file: "raft/reads/LeaderLease.ts",
    find: "    shortest = Math.min(shortest, electionTimeouts[voter] ?? 0)",
    replace:
      "    shortest = Math.min(shortest, electionTimeouts[voter] === undefined ? 0 : shortest)"
  },
  {
    id: "L11",
    title: "One reply extends the lease as if a majority had replied",
    source: "analysis",
    file: "raft/reads/HeartbeatRounds.ts",
    find: "  const answered = next.rounds.findLast(({ round }) => round <= upTo)\n",
    replace: `  const answered = next.rounds.findLast(({ round }) => round <= upTo)
  const heard = next.rounds.findLast(({ round }) => round <= next.round)
  if (heard !== undefined) LeaderLease.extend(next, heard)
`
  },
  {
    id: "L12",
    title: "A restarted node forgets for how long it has promised not to vote",
    source: "analysis",
    file: "node/Boot.ts",
    find: "      promisedTicks: Ticker.toTicks(promisedMillis),",
    replace:
      "      promisedTicks: Ticker.toTicks(Math.min(promisedMillis, options.electionTimeoutMillis)),"
  },
  {
    id: "L13",
    title: "Every read may be stale",
    source: "analysis",
    file: "node/requests/Reads.ts",
    find: `mode === "stale"`,
    replace: `mode !== "linearizable"`
  },
  {
    id: "L14",
    title: "A lease begins when a round is answered, not when it was sent",
    source: "Raft thesis 6.4.1",
    file: "raft/reads/LeaderLease.ts",
    find: "until: sentAt + Math.max(0, length)",
    replace: "until: Math.max(sentAt, next.now) + Math.max(0, length)"
  },
  {
    id: "L15",
    title: "A node keeps the lease of an earlier term, in which it was the leader",
    source: "analysis",
    file: "raft/reads/ReadLease.ts",
    find: "return isHeld(state, ticks) ?",
    replace: "return isHeld(state, ticks) || state.now + ticks < state.lease.until ?",
    test: {
      file: "raft/reads/ReadLease.test.ts",
      name: "that has stepped down answers no read from its lease"
    }
  },
  {
    id: "L16",
    title: "A node votes at once after its start",
    source: "analysis",
    file: "raft/replication/StepDown.ts",
    find: "export const hasLeader = (next: Draft): boolean =>\n",
    replace: `export const hasLeader = (next: Draft): boolean =>
  next.leaderContactAt === 0 && next.role !== "Leader" ? false :`
  },
  {
    id: "L17",
    title: "A follower votes although it hears a leader",
    source: "Raft thesis 4.2.3, 6.4.1",
    file: "raft/replication/StepDown.ts",
    find: "export const hasLeader = (next: Draft): boolean =>\n",
    replace: `export const hasLeader = (next: Draft): boolean =>
  next.role === "Follower" && next.leader !== undefined ? false :`
  }
]
