/**
 * The file operations that the write-ahead log needs, in one flat folder. The code above this
 * interface, including recovery, runs unchanged on a simulated disk that tears, loses and corrupts
 * writes.
 */
import { Context, Data, type Effect } from "effect"

export class DiskError extends Data.TaggedError("DiskError")<{
  readonly operation:
    | "open"
    | "list"
    | "read"
    | "append"
    | "sync"
    | "truncate"
    | "rename"
    | "remove"
    | "syncDirectory"
  /** The file's name within the folder, or the folder. */
  readonly file: string
  /**
   * - `Replaced`: the path leads to another folder or file than the one that was written.
   * - `NoSpace`: the disk or a quota is full.
   * - `NoInodes`: the disk has space, but can hold no further file.
   * - `ReadOnly`: the folder is read-only, or permissions are missing.
   * - `Locked`: another process uses the folder.
   * - `ForeignLock`: this user may not test whether the process that has locked the folder runs.
   * - `Unlockable`: the folder cannot be locked against other processes.
   */
  readonly reason:
    | "NotFound"
    | "Replaced"
    | "NotFolder"
    | "NoSpace"
    | "NoInodes"
    | "ReadOnly"
    | "TooManyFiles"
    | "Locked"
    | "ForeignLock"
    | "Unlockable"
    | "Failed"
  readonly cause: unknown
}> {}

export class Disk extends Context.Service<Disk, {
  /** The path of the folder or a similar description, for error messages. */
  readonly location: string
  /**
   * An id that the system changes each time the machine is started, so it differs after a power
   * cut. Undefined if the system does not provide one.
   */
  readonly bootId: string | undefined
  /** The names of all files, in no particular order. */
  readonly list: Effect.Effect<ReadonlyArray<string>, DiskError>
  readonly read: (file: string) => Effect.Effect<Uint8Array, DiskError>
  /**
   * Reads the whole file from the disk itself, bypassing the page cache if the system allows it.
   * After a failed sync the cache may contain data that was never written.
   */
  readonly readBack: (file: string) => Effect.Effect<Uint8Array, DiskError>
  /**
   * Fills `target` with the file's bytes from `offset` on. Returns the number of bytes read, which
   * is less than `target.length` only at the end of the file.
   */
  readonly readPart: (
    file: string,
    offset: number,
    target: Uint8Array
  ) => Effect.Effect<number, DiskError>
  /** Like `readPart`, but from the disk itself, as `readBack`. Absent if there is no page cache. */
  readonly readPartBack?: (
    file: string,
    offset: number,
    target: Uint8Array
  ) => Effect.Effect<number, DiskError>
  /** Appends to the file, and creates it if it does not exist. Not durable before `sync`. */
  readonly append: (file: string, bytes: Uint8Array) => Effect.Effect<void, DiskError>
  /** Completes when the file's content and length would survive a power cut (fdatasync). */
  readonly sync: (file: string) => Effect.Effect<void, DiskError>
  /**
   * Appends to the file and syncs it, then calls `done`. This is a callback and not an Effect,
   * because it runs for every batch of log writes, and an Effect would cost more than a short sync.
   * The caller must not modify `bytes` before `done` is called. `done` may be called before this
   * function returns.
   */
  readonly appendAndSync: (
    file: string,
    bytes: Uint8Array,
    done: (failure?: DiskError) => void
  ) => void
  /** Like `appendAndSync`, but does not sync the file. */
  readonly appendWithoutSync: (
    file: string,
    bytes: Uint8Array,
    done: (failure?: DiskError) => void
  ) => void
  /** Truncates the file to `size` bytes. Not durable before `sync`. */
  readonly truncate: (file: string, size: number) => Effect.Effect<void, DiskError>
  /**
   * Renames `from` to `to`. If `to` exists, it is replaced atomically. Not durable before
   * `syncDirectory`.
   */
  readonly rename: (from: string, to: string) => Effect.Effect<void, DiskError>
  /** Deletes the file. Not durable before `syncDirectory`. */
  readonly remove: (file: string) => Effect.Effect<void, DiskError>
  /** Completes when every file creation, rename and removal so far would survive a power cut. */
  readonly syncDirectory: Effect.Effect<void, DiskError>
}>()("raftcache/Disk") {}
