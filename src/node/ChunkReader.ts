/**
 * Reads the chunks of snapshots that a leader sends. Chunks that wait are read together, because on
 * a busy node each read takes a whole turn of the event loop.
 */
import { Effect } from "effect"
import type { SendChunk } from "../raft/Action.ts"
import type { ChunkNotSent, NodeId } from "../raft/Event.ts"
import type { SnapshotChunk } from "../raft/Message.ts"
import type { Snapshot } from "../raft/snapshots/Snapshot.ts"
import type { State } from "../raft/State.ts"
import type { Storage } from "../service/Storage.ts"

/** The most that one read takes. Its checksums are computed without a pause. */
const RUN_BYTES = 4 * 1024 * 1024

export type ChunkResult =
  | ChunkNotSent
  | { readonly _tag: "ChunkRead"; readonly to: NodeId; readonly message: SnapshotChunk }

export class ChunkReader {
  readonly #storage: Storage["Service"]
  readonly #offer: (result: ChunkResult) => void
  readonly #unsent = new Set<SendChunk>()
  /** Releases the file of each snapshot that is being sent (raft/snapshots/Retention.ts). */
  readonly #held = new Map<Snapshot, (() => void) | undefined>()

  constructor(storage: Storage["Service"], offer: (result: ChunkResult) => void) {
    this.#storage = storage
    this.#offer = offer
  }

  /**
   * If the core has gone back to an earlier offset, it will request the later chunks again, so the
   * waiting ones are removed. Otherwise each such restart would add a whole window of chunks,
   * perhaps faster than the disk can read them.
   */
  add(chunk: SendChunk): void {
    const { snapshot } = chunk
    // A transfer begins with the latest snapshot, whose file still exists.
    if (!this.#held.has(snapshot)) this.#held.set(snapshot, this.#storage.holdSnapshot?.(snapshot))
    const unsent = this.#unsent
    for (const waiting of unsent) {
      if (waiting.to === chunk.to && waiting.offset >= chunk.offset) unsent.delete(waiting)
    }
    unsent.add(chunk)
  }

  /** Releases the files of the snapshots that the core does not keep any more. */
  release({ snapshots: { latest, retained } }: State): void {
    for (const [snapshot, release] of this.#held) {
      if (snapshot === latest || retained?.snapshots.includes(snapshot) === true) continue
      this.#held.delete(snapshot)
      release?.()
    }
  }

  /** Reads `first` if it still waits, and the waiting chunks that continue it. */
  read(first: SendChunk): Effect.Effect<void> {
    if (!this.#unsent.has(first)) return Effect.void
    const { offset, snapshot, to } = first
    const run: Array<SendChunk> = []
    let runBytes = 0
    for (const chunk of this.#unsent) {
      const isNext = chunk.snapshot === snapshot && chunk.offset === offset + runBytes
      if (chunk.to !== to || !isNext || runBytes >= RUN_BYTES) continue
      this.#unsent.delete(chunk)
      run.push(chunk)
      runBytes += chunk.lengthBytes
    }
    const reading = this.#storage.snapshots.read(snapshot, offset, runBytes, first.lengthBytes)
    return Effect.match(reading, {
      onSuccess: (all) => {
        for (const { lengthBytes, to: _, ...rest } of run) {
          const bytes = all.subarray(rest.offset - offset).subarray(0, lengthBytes)
          this.#offer({ _tag: "ChunkRead", to, message: { ...rest, _tag: "SnapshotChunk", bytes } })
        }
      },
      // The node then checks the file (checks/Scrubber.ts). The core requests the chunk again,
      // unless it has a newer snapshot.
      onFailure: () => this.#offer({ _tag: "ChunkNotSent", to, snapshot })
    })
  }
}
