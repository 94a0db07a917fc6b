/**
 * Writes batches to the log, one at a time. Writes that arrive while a batch is being written form
 * the next batches. The writer uses callbacks instead of fibers, because waking a fiber takes as
 * long as a short fsync, and every client's write would wait for it.
 *
 * A batch holds what the disk writes in about half a second. A node may be many megabytes ahead of
 * a slow disk. In one batch, they would look like a hang, and hold up a graceful shutdown.
 */
import { Clock, Deferred, Effect, Exit, type Scope } from "effect"
import type { Write } from "../../raft/Action.ts"
import { sizeBytes } from "../../raft/Entry.ts"
import { defaultLimits } from "../../raft/Limits.ts"
import { monotonicMillis } from "../../service/MonotonicTime.ts"
import type { Storage, StorageError } from "../../service/Storage.ts"
import { UnsyncedLimit } from "./UnsyncedLimit.ts"

/** The least window of a follower is never split. */
const LEAST_BATCH_BYTES = defaultLimits.inflightBytes

export class DiskWriter {
  readonly #storage: Storage["Service"]
  readonly #clock: Clock.Clock
  readonly #limit = new UnsyncedLimit()
  readonly #durable: (seq: number) => void
  readonly #failure: Deferred.Deferred<never, StorageError>
  #queued: Array<Write> = []
  #isWriting = false
  #isClosed = false
  #closed = (): void => {}

  constructor(
    storage: Storage["Service"],
    clock: Clock.Clock,
    durable: (seq: number) => void,
    failure: Deferred.Deferred<never, StorageError>
  ) {
    this.#storage = storage
    this.#clock = clock
    this.#durable = durable
    this.#failure = failure
  }

  /** Never succeeds. Fails when a write fails; no batch is written after that. */
  get run(): Effect.Effect<never, StorageError> {
    return Deferred.await(this.#failure)
  }

  add(writes: ReadonlyArray<Write>): void {
    for (const write of writes) this.#queued.push(write)
    this.#writeNext()
  }

  /** Starts no further batch, and returns when the current one is written. */
  readonly close: Effect.Effect<void> = Effect.callback((resume) => {
    this.#isClosed = true
    this.#closed = () => resume(Effect.void)
    if (!this.#isWriting) this.#closed()
  })

  #writeNext(): void {
    if (this.#isWriting || this.#isClosed) return
    const { batch, bytes } = this.#takeBatch()
    const last = batch[batch.length - 1]
    if (last === undefined) return
    const beganMillis = monotonicMillis(this.#clock)
    this.#isWriting = true
    const done = (exit: Exit.Exit<void, StorageError>): void => {
      this.#isWriting = false
      if (Exit.isSuccess(exit)) {
        this.#limit.synced(bytes, monotonicMillis(this.#clock) - beganMillis)
        this.#durable(last.seq)
      } else {
        this.#isClosed = true
        Deferred.doneUnsafe(this.#failure, Exit.failCause(exit.cause))
      }
      if (this.#isClosed) this.#closed()
      else this.#writeNext()
    }
    try {
      this.#storage.persist(batch, done)
    } catch (defect) {
      done(Exit.die(defect))
    }
  }

  /** The last write of a batch may exceed the limit. */
  #takeBatch(): { readonly batch: ReadonlyArray<Write>; readonly bytes: number } {
    const limitBytes = Math.max(LEAST_BATCH_BYTES, this.#limit.bytes)
    let [count, bytes] = [0, 0]
    while (count < this.#queued.length && bytes <= limitBytes) {
      const write = this.#queued[count++]!
      if (write._tag !== "Persist") continue
      for (const entry of write.append) bytes += sizeBytes(entry)
    }
    return { batch: this.#queued.splice(0, count), bytes }
  }
}

/**
 * Creates a writer. When a batch is written, it calls `durable` with the sequence number of the
 * last write in the batch.
 */
export const make = (
  storage: Storage["Service"],
  durable: (seq: number) => void
): Effect.Effect<DiskWriter, never, Scope.Scope> =>
  Effect.acquireRelease(
    Effect.zipWith(
      Clock.Clock,
      Deferred.make<never, StorageError>(),
      (clock, failure) => new DiskWriter(storage, clock, durable, failure)
    ),
    (writer) => writer.close
  )
