/** Bugs that only waste resources. Every answer stays right, so only counts find them (test/budgets). */
import type { Mutant } from "./Mutant.js"

const withLoad = (load: string) => ({ file: "budgets/Node.medium.test.ts", name: `with ${load}` })

const DEAD_PEER = {
  file: "budgets/Live.test.ts",
  name: "the network dials a peer that has died at most 30 times in ten seconds"
}

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "WS01",
    title: "An idle node wakes up in every tick",
    source: "analysis",
    file: "node/Ticker.ts",
    find: "const at = countedTo + ticks * TICK_MILLIS",
    replace: "const at = countedTo + Math.min(ticks, 1) * TICK_MILLIS",
    test: withLoad("no requests")
  },
  {
    id: "WS02",
    title: "Each message to a peer travels in a payload of its own",
    source: "analysis",
    file: "node/Outbox.ts",
    find: "PeerMessage.payloadsOf(messages)",
    replace: "messages.flatMap((each) => PeerMessage.payloadsOf([each]))",
    test: {
      file: "node/Outbox.test.ts",
      name: "sends each peer one payload for all messages of a turn"
    }
  },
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
    id: "WS06",
    title: "The timer for pings outlives its connection",
    source: "analysis",
    file: "live/tcp/TcpConnection.ts",
    find: "      stopPings?.()\n",
    replace: "",
    test: { file: "budgets/Retained.slow.test.ts", name: "after connections of a peer" }
  },
  {
    id: "WS07",
    title: "A removed file stays open, and so keeps its space on the disk",
    source: "analysis",
    file: "live/NodeDisk.ts",
    find: "open === undefined ? Effect.void : close(open.handle)",
    replace: "Effect.void",
    test: {
      file: "budgets/Live.test.ts",
      name: "for a small batch, the disk makes one write and one sync on a file that stays open"
    }
  },
  {
    id: "WS08",
    title: "A read begins a round of heartbeats although one is in flight",
    source: "analysis",
    file: "raft/reads/ReadIndex.ts",
    find: "next.reads.every(({ round }) => round > next.round)",
    replace: "next.reads.some(({ round }) => round > next.round)",
    test: withLoad("reads")
  },
  {
    id: "WS09",
    title: "A batch of a node's own writes has 8 KiB instead of 8 MiB",
    source: "analysis",
    file: "node/requests/Writes.ts",
    find: "const BATCH_BYTES = 8 << 20",
    replace: "const BATCH_BYTES = 8 << 10",
    test: withLoad("a burst of writes")
  },
  {
    id: "WS10",
    title: "A node dials without backoff, once the peer has connected to it",
    source: "analysis",
    file: "live/tcp/TcpLink.ts",
    find: "yield* peerSeen.close\n      const { address",
    replace: "const { address",
    test: DEAD_PEER
  },
  {
    id: "WS11",
    title: "A node dials without backoff, once it has had a lasting connection to the peer",
    source: "analysis",
    file: "live/tcp/TcpLink.ts",
    find: "if (ending.established && lastedMillis >= BACK_OFF_MIN_MILLIS)",
    replace: "if (routes.hasLasted ||= ending.established && lastedMillis >= BACK_OFF_MIN_MILLIS)",
    test: DEAD_PEER
  },
  {
    id: "WS12",
    title: "A replica keeps every program that it has compiled",
    source: "analysis",
    file: "kv/scripts/Script.ts",
    find: "this.#scripts.delete(oldest)",
    replace: "",
    test: {
      file: "kv/scripts/Script.test.ts",
      name: "a replica keeps only the programs that it has compiled last"
    }
  }
]
