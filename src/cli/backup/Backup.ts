/**
 * `raftcache backup FILE`: fetches a backup from a running node (`RAFT BACKUP`). It is written
 * beside FILE, verified and synced, and only then takes the place of FILE. A pipe gets it as it
 * comes, without a temporary file, for which a container may have no place.
 */
import { Effect } from "effect"
import { randomUUID } from "node:crypto"
import * as FileSystem from "node:fs/promises"
import * as Path from "node:path"
import { promisify } from "node:util"
import * as InputFile from "../../live/InputFile.js"
import * as RedisClient from "../../live/RedisClient.js"
import * as StorageFailure from "../../node/log/StorageFailure.js"
import { CommandError, failOnSignal } from "../CommandError.js"
import * as CommandFlags from "../CommandFlags.js"
import * as Flags from "../Flags.js"
import * as ProgressBar from "../ProgressBar.js"
import * as Target from "../Target.js"
import * as BackupFile from "./BackupFile.js"
import * as BackupSource from "./BackupSource.js"

/** Time limit for the node to write its snapshot. */
const SNAPSHOT_LIMIT_MILLIS = 30 * 60_000

/** A backup has all keys and values, so only its owner may read it. */
const FILE_MODE = 0o600

export const run = (argv: ReadonlyArray<string>) =>
  Effect.gen(function*() {
    const { positionals: [file, ...more], given } = yield* Flags.parse(
      argv,
      CommandFlags.operate
    )
    if (!file || more.length > 0) {
      return yield* new Flags.UsageError({ message: "backup needs one argument: the file" })
    }
    const { json, ...options } = yield* Flags.read(CommandFlags.operate, given)
    const isOutput = InputFile.isStandardOutput(file)
    if (isOutput && process.stdout.isTTY) {
      return yield* new Flags.UsageError({
        message: "a terminal would change the bytes of a backup. Redirect the output, and omit " +
          "-t from kubectl exec or docker exec"
      })
    }
    const path = isOutput ? file : Path.resolve(file)
    const isStream = isOutput || (yield* Effect.promise(() => InputFile.isStream(path)))
    const head = yield* (isStream ? stream : save)(yield* Target.of(options), path)
    const report = isOutput ? process.stderr : process.stdout
    report.write(
      json
        ? `${JSON.stringify(BackupFile.toJson(path, head))}\n`
        : `wrote ${path}: ${BackupFile.describe(head)}\n`
    )
  }).pipe(failOnSignal("No backup was written"))

/** Runs an operation on the file system, for the backup at `path`. */
const attempt = <A>(path: string, operation: () => Promise<A>): Effect.Effect<A, CommandError> =>
  Effect.tryPromise({
    try: operation,
    catch: (cause) =>
      new CommandError({ message: `${path} cannot be written: ${StorageFailure.describe(cause)}` })
  })

const opened = (path: string, open: () => Promise<FileSystem.FileHandle>) =>
  Effect.acquireRelease(
    attempt(path, open),
    (handle) => Effect.ignore(attempt(path, () => handle.close()))
  )

/** Fetches the backup, passes it to `write`, and verifies it on the way. */
const copy = (
  address: RedisClient.Address,
  path: string,
  write: (piece: Uint8Array) => Promise<unknown>
) =>
  Effect.gen(function*() {
    const next = Effect.tap(
      yield* download(address),
      (piece) => piece && attempt(path, () => write(piece))
    )
    return (yield* BackupFile.verify(BackupSource.ofPieces(path, next, "once"))).head
  })

const stream = (address: RedisClient.Address, path: string) =>
  Effect.scoped(Effect.gen(function*() {
    if (InputFile.isStandardOutput(path)) {
      return yield* copy(address, path, promisify(process.stdout.write.bind(process.stdout)))
    }
    const handle = yield* opened(path, () => FileSystem.open(path, "w"))
    return yield* copy(address, path, (piece) => handle.appendFile(piece))
  }))

const save = (address: RedisClient.Address, path: string) =>
  Effect.scoped(Effect.gen(function*() {
    yield* requireReplaceable(path)
    const partial = `${path}.${randomUUID().slice(0, 8)}.partial`
    yield* Effect.addFinalizer(() => Effect.ignore(attempt(path, () => FileSystem.rm(partial))))
    const handle = yield* opened(path, () => FileSystem.open(partial, "wx", FILE_MODE))
    const head = yield* copy(address, path, (piece) => handle.appendFile(piece))
    yield* attempt(path, () => handle.sync())
    yield* attempt(path, () => FileSystem.rename(partial, path))
    // Windows cannot sync a folder.
    if (process.platform === "win32") return head
    const folder = yield* opened(path, () => FileSystem.open(Path.dirname(path)))
    yield* attempt(path, () => folder.sync())
    return head
  }))

/** A mistyped name must not cost a file: only a backup or an empty file is replaced. */
const requireReplaceable = (path: string): Effect.Effect<void, CommandError> =>
  Effect.gen(function*() {
    const found = yield* Effect.promise(() => FileSystem.lstat(path).catch(() => undefined))
    if (found === undefined) return
    const isBackup = BackupFile.isBackup(BackupSource.ofFile(path))
    if (found.isFile() && (found.size === 0 || (yield* isBackup))) return
    return yield* new CommandError({
      message: `${path} exists and is not a backup file, so it is not replaced. Choose another name`
    })
  })

/** Returns an effect that fetches the next piece, or undefined after the last. */
const download = (address: RedisClient.Address) =>
  Effect.gen(function*() {
    const { ask } = yield* RedisClient.open(address)
    // A node that hangs is noticed here, and not only after the long limit.
    yield* ask(["PING"])
    const progress = ProgressBar.status(process.stderr)
    progress.show("the node writes a snapshot")
    const taken = Effect.ensuring(ask(["RAFT", "BACKUP"], SNAPSHOT_LIMIT_MILLIS), progress.erase)
    const sizeBytes = Number(yield* taken)
    let offset = 0
    return Effect.gen(function*() {
      if (offset >= sizeBytes) return undefined
      const piece = Buffer.from(String(yield* ask(["RAFT", "BACKUP", String(offset)])), "latin1")
      offset += piece.length
      return piece.length === 0 ? undefined : piece
    }).pipe(Effect.mapError(explain))
  }).pipe(Effect.mapError(explain))

const explain = (error: RedisClient.RedisClientError): CommandError => {
  if (error.reply !== "UnknownCommand" && error.reply !== "UnknownSubcommand") {
    return new CommandError({ message: Target.forOperators(error).message })
  }
  return new CommandError({
    message: error.reply === "UnknownCommand"
      ? "the server is not a node of raftcache. Check --at"
      : "the node runs a version before 0.2.0, which cannot take a backup. Upgrade it, or stop " +
        "it and copy its data folder"
  })
}
