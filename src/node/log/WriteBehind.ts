/**
 * Writes a large file from two buffers: one is filled while the other is written. On a busy node
 * each wait for the disk takes a whole turn of the event loop, so each has to move megabytes.
 */
import { Duration, Effect, Fiber, type Scope } from "effect"
import type { Disk, DiskError } from "../../service/Disk.ts"
import { UnsyncedLimit } from "./UnsyncedLimit.ts"

/**
 * A large file is synced at the latest when this many bytes were written. The limit is low because
 * syncs of the log have to wait during such a sync, and a leader whose disk takes too long steps
 * down.
 */
export const UNSYNCED_LIMIT_BYTES = 4 * 1024 * 1024

export interface WriteBehind {
  /** Copies `bytes`. Fails if an earlier write has failed. */
  readonly append: (bytes: Uint8Array) => Effect.Effect<void, DiskError>
  /** Completes when everything is written. The caller must still sync the file. */
  readonly end: Effect.Effect<void, DiskError>
}

/** No write is under way once the scope has closed, so the file can then be removed. */
export const make = (
  disk: Disk["Service"],
  file: string,
  bufferBytes: number
): Effect.Effect<WriteBehind, never, Scope.Scope> =>
  Effect.map(Effect.scope, (scope) => {
    let buffer: Uint8Array | undefined
    let spare: Uint8Array | undefined
    let [filledBytes, unsyncedBytes] = [0, 0]
    const limit = new UnsyncedLimit()
    let writing: Fiber.Fiber<void, DiskError> | undefined

    const write = (bytes: Uint8Array): Effect.Effect<void, DiskError> =>
      Effect.gen(function*() {
        for (let at = 0; at < bytes.length;) {
          const piece = bytes.subarray(at, at + limit.bytes - unsyncedBytes)
          yield* disk.append(file, piece)
          at += piece.length
          unsyncedBytes += piece.length
          if (unsyncedBytes < Math.min(limit.bytes, UNSYNCED_LIMIT_BYTES)) return
          const [took] = yield* Effect.timed(disk.sync(file))
          limit.synced(unsyncedBytes, Duration.toMillis(took))
          unsyncedBytes = 0
          // The log gets the disk for as long.
          yield* Effect.sleep(took)
        }
      })

    const written = Effect.suspend(() => writing === undefined ? Effect.void : Fiber.join(writing))

    const flush = Effect.gen(function*() {
      if (filledBytes === 0) return
      yield* written
      const full = buffer!
      writing = yield* Effect.forkIn(write(full.subarray(0, filledBytes)), scope)
      buffer = spare
      spare = full
      filledBytes = 0
    })

    const append: WriteBehind["append"] = (bytes) =>
      Effect.gen(function*() {
        for (let at = 0; at < bytes.length;) {
          const piece = bytes.subarray(at, at + bufferBytes - filledBytes)
          buffer ??= new Uint8Array(bufferBytes)
          buffer.set(piece, filledBytes)
          filledBytes += piece.length
          at += piece.length
          if (filledBytes === bufferBytes) yield* flush
        }
      })

    return { append, end: Effect.andThen(flush, written) }
  })
