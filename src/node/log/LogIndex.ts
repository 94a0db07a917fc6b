/** Finds entries in the segments of the log, and reads them back (`Storage.readEntries`). */
import { Array as Arrays, Effect } from "effect"
import type { Entry } from "../../raft/Entry.ts"
import type { Index } from "../../raft/EntryId.ts"
import * as Outline from "../../raft/Outline.ts"
import type { Disk } from "../../service/Disk.ts"
import type { StorageError } from "../../service/Storage.ts"
import * as LogFrame from "../../wire/LogFrame.ts"
import * as LogRecord from "../../wire/LogRecord.ts"
import type { Segment } from "./Segment.ts"
import * as StorageFailure from "./StorageFailure.ts"

/** An extent takes no more frames when it has this size. */
export const EXTENT_BYTES = 1 << 20

/**
 * Consecutive frames of one segment, which are read together. They contain the entries from `first`
 * to `last`. If they contain an index twice, the later entry has replaced the earlier one.
 */
interface Extent extends Pick<Segment, "file" | "salt"> {
  readonly first: Index
  last: Index
  readonly offset: number
  end: number
}

type Reading = Effect.Effect<ReadonlyArray<Entry>, StorageError>

export class LogIndex {
  readonly #extentBytes: number
  /** Oldest first. */
  #extents: Array<Extent> = []
  /** The entries up to this index are compacted. */
  #base: Index = 0

  constructor(extentBytes: number = EXTENT_BYTES) {
    this.#extentBytes = extentBytes
  }

  /** Called for each frame of the log, which lies in its segment from `offset` up to `end`. */
  add(
    writes: ReadonlyArray<LogRecord.Write>,
    { file, salt }: Segment,
    offset: number,
    end: number
  ): void {
    for (const write of writes) {
      if (write._tag === "Begins") {
        this.#base = write.base.index
        this.#extents = write.isAnew ? [] : this.#extents.filter(({ last }) => last > this.#base)
        continue
      }
      const { append, truncateFrom } = write
      if (truncateFrom !== undefined) this.#truncate(truncateFrom)
      if (append.length === 0) continue
      const open = this.#extents.at(-1)
      const last = append.at(-1)!.index
      if (open?.file === file && offset - open.offset < this.#extentBytes) {
        open.last = last
        open.end = end
      } else {
        this.#extents.push({ file, salt, first: append[0]!.index, last, offset, end })
      }
    }
  }

  /** Reads the extents at the same time, because on a busy node each wait takes a whole turn. */
  read(disk: Disk["Service"], from: Index, wantedBytes: number = 0): Reading {
    return Effect.suspend(() => {
      const [first, ...more] = this.#extentsFrom(from, wantedBytes)
      if (first === undefined) return Effect.succeed([])
      // A compaction may have removed the file meanwhile.
      const needed = Effect.catchIf(
        readExtent(disk, first),
        () => from <= this.#base,
        () => Effect.succeed([])
      )
      if (more.length === 0) return needed
      // A later extent that fails is reported by the read that begins with it.
      const ahead = more.map((extent) => Effect.orElseSucceed(readExtent(disk, extent), () => []))
      return Effect.map(
        Effect.all([needed, ...ahead], { concurrency: "unbounded" }),
        (all) => Arrays.takeWhile(all, ({ length }) => length > 0).flat()
      )
    })
  }

  /** Returns copies, because the last extent grows. */
  #extentsFrom(from: Index, wantedBytes: number): ReadonlyArray<Extent> {
    const extents: Array<Extent> = []
    for (let [first, bytes] = [from, 0]; first > this.#base && bytes <= wantedBytes;) {
      const found = Outline.find(this.#extents, first)
      if (found === undefined) break
      extents.push({ ...found, first })
      bytes += found.end - found.offset
      first = found.last + 1
    }
    return extents
  }

  #truncate(from: Index): void {
    this.#extents = this.#extents.filter(({ first }) => first < from)
    const open = this.#extents.at(-1)
    if (open !== undefined) open.last = Math.min(open.last, from - 1)
  }
}

const readExtent = (disk: Disk["Service"], extent: Extent): Reading => {
  const bytes = new Uint8Array(extent.end - extent.offset)
  return disk.readPart(extent.file, extent.offset, bytes).pipe(
    Effect.mapError(({ cause }) =>
      StorageFailure.unreadable(disk.location, extent.file, "Failed", cause)
    ),
    Effect.flatMap((count) => entriesIn(disk, extent, bytes.subarray(0, count)))
  )
}

const entriesIn = (
  { location }: Disk["Service"],
  { end, file, first, last, offset, salt }: Extent,
  bytes: Uint8Array
): Reading => {
  const entries: Array<Entry> = []
  for (let at = offset; at < end;) {
    const rest = bytes.subarray(at - offset)
    const frame = rest.subarray(0, LogFrame.lengthOf(rest, salt, at) ?? 0)
    const body = frame.length === 0 ? undefined : LogFrame.bodyOf(frame)
    const record = body && LogRecord.decode(body)
    if (record?._tag !== "Writes") {
      const why = `the record at byte ${at} is damaged`
      return StorageFailure.unreadable(location, file, "Corrupt", why)
    }
    for (const write of record.writes) {
      for (const entry of write._tag === "Entries" ? write.append : []) {
        if (entry.index >= first && entry.index <= last) entries[entry.index - first] = entry
      }
    }
    at += frame.length
  }
  return Effect.succeed(entries)
}
