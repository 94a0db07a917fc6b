/** Bugs that only waste resources. Every answer stays right, so only counts find them (test/budgets). */
import type { Mutant } from "./Mutant.ts"

const withLoad = (load: string) => ({ file: "budgets/Node.medium.test.ts", name: `with ${load}` })

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "WS03",
    title: "The log syncs each batch twice",
    source: "analysis",
    file: "node/log/LogWriter.ts",
    find: "this.#disk.appendAndSync(this.#lastSegment().file, frame, written)",
    replace: `this.#disk.appendAndSync(this.#lastSegment().file, frame, (error) => error
      ? written(error)
      : this.#disk.appendAndSync(this.#lastSegment().file, new Uint8Array(0), written))`,
    test: withLoad("large writes")
  },
  {
    id: "WS04",
    title: "A leader probes a dead follower with every batch",
    source: "analysis",
    file: "raft/replication/Replication.ts",
    find: "if (!progress.paused) progress =",
    replace: "if (!progress.paused || progress.isLost) progress =",
    test: withLoad("a dead peer")
  },
  {
    id: "WS05",
    title: "A leader remembers the origin of every command that it has proposed",
    source: "analysis",
    file: "node/requests/OwnProposals.ts",
    find: "this.#waiting.take(ref)?.done?.()",
    replace: `const origin = this.#waiting.take(ref)
    void (this.settledOrigins ??= []).push(origin)
    origin?.done?.()`,
    test: { file: "budgets/Retained.slow.test.ts", name: "after small writes" }
  },
  {
    id: "WS08",
    title: "A read begins a round of heartbeats although one is in flight",
    source: "analysis",
    file: "raft/reads/ReadIndex.ts",
    find: "next.reads.every(({ round }) => round > next.round)",
    replace: "next.reads.some(({ round }) => round > next.round)",
    test: withLoad("reads")
  }
]
