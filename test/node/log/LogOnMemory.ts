/**
 * The write-ahead log on a disk in memory, with synchronous calls, for tests of the log and of
 * recovery.
 */
import { Effect, Layer, References, Result } from "effect"
import * as WriteAheadLog from "../../../src/node/log/WriteAheadLog.ts"
import type { Persist } from "../../../src/raft/Action.ts"
import type { Recovered, StorageError } from "../../../src/service/Storage.ts"
import { Storage } from "../../../src/service/Storage.ts"
import * as MemoryDisk from "../../../src/sim/disk/MemoryDisk.ts"
import { entry, inEffects, options, persist } from "./StorageContract.ts"

export interface Session {
  readonly recovered: Recovered
  readonly persist: (writes: ReadonlyArray<Persist>) => Result.Result<void, StorageError>
}

/** Opens the log and hands it to `use`. */
export const attempt = <A>(
  disk: MemoryDisk.MemoryDisk,
  use: (session: Session) => A,
  given: Partial<WriteAheadLog.Options> = {}
): Result.Result<A, StorageError> =>
  Effect.map(
    Storage,
    (storage) => {
      const { persist, recovered } = inEffects(storage)
      return use({
        recovered,
        persist: (writes) => Effect.runSync(Effect.result(persist(writes)))
      })
    }
  ).pipe(
    Effect.provide(
      Layer.provide(WriteAheadLog.layer({ ...options, ...given }), MemoryDisk.layer(disk))
    ),
    Effect.provideService(References.MinimumLogLevel, "None"),
    Effect.result,
    Effect.runSync
  )

/** Like `attempt`, but throws if the log cannot be opened. */
export const open = <A>(
  disk: MemoryDisk.MemoryDisk,
  use: (session: Session) => A,
  given: Partial<WriteAheadLog.Options> = {}
): A => Result.getOrThrow(attempt(disk, use, given))

export const recover = (
  disk: MemoryDisk.MemoryDisk,
  given: Partial<WriteAheadLog.Options> = {}
): Result.Result<Recovered, StorageError> => attempt(disk, ({ recovered }) => recovered, given)

export const refusal = (result: Result.Result<unknown, StorageError>): StorageError =>
  Result.getOrThrowWith(Result.flip(result), () => new Error("it was not refused"))

/** The state after reopening the log. */
export const state = (disk: MemoryDisk.MemoryDisk): Pick<Recovered, "entries" | "hardState"> => {
  const { entries, hardState } = Result.getOrThrow(recover(disk))
  return { entries, hardState }
}

/** A disk after these calls of `persist`. */
export const written = (
  calls: ReadonlyArray<ReadonlyArray<Persist>>,
  given: Partial<WriteAheadLog.Options> = {}
): MemoryDisk.MemoryDisk => {
  const disk = MemoryDisk.make()
  open(disk, ({ persist }) => calls.map(persist).forEach(Result.getOrThrow), given)
  return disk
}

/** The names of the log's files, in order. */
export const segments = (disk: MemoryDisk.MemoryDisk): ReadonlyArray<string> =>
  MemoryDisk.fileNames(disk).filter((name) => name.endsWith(".log")).sort()

/** Five calls of `persist` with everything that a write can contain. */
export const calls: ReadonlyArray<ReadonlyArray<Persist>> = [
  [persist({ hardState: { term: 1, vote: "n1" } }), persist({ append: [entry(1, 1, 0)] })],
  [persist({ append: [entry(2, 1, 40), entry(3, 1, 3)] })],
  [persist({ truncateFrom: 3, append: [entry(3, 2, 9)], hardState: { term: 2, vote: undefined } })],
  [persist({ truncateFrom: 2 }), persist({ append: [entry(2, 3, 5), entry(3, 3, 30)] })],
  [persist({ append: [entry(4, 3, 25)] }), persist({ hardState: { term: 4, vote: "n3" } })]
]
