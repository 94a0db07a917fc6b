/**
 * `raftcache restore FILE`: makes the data folder of a new cluster of one node from a backup. The
 * whole backup is verified before anything is created.
 */
import { Effect, Result } from "effect"
import * as Path from "node:path"
import * as NodeDisk from "../../live/NodeDisk.ts"
import * as NewCluster from "../../node/log/NewCluster.ts"
import * as StorageFailure from "../../node/log/StorageFailure.ts"
import type { NewMember } from "../../raft/Event.ts"
import type { DiskError } from "../../service/Disk.ts"
import * as Members from "../../service/Members.ts"
import type { StorageError } from "../../service/Storage.ts"
import { CommandError, failOnSignal } from "../CommandError.ts"
import * as CommandFlags from "../CommandFlags.ts"
import * as Flags from "../Flags.ts"
import * as ProgressBar from "../ProgressBar.ts"
import * as Recover from "../Recover.ts"
import * as BackupFile from "./BackupFile.ts"
import * as BackupSource from "./BackupSource.ts"

const usage = (message: string): Flags.UsageError => new Flags.UsageError({ message })

export const run = (argv: ReadonlyArray<string>) =>
  Effect.gen(function*() {
    const { positionals: [file, ...more], given } = yield* Effect.fromResult(Flags.parse(
      argv,
      CommandFlags.restore
    ))
    if (!file || more.length > 0) return yield* usage("restore needs one argument: the backup")
    const { check, data, id, listen } = yield* Flags.read(CommandFlags.restore, given)
    if (check) {
      yield* Flags.refuseUnused(given, ["data", "id", "listen"], "--check restores nothing")
      const source = yield* BackupSource.open(file, "once")
      const { head } = yield* BackupFile.verify(source)
      return void process.stdout.write(`${source.name} is sound: ${BackupFile.describe(head)}\n`)
    }
    if (data === undefined || id === undefined || listen === undefined) {
      return yield* usage("restore needs --data, --id and --listen, or --check")
    }
    const member = yield* Effect.fromResult(
      Result.mapError(Members.parseMember(`${id}=${listen}`), usage)
    )
    yield* restore(
      yield* BackupSource.open(file, "again"),
      Path.resolve(data),
      Members.toNew(member)
    )
  }).pipe(failOnSignal("Run the command again"))

const restore = (source: BackupSource.Source, location: string, self: NewMember) =>
  Effect.gen(function*() {
    const { data, disk, head } = yield* BackupFile.verify(source)
    // What an interrupted attempt has left in the folder is removed, and the backup must not be.
    if (Path.dirname(source.name) === location) {
      return yield* new CommandError({
        message: `${location} is not empty: the backup is in it. Choose another folder`
      })
    }
    const progress = ProgressBar.status(process.stderr)
    progress.show("writing the data folder")
    const folder = yield* NewCluster.make(data, disk, self).pipe(
      Effect.ensuring(progress.erase),
      Effect.provide(NodeDisk.layer(location)),
      Effect.mapError(explain(location))
    )
    process.stdout.write(
      `Restored ${BackupFile.describe(head)}.\n${Recover.nextSteps(location, folder, self)}`
    )
  })

/** The messages of a node's storage are about a running node, so only their causes are used. */
const explain = (location: string) => (error: DiskError | StorageError): CommandError => {
  const failure = error._tag === "DiskError" ? error : error.cause as DiskError | undefined
  if (failure === undefined) return new CommandError({ message: error.message })
  const why = failure.reason === "Locked"
    ? "a running node uses it. Choose an empty folder or a new path"
    : StorageFailure.describe(failure.cause)
  return new CommandError({ message: `the data folder ${location} cannot be made: ${why}` })
}
