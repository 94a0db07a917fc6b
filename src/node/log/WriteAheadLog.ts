/**
 * Implements `Storage` on disk, with an append-only log in segments. LogWriter.ts appends to the
 * log, Recovery.ts reads it when the node starts, and SnapshotFiles.ts stores snapshots beside it.
 * The system's page cache outlives the process and may hold data that was never written to disk, so
 * recovery reads the last segment from the disk itself.
 *
 * This code accesses the disk only through the interface `Disk` (service/Disk.ts). It therefore
 * also runs, including recovery, on the simulated disk, which tears, loses and corrupts writes.
 */
import { Clock, Effect, Layer, type Scope, Semaphore } from "effect"
import * as EntryIds from "../../raft/EntryId.ts"
import { Disk } from "../../service/Disk.ts"
import type { StorageError } from "../../service/Storage.ts"
import { Storage } from "../../service/Storage.ts"
import * as DataFolder from "./DataFolder.ts"
import * as FileChecks from "./FileChecks.ts"
import * as KnownPeers from "./KnownPeers.ts"
import type { Tail } from "./LogWriter.ts"
import { LogWriter } from "./LogWriter.ts"
import * as Recovery from "./Recovery.ts"
import * as Segment from "./Segment.ts"
import * as SnapshotFiles from "./SnapshotFiles.ts"
import * as StorageFailure from "./StorageFailure.ts"

export interface Options extends DataFolder.Options {
  /** Default `Segment.LIMIT_BYTES`. */
  readonly segmentLimitBytes?: number
  /** Default `SnapshotFiles.BLOCK_BYTES`. */
  readonly snapshotBlockBytes?: number
  /** How much of a snapshot is written at once (WriteBehind.ts). */
  readonly snapshotBufferBytes?: number
  /** About how much of the log is read back at a time. Default `LogIndex.EXTENT_BYTES`. */
  readonly readBytes?: number
}

export const layer = (options: Options): Layer.Layer<Storage, StorageError, Disk> =>
  Layer.effect(Storage, make(options))

const make = (
  options: Options
): Effect.Effect<Storage["Service"], StorageError, Disk | Scope.Scope> =>
  Effect.gen(function*() {
    const disk = yield* Disk
    const opened = yield* DataFolder.open(options)
    const recovered = yield* Recovery.recover(opened, options.readBytes)
    const { beginning, entries: { lastIndex }, formatVersion, hardState, index, segments } =
      recovered
    let log = recovered.entries.after(beginning.base.index)
    const mayLackEntries = hasLostEntries(opened, recovered, disk.bootId)
    const isBlank = hardState.term === 0 && lastIndex === 0 && opened.bumpIndexTo === undefined
    const corrected = isBlank ? DataFolder.corrected(opened, options) : opened
    const folder = yield* DataFolder.countStart(corrected, mayLackEntries)
    const identity = yield* makeIdentity(folder)
    const { clusterId, incarnation, nodeId, processes = [], start } = folder
    const { base, snapshot } = beginning
    const tail: Tail = { formatVersion, hardState, lastIndex, beginning, segments }
    const limitBytes = options.segmentLimitBytes ?? Segment.LIMIT_BYTES
    const context = yield* Effect.context<never>()
    const clock = yield* Clock.Clock
    const writer = new LogWriter(disk, incarnation, tail, index, limitBytes, context, clock)
    // Ignore a failure: a folder that is not marked as closed is opened as after a crash.
    yield* Effect.addFinalizer(() =>
      Effect.ignore(Effect.when(identity.update({ isClosed: true }), writer.close))
    )
    const blockBytes = options.snapshotBlockBytes ?? SnapshotFiles.BLOCK_BYTES
    return Storage.of({
      recovered: {
        identity: { clusterId, nodeId, incarnation },
        start,
        lineage: { start, processes },
        bootstrap: DataFolder.bootstrap(folder),
        hardState,
        isBlank,
        mayLackEntries,
        bumpIndexTo: folder.bumpIndexTo,
        snapshot: EntryIds.equals(snapshot.id, EntryIds.zero) ? undefined : snapshot,
        base,
        outline: log.outline,
        get entries() {
          return log.entries
        },
        get memory() {
          return log.memory
        }
      },
      releaseLog: () => {
        log = { entries: [], memory: [] }
      },
      persist: (writes, done) => writer.persist(writes, done),
      readEntries: (from, wantedBytes) => index.read(disk, from, wantedBytes),
      watchSync: () => writer.watchSync(),
      syncs: writer.syncs,
      syncDurations: writer.syncDurations,
      snapshots: SnapshotFiles.make(disk, clusterId, blockBytes, options.snapshotBufferBytes),
      holdSnapshot: (latest) => writer.hold(latest),
      fileChecks: FileChecks.make(disk, clusterId, writer),
      knownPeers: yield* KnownPeers.make(nodeId),
      votePromise: {
        millis: () => identity.current().votePromiseMillis ?? 0,
        save: (votePromiseMillis) => identity.update({ votePromiseMillis })
      },
      hasRejoined: identity.update({ mayLackEntries: false })
    })
  }).pipe(
    Effect.catchTag(
      "DiskError",
      (error) =>
        Effect.flatMap(
          Disk,
          ({ location }) => Effect.fail(StorageFailure.fromDisk(location)(error))
        )
    )
  )

/**
 * Whether acknowledged entries may be missing from the end of the log. With the sync mode
 * `everysec`, a power cut or a failed sync can lose such entries.
 */
const hasLostEntries = (
  folder: DataFolder.DataFolder,
  { beginning: { snapshot }, entries, hadFailedSync }: Recovery.Recovered,
  bootId: string | undefined
): boolean => {
  if (folder.mayLackEntries === true) return true
  const { sync } = entries.configuration ?? snapshot.configuration
  return sync === "everysec" && (hadFailedSync || DataFolder.hasLostPower(folder, bootId))
}

/** The identity file of an open folder. Its changes are written one after the other. */
const makeIdentity = (opened: DataFolder.DataFolder) =>
  Effect.gen(function*() {
    const disk = yield* Disk
    const writing = yield* Semaphore.make(1)
    let folder = opened
    return {
      current: () => folder,
      update: (change: Partial<DataFolder.DataFolder>) =>
        Effect.suspend(() => DataFolder.save({ ...folder, ...change })).pipe(
          Effect.map((saved) => void (folder = saved)),
          Effect.provideService(Disk, disk),
          Effect.mapError(StorageFailure.fromDisk(disk.location)),
          writing.withPermits(1),
          Effect.uninterruptible
        )
    }
  })
