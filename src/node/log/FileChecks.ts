/** Verifies the checksums in the files of a running node, which all consist of frames. */
import { Effect } from "effect"
import * as Background from "../../service/Background.ts"
import type { Disk, DiskError } from "../../service/Disk.ts"
import type { CheckMode, FileChecks } from "../../service/Storage.ts"
import * as LogFrame from "../../wire/LogFrame.ts"
import * as SnapshotRecord from "../../wire/SnapshotRecord.ts"
import type { LogWriter } from "./LogWriter.ts"
import type { Segment } from "./Segment.ts"
import * as SnapshotFiles from "./SnapshotFiles.ts"
import * as StorageFailure from "./StorageFailure.ts"

/**
 * Bytes that each mode reads at a time, unless a frame is longer. A backup waits for a quick check.
 */
const READ_BYTES: Readonly<Record<CheckMode, number>> = { quick: 4 << 20, thorough: 1 << 20 }

/** A thorough check reads at most 10 MB a second. */
const BYTES_PER_MILLI = 10_000

type Framed = Pick<Segment, "file" | "salt" | "sizeBytes">

/** Returns the offset of the first frame that is damaged. */
const firstDamage = (
  disk: Disk["Service"],
  { file, salt, sizeBytes }: Framed,
  mode: CheckMode
): Effect.Effect<number | undefined, DiskError> =>
  Effect.gen(function*() {
    const readPart = mode === "thorough" ? disk.readPartBack ?? disk.readPart : disk.readPart
    let rest = new Uint8Array(0)
    const read = (at: number, leastBytes: number): Effect.Effect<void, DiskError> =>
      Effect.gen(function*() {
        const wantedBytes = Math.max(leastBytes, READ_BYTES[mode])
        const buffer = new Uint8Array(Math.min(wantedBytes, sizeBytes - at))
        yield* mode === "quick"
          ? Background.yieldNow
          : Effect.sleep(buffer.length / BYTES_PER_MILLI)
        rest = buffer.subarray(0, yield* readPart(file, at, buffer))
      })
    for (let at = 0; at < sizeBytes;) {
      if (rest.length < LogFrame.HEADER_BYTES) yield* read(at, 0)
      const lengthBytes = LogFrame.lengthOf(rest, salt, at)
      if (lengthBytes === undefined) return at
      if (rest.length < lengthBytes) yield* read(at, lengthBytes)
      const frame = rest.subarray(0, lengthBytes)
      if (frame.length < lengthBytes || LogFrame.bodyOf(frame) === undefined) return at
      rest = rest.subarray(lengthBytes)
      at += lengthBytes
    }
    return undefined
  })

const check = (
  disk: Disk["Service"],
  framed: Framed,
  mode: CheckMode
): Effect.Effect<string | undefined> => {
  const where = `${framed.file} in the data folder ${disk.location}`
  return firstDamage(disk, framed, mode).pipe(
    Effect.map((at) => at === undefined ? undefined : `${where} is damaged, from byte ${at} on`),
    Effect.catch(({ cause, reason }) => {
      const message = `${where} cannot be read (${StorageFailure.describe(cause)})`
      return reason === "Failed" || reason === "NotFound"
        ? Effect.succeed(message)
        : Effect.as(Effect.logWarning(`${message}, so it was not checked for damage`), undefined)
    })
  )
}

export const make = (disk: Disk["Service"], clusterId: string, writer: LogWriter): FileChecks => ({
  snapshot: (snapshot, mode) => {
    const [file, salt] = [
      SnapshotFiles.fileOf(snapshot),
      SnapshotRecord.salt(clusterId, snapshot.id)
    ]
    return check(disk, { file, salt, sizeBytes: snapshot.sizeBytes }, mode)
  },
  log: (mode) =>
    Effect.gen(function*() {
      for (const segment of writer.segments) {
        const damage = yield* check(disk, segment, mode)
        if (damage === undefined) continue
        // A compaction may have removed the file meanwhile.
        yield* writer.removed
        if (segment.sequence >= writer.segments[0]!.sequence) return damage
      }
      return undefined
    }),
  retireLog: () => writer.retire()
})
