/** Reads and verifies a backup file (wire/BackupHead.ts). */
import { Effect } from "effect"
import * as FolderReader from "../../live/FolderReader.ts"
import { LogIndex } from "../../node/log/LogIndex.ts"
import type { OldData } from "../../node/log/NewCluster.ts"
import * as SnapshotFiles from "../../node/log/SnapshotFiles.ts"
import * as Configurations from "../../raft/Configuration.ts"
import * as FeatureLevel from "../../raft/FeatureLevel.ts"
import { Disk } from "../../service/Disk.ts"
import * as BackupHead from "../../wire/BackupHead.ts"
import * as LogFrame from "../../wire/LogFrame.ts"
import * as SnapshotRecord from "../../wire/SnapshotRecord.ts"
import { CommandError } from "../CommandError.ts"
import * as ProgressBar from "../ProgressBar.ts"
import type { Source } from "./BackupSource.ts"

export interface BackupFile {
  readonly head: BackupHead.BackupHead
  readonly data: OldData
  /** A folder in which the snapshot of `data` can be read. */
  readonly disk: Disk["Service"]
}

export const read = ({ read }: Source, offset: number, lengthBytes: number) => {
  const bytes = new Uint8Array(lengthBytes)
  return Effect.map(read(offset, bytes), (length) => bytes.subarray(0, length))
}

const unusable = ({ name }: Source, why: string): CommandError =>
  new CommandError({ message: `the backup ${name} is ${why}. Use another backup` })

const damaged = (source: Source): CommandError => unusable(source, "corrupt: checksum mismatch")

const tooNew = ({ name }: Source, what: string): CommandError =>
  new CommandError({
    message: `the backup ${name} has ${what}, which this version does not know. Use the ` +
      "version of raftcache that the cluster ran, or a newer one"
  })

/** Whether the file begins like a backup, even a damaged one. */
export const isBackup = (source: Source): Effect.Effect<boolean, CommandError> =>
  Effect.map(read(source, 0, BackupHead.BYTES), BackupHead.hasMarker)

/** What is done with the parts of the snapshot. Each is passed as a range of `bytes`. */
export interface Use {
  /** For the progress bar, such as "verified". */
  readonly verb: string
  readonly addSlice: (bytes: Uint8Array, from: number, to: number) => void
}

const NO_USE: Use = { verb: "verified", addSlice: () => {} }

/** Verifies all of a backup, in one pass. */
export const verify = (
  source: Source,
  use: Use = NO_USE
): Effect.Effect<BackupFile, CommandError> =>
  Effect.gen(function*() {
    const head = yield* readHead(source)
    const contents = yield* Effect.result(readContents(source, head, use))
    // The length goes first, because the checksums of a backup that is cut off are wrong, too.
    const totalBytes = BackupHead.BYTES + head.sizeBytes
    const { length } = yield* read(source, totalBytes - 1, 2)
    if (length === 1) return yield* Effect.fromResult(contents)
    const why = length === 0 ? "cut off" : "damaged"
    return yield* unusable(source, `${why}: it should have ${totalBytes} bytes`)
  })

const readHead = (source: Source): Effect.Effect<BackupHead.BackupHead, CommandError> =>
  Effect.gen(function*() {
    const bytes = yield* read(source, 0, BackupHead.BYTES)
    if (!BackupHead.hasMarker(bytes)) {
      return yield* new CommandError({
        message: `${source.name} is not a backup. Give the unchanged bytes that "raftcache ` +
          `backup" has written: not compressed, and not passed through a terminal`
      })
    }
    if (bytes.length < BackupHead.BYTES) return yield* unusable(source, "cut off")
    const head = BackupHead.decode(bytes)
    if (head === undefined) return yield* damaged(source)
    return typeof head === "number" ? yield* tooNew(source, `format ${head}`) : head
  })

const readContents = (source: Source, head: BackupHead.BackupHead, { addSlice, verb }: Use) =>
  Effect.scoped(Effect.gen(function*() {
    const { checksum, clusterId, id, sizeBytes } = head
    const configuration = yield* configurationOf(source, head)
    const snapshot = { id, sizeBytes, checksum, configuration }
    let readBytes = 0
    let failure: CommandError | undefined
    const disk: Disk["Service"] = {
      ...yield* Effect.provide(Disk, FolderReader.layer(source.name)),
      readPart: (_, offset, target) => {
        readBytes = offset
        return Effect.catch(source.read(BackupHead.BYTES + offset, target), (error) => {
          failure = error
          return Effect.succeed(0)
        })
      }
    }
    const position = Effect.sync(() => ProgressBar.ofBytes(verb, readBytes, sizeBytes))
    yield* ProgressBar.follow(process.stderr, position)
    yield* Effect.mapError(
      SnapshotFiles.make(disk, clusterId, SnapshotFiles.BLOCK_BYTES).load(snapshot, addSlice),
      () => failure ?? damaged(source)
    )
    const data = { clusterId, term: id.term, snapshot, index: new LogIndex(), last: id }
    return { head, disk, data }
  }))

/** Reads the configuration from the first frame of the snapshot. */
const configurationOf = (
  source: Source,
  { clusterId, id }: BackupHead.BackupHead
): Effect.Effect<Configurations.Configuration, CommandError> =>
  Effect.gen(function*() {
    const header = yield* read(source, BackupHead.BYTES, LogFrame.HEADER_BYTES)
    const frameBytes = LogFrame.lengthOf(header, SnapshotRecord.salt(clusterId, id), 0)
    if (frameBytes === undefined) return yield* damaged(source)
    const body = LogFrame.bodyOf(yield* read(source, BackupHead.BYTES, frameBytes))
    const first = body && SnapshotRecord.decodeHead(body)
    if (first === undefined) return yield* damaged(source)
    if (typeof first === "number") return yield* tooNew(source, `a snapshot in format ${first}`)
    const level = Configurations.featureLevel(first.configuration)
    if (level > FeatureLevel.NEWEST) return yield* tooNew(source, `feature level ${level}`)
    return first.configuration
  })

export const describe = (
  { clusterId, id, sizeBytes, takenAtMillis }: BackupHead.BackupHead
): string =>
  `cluster ${clusterId} at ${new Date(takenAtMillis).toISOString()}, up to log entry ` +
  `${id.index}, ${BackupHead.BYTES + sizeBytes} bytes`

export const toJson = (
  file: string,
  { clusterId, id, sizeBytes, takenAtMillis }: BackupHead.BackupHead
) => ({
  file,
  cluster_id: clusterId,
  index: id.index,
  bytes: BackupHead.BYTES + sizeBytes,
  taken_at: new Date(takenAtMillis).toISOString()
})
