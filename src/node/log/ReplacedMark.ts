/**
 * The file that a node leaves in a folder which has taken the place of its data folder, so that a
 * supervisor cannot start the node from there (docs/adr/0025-folders-that-went-back.md). It records
 * the end of the original log, and lapses in a folder whose log contains that end. A node that has
 * founded a cluster in the place of its own leaves it, too (live/Founder.ts).
 */
import { Effect } from "effect"
import { crc32 } from "node:zlib"
import type { Disk, DiskError } from "../../service/Disk.ts"
import type { StorageError } from "../../service/Storage.ts"
import * as StorageFailure from "./StorageFailure.ts"

export const FILE = "replaced"

/**
 * Number of bytes at the end of the segment that the mark covers. They tell the original from a
 * copy that has run and has written other entries.
 */
export const END_BYTES = 4096

/** `end` has the bytes of the segment `file` from `offset` on. */
export const textOf = (file: string, offset: number, end: Uint8Array): string =>
  `${file} ${offset} ${end.length} ${crc32(end)}\n`

export const textOfCall = (caller: string): string => `dialled by ${caller}\n`

/** Removes a mark that has lapsed, and fails for any other mark, also for an incomplete one. */
export const check = (disk: Disk["Service"]): Effect.Effect<void, DiskError | StorageError> =>
  Effect.gen(function*() {
    const text = new TextDecoder().decode(yield* disk.read(FILE))
    const [, caller] = /^dialled by (\S+)/.exec(text) ?? []
    if (caller !== undefined) return yield* StorageFailure.split(disk.location, caller, FILE)
    const [, file = "", offset, length] = /^(\S+) (\d{1,15}) (\d{1,4}) /.exec(text) ?? []
    const end = new Uint8Array(Number(length ?? 0))
    const hasEnd = (yield* disk.list).includes(file) &&
      (yield* disk.readPart(file, Number(offset), end)) === end.length &&
      textOf(file, Number(offset), end) === text
    if (!hasEnd) return yield* StorageFailure.marked(disk.location, FILE)
    yield* disk.remove(FILE)
    yield* disk.syncDirectory
  })
