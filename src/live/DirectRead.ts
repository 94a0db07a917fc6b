/**
 * Reads a file from the disk itself, bypassing the page cache (O_DIRECT).
 *
 * After a failed fsync, Linux marks the pages that it could not write as clean. Readers still see
 * them, and the next fsync succeeds, but the data is lost when the cache drops the pages (Rebello
 * et al., "Can Applications Recover from fsync Failures?", ATC 2020). Only a direct read shows what
 * the disk holds. It also returns data that was not synced yet, because the system first writes
 * that data to the disk.
 */
import { Effect } from "effect"
import * as FileSystem from "node:fs/promises"
import * as Path from "node:path"
import type { Disk, DiskError } from "../service/Disk.ts"
import * as SystemError from "./SystemError.ts"

/** The flag for direct reads; undefined on systems that have none. */
const O_DIRECT: number | undefined = FileSystem.constants.O_DIRECT

/**
 * Number of bytes per read. Offsets and lengths of direct reads must be multiples of the block size
 * of the disk. `BLOCK_BYTES` is the largest block size that disks have.
 */
const PIECE_BYTES = 4 * 1024 * 1024
const BLOCK_BYTES = 4096

/** The allocator aligns memory to at least this many bytes. */
const MEMORY_STEP_BYTES = 16

/**
 * Reads a file of `folder` from the disk itself. Runs `otherwise` if the file system does not
 * support direct reads, like some file systems in memory or over a network.
 */
export const readBack = (
  folder: string,
  name: string,
  otherwise: Effect.Effect<Uint8Array, DiskError>
): Effect.Effect<Uint8Array, DiskError> =>
  directly(folder, name, otherwise, async (file) => {
    const bytes = new Uint8Array((await file.stat()).size)
    const count = await fill(file, 0, bytes)
    return count === undefined ? undefined : bytes.subarray(0, count)
  })

/** The same for `Disk.readPart`. */
export const readPartBack =
  (
    folder: string,
    otherwise: Disk["Service"]["readPart"]
  ): Disk["Service"]["readPart"] =>
  (name, offset, target) =>
    directly(folder, name, otherwise(name, offset, target), (file) => fill(file, offset, target))

const directly = <A>(
  folder: string,
  name: string,
  otherwise: Effect.Effect<A, DiskError>,
  read: (file: FileSystem.FileHandle) => Promise<A | undefined>
): Effect.Effect<A, DiskError> =>
  Effect.tryPromise({
    try: async () => {
      if (O_DIRECT === undefined) return undefined
      const flags = FileSystem.constants.O_RDONLY | O_DIRECT
      const file = await refusable(FileSystem.open(Path.join(folder, name), flags))
      return file && read(file).finally(() => file.close())
    },
    catch: (cause) => SystemError.toDisk("read", name, cause)
  }).pipe(
    Effect.uninterruptible,
    Effect.flatMap((result) => result === undefined ? otherwise : Effect.succeed(result))
  )

const fill = async (
  file: FileSystem.FileHandle,
  offset: number,
  target: Uint8Array
): Promise<number | undefined> => {
  const wholeBytes = roundUp(offset % BLOCK_BYTES + target.length)
  const memory = await alignedMemory(file, Math.min(PIECE_BYTES, wholeBytes))
  if (memory === undefined) return undefined
  let at = 0
  while (at < target.length) {
    const skipped = (offset + at) % BLOCK_BYTES
    const { bytesRead } = await file.read(memory, 0, memory.length, offset + at - skipped)
    const piece = memory.subarray(skipped, Math.min(bytesRead, skipped + target.length - at))
    if (piece.length === 0) break
    target.set(piece, at)
    at += piece.length
  }
  return at
}

const roundUp = (bytes: number): number => Math.ceil(bytes / BLOCK_BYTES) * BLOCK_BYTES

/**
 * Finds aligned memory by trial: the address of a buffer is not visible to JavaScript, but the
 * system refuses to read into memory that is not aligned.
 */
const alignedMemory = async (
  file: FileSystem.FileHandle,
  lengthBytes: number
): Promise<Uint8Array | undefined> => {
  const memory = new Uint8Array(lengthBytes + BLOCK_BYTES)
  // O_DIRECT needs memory at an aligned address, so try every offset that may be aligned. Large
  // buffers begin `MEMORY_STEP_BYTES` after a page boundary, so the first offset usually works.
  for (let at = BLOCK_BYTES - MEMORY_STEP_BYTES; at >= 0; at -= MEMORY_STEP_BYTES) {
    const read = await refusable(file.read(memory, at, Math.min(BLOCK_BYTES, lengthBytes), 0))
    if (read !== undefined) return memory.subarray(at, at + lengthBytes)
  }
  return undefined
}

/** Returns undefined if the system refuses the operation as invalid (EINVAL). */
const refusable = <A>(attempt: Promise<A>): Promise<A | undefined> =>
  attempt.catch((cause: unknown) => {
    if (SystemError.codeOf(cause) === "EINVAL") return undefined
    throw cause
  })
