/**
 * `raftcache backup FILE`: fetches a backup from a running node (`RAFT BACKUP`). It is written
 * beside FILE, verified and synced, and only then takes the place of FILE. A pipe gets it as it
 * comes, without a temporary file, for which a container may have no place.
 */
import { Effect } from "effect"
import * as FileSystem from "node:fs/promises"
import * as Path from "node:path"
import { promisify } from "node:util"
import * as InputFile from "../../live/InputFile.ts"
import { failOnSignal } from "../CommandError.ts"
import * as CommandFlags from "../CommandFlags.ts"
import * as Flags from "../Flags.ts"
import * as Target from "../Target.ts"
import * as BackupFile from "./BackupFile.ts"
import * as BackupSource from "./BackupSource.ts"
import * as Download from "./Download.ts"
import * as OutputFile from "./OutputFile.ts"

export const run = (argv: ReadonlyArray<string>) =>
  Effect.gen(function*() {
    const { positionals: [file, ...more], given } = yield* Effect.fromResult(Flags.parse(
      argv,
      CommandFlags.operate
    ))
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
    const head = yield* (isStream ? stream : save)(yield* Target.all(options, given), path)
    const report = isOutput ? process.stderr : process.stdout
    report.write(
      json
        ? `${JSON.stringify(BackupFile.toJson(path, head))}\n`
        : `wrote ${path}: ${BackupFile.describe(head)}\n`
    )
  }).pipe(failOnSignal("No backup was written"))

/** Fetches the backup, passes it to `write`, and verifies it on the way. */
const copy = (
  addresses: Target.Addresses,
  path: string,
  write: (piece: Uint8Array) => Promise<unknown>
) =>
  Effect.gen(function*() {
    const next = Effect.tap(
      yield* Download.open(addresses),
      (piece) => piece === undefined ? Effect.void : OutputFile.attempt(path, () => write(piece))
    )
    return (yield* BackupFile.verify(BackupSource.ofPieces(path, next, "once"))).head
  })

const stream = (addresses: Target.Addresses, path: string) =>
  Effect.scoped(Effect.gen(function*() {
    if (InputFile.isStandardOutput(path)) {
      return yield* copy(addresses, path, promisify(process.stdout.write.bind(process.stdout)))
    }
    const handle = yield* OutputFile.opened(path, () => FileSystem.open(path, "w"))
    return yield* copy(addresses, path, (piece) => handle.appendFile(piece))
  }))

const save = (addresses: Target.Addresses, path: string) =>
  OutputFile.replace(
    path,
    { name: "a backup file", isAt: BackupFile.isBackup },
    (handle) => copy(addresses, path, (piece) => handle.appendFile(piece))
  )
