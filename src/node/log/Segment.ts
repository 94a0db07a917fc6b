/**
 * One file of the write-ahead log. Segments are numbered without gaps, from 1, and only the last
 * one is written to. Each begins with a head record that holds the state at that point, so that it
 * can be read without the older segments.
 */
import { Effect } from "effect"
import type { DiskError } from "../../service/Disk.ts"
import { Disk } from "../../service/Disk.ts"
import * as Bytes from "../../wire/Bytes.ts"
import * as LogFrame from "../../wire/LogFrame.ts"
import * as LogRecord from "../../wire/LogRecord.ts"

export interface Segment {
  readonly sequence: number
  readonly file: string
  /**
   * Initial value for the checksums of the frames. It is different for each file and data folder,
   * so that a frame from elsewhere is never taken for a valid one.
   */
  readonly salt: number
  /** Size of the file, which is the offset of the next frame. */
  readonly sizeBytes: number
}

/** A segment that is still part of the log. */
export interface LogSegment extends Segment {
  /**
   * Index of the last entry before this segment. When the log is compacted up to this entry, all
   * earlier segments can be removed.
   */
  readonly beforeIndex: number
}

/** When a segment has reached this size, the next write starts a new one. */
export const LIMIT_BYTES = 64 * 1024 * 1024

const DIGITS = 12

export const make = (incarnation: string, sequence: number, sizeBytes: number): Segment => ({
  sequence,
  file: `${String(sequence).padStart(DIGITS, "0")}.log`,
  salt: LogFrame.salt(incarnation, sequence),
  sizeBytes
})

/** Returns the segment number in a file name, or undefined if the file is not a segment. */
export const sequenceOf = (file: string): number | undefined =>
  /^\d{12}\.log$/.test(file) ? Number(file.slice(0, DIGITS)) : undefined

/**
 * Creates a segment. Returns when it is durable. Nothing may be written to the segment before that,
 * because recovery takes any write in it as proof that its head and all earlier segments are
 * durable (wire/LogFrame.ts).
 */
export const create = (
  incarnation: string,
  sequence: number,
  head: Omit<LogRecord.Head, "_tag">
): Effect.Effect<Segment, DiskError, Disk> =>
  Effect.gen(function*() {
    const disk = yield* Disk
    const { file, salt } = make(incarnation, sequence, 0)
    const writer = new Bytes.Writer()
    LogFrame.begin(writer)
    LogRecord.encodeHead(writer, head)
    LogFrame.seal(writer, salt, 0)
    yield* disk.append(file, writer.written())
    yield* disk.sync(file)
    yield* disk.syncDirectory
    return make(incarnation, sequence, writer.length)
  })
