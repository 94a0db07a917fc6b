/** Writes the file of `backup` or `export`, so that it is either complete or as it was before. */
import { Effect, type Scope } from "effect"
import { randomUUID } from "node:crypto"
import * as FileSystem from "node:fs/promises"
import * as Path from "node:path"
import { promisify } from "node:util"
import * as BusyFile from "../../live/BusyFile.ts"
import * as StorageFailure from "../../node/log/StorageFailure.ts"
import { CommandError } from "../CommandError.ts"
import * as BackupSource from "./BackupSource.ts"

/** The file has all keys and values, so only its owner may read it. */
const FILE_MODE = 0o600

/** The kind of file that a command writes. */
export interface Kind {
  /** Such as "a backup file". */
  readonly name: string
  readonly isAt: (source: BackupSource.Source) => Effect.Effect<boolean, CommandError>
}

/** `write` fills a new file beside `path`, which is synced and only then takes its place. */
export const replace = <A>(
  path: string,
  kind: Kind,
  write: (handle: FileSystem.FileHandle) => Effect.Effect<A, CommandError, Scope.Scope>
): Effect.Effect<A, CommandError> =>
  Effect.scoped(Effect.gen(function*() {
    yield* requireReplaceable(path, kind)
    const partial = `${path}.${randomUUID().slice(0, 8)}.partial`
    yield* Effect.addFinalizer(() => Effect.ignore(attempt(path, () => FileSystem.rm(partial))))
    const handle = yield* opened(path, () => FileSystem.open(partial, "wx+", FILE_MODE))
    const result = yield* write(handle)
    yield* attempt(path, () => handle.sync())
    yield* attempt(path, () => promisify(BusyFile.rename)(partial, path))
    // Windows cannot sync a folder.
    if (process.platform === "win32") return result
    const folder = yield* opened(path, () => FileSystem.open(Path.dirname(path)))
    yield* attempt(path, () => folder.sync())
    return result
  }))

/** A mistyped name must not cost a file: only one of the same kind or an empty one is replaced. */
const requireReplaceable = (path: string, kind: Kind): Effect.Effect<void, CommandError> =>
  Effect.gen(function*() {
    const found = yield* Effect.promise(() => FileSystem.lstat(path).catch(() => undefined))
    if (found === undefined) return
    const isOfKind = kind.isAt(BackupSource.ofFile(path))
    if (found.isFile() && (found.size === 0 || (yield* isOfKind))) return
    return yield* new CommandError({
      message: `${path} exists and is not ${kind.name}, so it is not replaced. Choose another name`
    })
  })

/** Runs an operation on the file system, for the file at `path`. */
export const attempt = <A>(
  path: string,
  operation: () => Promise<A>
): Effect.Effect<A, CommandError> =>
  Effect.tryPromise({
    try: operation,
    catch: (cause) =>
      new CommandError({ message: `${path} cannot be written: ${StorageFailure.describe(cause)}` })
  })

export const opened = (path: string, open: () => Promise<FileSystem.FileHandle>) =>
  Effect.acquireRelease(
    attempt(path, open),
    (handle) => Effect.ignore(attempt(path, () => handle.close()))
  )
