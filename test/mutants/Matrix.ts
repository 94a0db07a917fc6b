/**
 * The results: which oracle found each mutant, and after how long.
 */
import * as OperatingSystem from "node:os"
import type { Outcome } from "./Hunt.js"
import type { Mutant } from "./Mutant.js"

export interface Row {
  readonly mutant: Mutant
  readonly outcome: Outcome
}

export const seedOf = ({ result }: Outcome): number | undefined =>
  result._tag === "Found" ? result.finding.seed : undefined

/** A line of the table in docs/mutants.md. */
interface Line {
  readonly text: string
  /** Undefined if the mutant is alive. */
  readonly seed: number | undefined
  readonly seconds: number
}

/** The seed that found each mutant, read from docs/mutants.md. */
export const seedsIn = (page: string): ReadonlyMap<string, number> =>
  new Map(
    [...linesIn(page)].flatMap(([id, { seed }]) => seed === undefined ? [] : [[id, seed] as const])
  )

/** The lines of the table by the id of the mutant. */
const linesIn = (page: string): ReadonlyMap<string, Line> =>
  new Map(
    page.split("\n").flatMap((text) => {
      const [, id, seed, seconds] = ROW.exec(text) ?? []
      if (id === undefined) return []
      return [[id, { text, seed: seed ? Number(seed) : undefined, seconds: Number(seconds) }]]
    })
  )

/** Captures the id, the seed and the seconds. */
const ROW = /^\| ([A-Z]\d+) \|.*\| (\d*) \| \d* \| ([\d.]+) \|[^|]*\|$/

/** Describes an outcome in one line. */
export const tell = ({ result, seconds }: Outcome): string => {
  const took = `${seconds.toFixed(1)} s`
  switch (result._tag) {
    case "Found": {
      const { finding: { events, message, oracle, seed }, shrunk } = result
      const length = shrunk === undefined ? "" : `, shrunk to ${shrunk.length}`
      return `${oracle}, seed ${seed}, ${events} events${length}, ${took}: ${
        message.split("\n")[0]
      }`
    }
    case "Clean":
      return `alive: no seed violated an invariant, ${took}`
    case "BoundExceeded":
      return `alive after ${took}`
    case "Threw":
      return `the simulator failed: ${result.message}`
  }
}

export const line = ({ mutant, outcome }: Row): string => `${mutant.id}  ${tell(outcome)}`

/**
 * The text of docs/mutants.md. A mutant without a row in `rows` keeps its line of `page`, the text
 * up to now.
 */
export const render = (
  rows: ReadonlyArray<Row>,
  page: string,
  mutants: ReadonlyArray<Mutant>
): string => {
  const all = new Map([...linesIn(page), ...linesIn(rows.map(toLine).join("\n"))])
  const lines = mutants
    .map(({ id }) => id)
    .sort()
    .flatMap((id) => all.get(id) ?? [])
  const seconds = lines.map(({ seconds }) => seconds).sort((one, other) => one - other)
  const alive = lines.filter(({ seed }) => seed === undefined).length
  const median = seconds[seconds.length >> 1] ?? 0
  const longest = seconds.at(-1) ?? 0
  const cores = OperatingSystem.cpus()
  const isQuick = ({ seconds, seed, text }: Line) =>
    text.startsWith("| Y") && seed !== undefined && seconds < QUICK_SECONDS
  return [
    introduction(lines.filter(isQuick).length),
    "",
    `${lines.length} mutants, ${alive} alive; median ${median.toFixed(1)} s, longest ` +
    `${longest.toFixed(1)} s, each on one core of: ${cores.length} cores ${
      cores[0]?.model.trim() ?? ""
    }, node ${process.versions.node}.`,
    "",
    "| Id | What is wrong | Source | File | Oracle | Seed | Events | Seconds | Shrunk |",
    "|---|---|---|---|---|--:|--:|--:|--:|",
    ...lines.map(({ text }) => text),
    ""
  ].join("\n")
}

const QUICK_SECONDS = 60

const introduction = (quick: number): string =>
  `
# Mutants: does the simulator find known bugs?

Each mutant is this program with one bug in it. Some are bugs that other systems had, with their
source; the others were written for this project. The edit is applied while the simulator is built
(\`test/mutants/\`); an edit that no longer applies fails the run. The simulator then runs seeds 1, 2,
3 and so on until an invariant is violated. The program without an edit must pass the same seeds.

    npm run mutants -- [--only ID,ID] [--bound SECONDS] [--seeds N] [--workers N]
                       [--shrink] [--write | --again]

\`--again\` checks within minutes that all mutants are still found: it starts with the seed that found
each of them according to this page. \`--write\` writes the results into this page. The columns:

- **Oracle** is the violated invariant, **Seed** the seed that violates it, **Events** the length of
  that run up to the violation.
- **Seconds** is the wall time from the edit on, including the build and all seeds before.
- **Shrunk** is the size of the smallest failing run that \`--shrink\` found: client operations,
  faults, and random choices that are not the default.

Y01 to Y50 were written without knowledge of the simulator. It found ${quick} of them within a minute each.
It did not find Y02 (see below), Y16, Y26 and Y39. The edits of the last three were not kept.

## Bugs that are not in the table

These single edits violate no invariant, because a second mechanism prevents the failure:

- Pending reads are not checked again when voters leave: the next heartbeat does it.
- The votes of learners are counted: only voters are asked.
- The commit index exceeds what is known to match: the leader limits it, too.
- A late append, or an old refusal, is taken for a conflict: the answer to a heartbeat repairs it.
- A follower acknowledges its last entry, not the last one that it was sent (Y02): the first append of
  a leader begins right after the last common entry, so it removes all entries that differ.
- An entry is handed out twice to be applied: its session skips it.
- A vote request restarts the election timer: the sender needs the more up-to-date log first.
- Timeouts use the wall clock: jumps are cut off.
- Reads wait for an index that no leader may reach: each has a deadline.
- A snapshot chunk does not count as a sign of the leader: heartbeats are sent as well.
- A chunk is accepted at any offset: the file refuses it, and the transfer starts again.
- A leader does not return to the follower's position in the snapshot, or a log that starts again has
  no commit index: the next heartbeat repairs both.
- The log keeps no entries before a snapshot: this costs snapshots only.
- A removed leader transfers leadership again instead of stepping down: it stops as well.
- A learner starts elections like a voter: it transfers leadership when it wins.

These are real bugs that were not found within 100 to 200 seconds:

- A time that the Raft core has refused counts as proposed: a write must follow in that millisecond.
- A long stale read shows expired keys: few reads are stale, and few of those are long.
- Forwarded writes are proposed again in every turn: such a run takes minutes.
- A snapshot that could not be written is never tried again: the disk must be full exactly then.
- A node that returns with an empty disk is accepted under its old id, or by a node that forgot it
  after a restart: the node must have belonged to the smallest majority that held an entry.
- A lease starts with the answer instead of the question, a new leader keeps a lease of an earlier
  term, or voters do not wait after their start or vote although they hear a leader: another leader
  must be elected within the few ticks by which the lease is wrong.
- A start reads the last segment from the page cache: a sync must have failed before, the power must
  fail afterwards, and the same entry must be missing on other nodes.
- A log that starts again after a snapshot keeps old entries that reach further: it must have an
  uncommitted tail of that length, and the node must restart before the tail is replaced.
- A snapshot transfer that starts again keeps its queued chunks: it must start again faster than the
  disk reads. Seed 748704 found this bug.
- A leader stops postponing its snapshot while the log is smaller than the last snapshot: writes
  must go on for as long as the follower catches up. A unit test covers this rule.
- Keys that expire in the same millisecond are reported in the order in which a replica stores them:
  two such keys must exist, and replicas must store them in different orders.

## Results
`.trim()

const toLine = ({ mutant: { file, id, source, title }, outcome }: Row): string =>
  `| ${id} | ${title} | ${source} | ${file} | ${cells(outcome).join(" | ")} |`

const cells = ({ result, seconds }: Outcome): ReadonlyArray<string> => {
  const took = seconds.toFixed(1)
  if (result._tag !== "Found") return ["**alive**", "", "", took, ""]
  const { finding: { events, oracle, seed }, shrunk } = result
  return [oracle, String(seed), String(events), took, String(shrunk?.length ?? "")]
}
