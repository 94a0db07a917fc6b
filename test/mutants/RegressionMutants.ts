/**
 * Edits that undo a fix of this project. Each has a replay file, which is its regression test
 * (test/sim/Regressions.medium.test.ts). Those in sim/ bring back a false alarm of the simulator.
 */
import type { Mutant } from "./Mutant.js"

interface Row extends Omit<Mutant, "source"> {
  /** The commit of the fix. */
  readonly fix: string
}

const rows: ReadonlyArray<Row> = [
  {
    id: "G10",
    title: "Requests have no timeout while the disk hangs in the search for a verdict",
    fix: "c27bf439",
    application: "clients",
    file: "node/requests/Deadlines.ts",
    find: `#probe({ confirmedReads, now }: State, core: CorePort): void {
    const proof = confirmedReads.findLast(({ index }) => index <= this.#applying.searched)?.ref`,
    replace: `#probe({ commit, confirmedReads, now, stable }: State, core: CorePort): void {
    const proof = confirmedReads.findLast(({ index }) => index <= Math.min(commit, stable))?.ref`
  },
  {
    id: "G11",
    title: "A removed node with an older version is taken for stopped after a lost message",
    fix: "7093f6dd",
    file: "node/FeatureLevels.ts",
    find: "...Object.keys(state.parting)]",
    replace: "...Object.keys(state.parting).filter((id) => this.#peers.has(id))]"
  },
  {
    id: "G16",
    title: "A late acknowledgement may not delay the proof of an old copy",
    fix: "b0adea1a",
    file: "sim/oracles/RestoreOracle.ts",
    find: `if (event.message._tag === "AppendAccepted") {`,
    replace: "if (false) {"
  },
  {
    id: "G18",
    title: "A write of a failed process reaches the disk after the next start",
    fix: "5cb7cc67",
    application: "clients",
    file: "sim/cluster/Host.ts",
    find: `if (status === "Failed") this.disk.dropPending()`,
    replace: ""
  },
  {
    id: "G19",
    title: "The answer of a follower is overlooked after the leader has refused it",
    fix: "df00c122",
    application: "types",
    file: "sim/oracles/LeaderOracle.ts",
    find: "? sentRound(id) : round",
    replace: "? round : round"
  },
  {
    id: "G21",
    title: "The model rounds the reset of a rate limit whose key has no TTL",
    fix: "c2926f97",
    file: "sim/cache/RateLimitModel.ts",
    find: "start - now + millis",
    replace: "start + millis - now"
  },
  {
    id: "G22",
    title: "A client acts on a refusal from a connection that has broken",
    fix: "c2926f97",
    file: "sim/cluster/Clients.ts",
    find: `isConnected && call.outcome === "open"`,
    replace: `call.outcome === "open"`
  },
  {
    id: "G24",
    title: "The model refuses no more reads after a SCAN with an invalid COUNT",
    fix: "0018887a",
    file: "sim/cache/ModelCosts.ts",
    find: "Number.isNaN(count) ? 0 : ",
    replace: ""
  },
  {
    id: "G25",
    title: "A leader that has stepped down is expected to begin its snapshot at once",
    fix: "5912af75",
    file: "sim/oracles/SnapshotOracle.ts",
    find: " || before?.applied === applied",
    replace: ""
  },
  {
    id: "G27",
    title: "A node that joins with an older version is expected to accept the log",
    fix: "a952e50c",
    file: "sim/cluster/Host.ts",
    find: "this.#oracles.members.levelAtJoining(this.id)",
    replace: "0"
  },
  {
    id: "G28",
    title: "The model finds no bit if BITPOS gets positions in the wrong order",
    fix: "34f00330",
    file: "sim/cache/BitModel.ts",
    find: "places.slice(first, last + 1)",
    replace: `partOf(places, Number(start), Number(end ?? "-1"))`
  },
  {
    id: "G30",
    title: "A change of members from before the feature level was raised is forgotten",
    fix: "49a15f62",
    file: "sim/cluster/Operator.ts",
    find: "expected < configuration.index &&",
    replace: "false &&"
  },
  {
    id: "G34",
    title: "The model does not accept a number with a plus sign",
    fix: "c96b96d2",
    file: "sim/cache/ModelState.ts",
    find: "/^([+-]?)",
    replace: "/^(-?)"
  },
  {
    id: "G36",
    title: "Leadership is transferred to a member that is stopping",
    fix: "9f28e57d",
    file: "sim/cluster/Liveness.ts",
    find: "this.#members().some((node) => this.#parts.hosts[node]!.status",
    replace: "[this.#leader()!].some((node) => this.#parts.hosts[node]!.status"
  }
]

export const mutants: ReadonlyArray<Mutant> = rows.map(({ fix, ...row }) => ({
  ...row,
  source: `raftcache ${fix}`
}))
