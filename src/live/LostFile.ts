/**
 * Finds out whether the path of an open file still leads to what was written. Writes to a file that
 * was deleted or replaced by a copy succeed, but the next start does not find them.
 */
import * as FileSystem from "node:fs"
import { REPLACED } from "../node/log/StorageFailure.js"

export interface OpenFile {
  readonly handle: number
  readonly path: string
  /** The size of the file when it was opened, plus all appends that have ended. */
  writtenBytes: number
}

/** Inode numbers have 64 bits. */
const EXACT = { bigint: true } as const

export const replaced = (): Error => Object.assign(new Error(REPLACED), { code: "ENOENT" })

/** Returns an error if the file was deleted, replaced or overwritten. */
export const errorOf = ({ handle, path, writtenBytes }: OpenFile): Error | null => {
  try {
    const open = FileSystem.fstatSync(handle, EXACT)
    // `cp` writes into the existing file, which keeps its inode.
    if (open.size < writtenBytes) return replaced()
    let named: FileSystem.BigIntStats
    try {
      named = FileSystem.statSync(path, EXACT)
    } catch (error) {
      // A file that has only been moved loses nothing. The link count alone proves no deletion,
      // because some file systems always report 0.
      return open.nlink === 0n ? error as Error : null
    }
    if (named.dev === open.dev && named.ino === open.ino) return null
    // Some network and FUSE file systems have no stable numbers, so a second sign must agree.
    // Another thread may append meanwhile, so the size is compared with one before and one after.
    const isUnlinked = open.nlink === 0n && named.nlink > 0n
    const hasOtherSize = named.size < open.size || named.size > FileSystem.fstatSync(handle).size
    return isUnlinked || hasOtherSize ? replaced() : null
  } catch (error) {
    return error as Error
  }
}

export const isReplaced = (file: OpenFile): boolean => errorOf(file)?.message === REPLACED
