/**
 * Inspects a data folder without changing it: which node it belongs to, what its log contains, and
 * whether the log is intact. It reads the log with the code that a starting node uses
 * (Recovery.ts), so that both always agree. If the log is damaged, the records before the damage
 * are reported as well.
 */
import { Effect, Result } from "effect"
import type { HardState } from "../../raft/Action.ts"
import type { Configuration } from "../../raft/Configuration.ts"
import type { Entry } from "../../raft/Entry.ts"
import type { EntryId, Index } from "../../raft/EntryId.ts"
import type { Snapshot } from "../../raft/snapshots/Snapshot.ts"
import type { DiskError } from "../../service/Disk.ts"
import { Disk } from "../../service/Disk.ts"
import type { StorageError } from "../../service/Storage.ts"
import type * as LogRecord from "../../wire/LogRecord.ts"
import * as DataFolder from "./DataFolder.ts"
import * as Recovery from "./Recovery.ts"
import * as SnapshotFiles from "./SnapshotFiles.ts"
import * as StorageFailure from "./StorageFailure.ts"

/** What was read from one segment file of the log. */
export interface Segment {
  readonly file: string
  readonly sizeBytes: number
  /**
   * Length of the intact part at the start of the file. If the rest is a torn write, a starting
   * node removes it. If the rest is damaged, the node does not start.
   */
  soundBytes: number
  records: number
  /** Lowest and highest index of the entries in this segment, including entries truncated later. */
  firstIndex: Index | undefined
  lastIndex: Index | undefined
}

export interface SnapshotFound {
  readonly file: string
  /** The last entry that the snapshot covers. */
  readonly id: EntryId
  readonly sizeBytes: number
}

export interface IntactLog {
  /** The latest configuration in the log, committed or not. */
  readonly configuration: Configuration
  readonly hardState: HardState
  /** The snapshot that the node starts from, verified. Undefined if there is none. */
  readonly snapshot: SnapshotFound | undefined
  /** Entries up to this index have been removed from the log; 0 if none have. */
  readonly baseIndex: Index
  /** Last entry of the log, or of the snapshot if the log is empty. Index 0 if there is none. */
  readonly lastEntry: Pick<Entry, "index" | "term">
  readonly torn: Recovery.Torn | undefined
}

export interface Inspection {
  readonly folder: DataFolder.DataFolder
  readonly segments: ReadonlyArray<Segment>
  readonly outcome: Result.Result<IntactLog, StorageError>
}

/**
 * Called for each record, in order. `offset` and `sizeBytes` are the position and size of the
 * record's frame in `segment.file`.
 */
export type Visit = (
  segment: Segment,
  record: LogRecord.Head | LogRecord.Writes,
  offset: number,
  sizeBytes: number
) => void

/**
 * Inspects the folder of the current `Disk`. Fails if the folder does not belong to a node, if its
 * identity cannot be read, or on a disk error. Damage to the log or the snapshot is reported in
 * `outcome` instead.
 */
export const make = (visit: Visit): Effect.Effect<Inspection, DiskError | StorageError, Disk> =>
  Effect.gen(function*() {
    const { list, location } = yield* Disk
    if (!(yield* list).includes(DataFolder.FILE)) {
      return yield* StorageFailure.foreign(
        location,
        `it has no file "${DataFolder.FILE}", so it contains no node's data. Set --data to ` +
          "the node's data folder."
      )
    }
    const folder = yield* DataFolder.read
    const segments: Array<Segment> = []
    const read = Recovery.read(folder, {
      segment: (file, sizeBytes) => {
        const nothing = { records: 0, firstIndex: undefined, lastIndex: undefined }
        segments.push({ file, sizeBytes, soundBytes: 0, ...nothing })
      },
      record: (record, offset, sizeBytes) => {
        const segment = segments.at(-1)
        if (segment === undefined) return
        count(segment, record, offset + sizeBytes)
        visit(segment, record, offset, sizeBytes)
      }
    })
    const found = Effect.gen(function*() {
      const { log: { beginning: { base, snapshot }, entries, hardState }, torn } = yield* read
      const { index, term } = entries.lastId ?? base
      const rest = { baseIndex: base.index, lastEntry: { index, term }, torn }
      const first = snapshot.id.index > 0 ? snapshot.configuration : DataFolder.bootstrap(folder)
      const configuration = entries.configuration ?? first
      const found = yield* checkSnapshot(folder, snapshot)
      return { configuration, hardState, snapshot: found, ...rest }
    })
    const outcome = yield* found.pipe(
      Effect.map(Result.succeed),
      Effect.catchTag("StorageError", (error) => Effect.succeed(Result.fail(error)))
    )
    return { folder, segments, outcome }
  })

/** Verifies the snapshot by reading all of it, as a starting node does. */
const checkSnapshot = (folder: DataFolder.DataFolder, snapshot: Snapshot) =>
  Effect.gen(function*() {
    if (snapshot.id.index === 0) return undefined
    const files = SnapshotFiles.make(yield* Disk, folder.clusterId, SnapshotFiles.BLOCK_BYTES)
    yield* files.load(snapshot, () => {})
    const { id, sizeBytes } = snapshot
    return { file: SnapshotFiles.fileOf(snapshot), id, sizeBytes }
  })

const count = (
  segment: Segment,
  record: LogRecord.Head | LogRecord.Writes,
  end: number
): void => {
  segment.records += 1
  segment.soundBytes = end
  if (record._tag === "Head") return
  for (const write of record.writes) {
    if (write._tag === "Begins") continue
    const [first] = write.append
    const last = write.append.at(-1)
    if (first === undefined || last === undefined) continue
    segment.firstIndex = Math.min(segment.firstIndex ?? first.index, first.index)
    segment.lastIndex = Math.max(segment.lastIndex ?? last.index, last.index)
  }
}
