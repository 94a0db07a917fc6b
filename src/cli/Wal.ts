/**
 * `raftcache wal`: shows, checks or replays the log in a node's data folder without changing
 * anything, whether or not the node is running.
 */
import { Data, Effect, Result } from "effect"
import * as Path from "node:path"
import * as FolderLock from "../live/FolderLock.ts"
import * as FolderReader from "../live/FolderReader.ts"
import * as LogInspection from "../node/log/LogInspection.ts"
import type { DiskError } from "../service/Disk.ts"
import type { StorageError } from "../service/Storage.ts"
import type { CommandError } from "./CommandError.ts"
import * as CommandFlags from "./CommandFlags.ts"
import * as Flags from "./Flags.ts"
import * as WalReplay from "./WalReplay.ts"
import * as WalText from "./WalText.ts"

/** The log is damaged or cannot be read. */
export class WalError extends Data.TaggedError("WalError")<{ readonly message: string }> {}

const ACTIONS = ["inspect", "verify", "replay", "keys"] as const

const WHILE_RUNNING =
  "the check has failed, but the node runs, and may have replaced a file meanwhile. Do not stop " +
  `it: "raftcache backup" at this node makes it check and repair its files. Then verify ` +
  "again"

const UNKNOWN_LOCK = "the folder has a lock of another user, so this command assumes that its " +
  "node runs. Run it as that user to find out"

export const run = (
  argv: ReadonlyArray<string>
): Effect.Effect<void, Flags.UsageError | WalError> =>
  Effect.gen(function*() {
    const { positionals, given } = yield* Effect.fromResult(Flags.parse(argv, CommandFlags.wal))
    const action = ACTIONS.find((each) => each === positionals[0])
    if (positionals.length !== 1 || action === undefined) {
      const given = positionals.length === 0 ? "" : `, not "${positionals.join(" ")}"`
      return yield* new Flags.UsageError({
        message: `wal takes "inspect", "verify", "replay" or "keys"${given}`
      })
    }
    const options = yield* Flags.read(CommandFlags.wal, given)
    const { from, json, lines, to } = options
    const folder = Path.resolve(options.data)
    if (action === "replay" || action === "keys") {
      yield* Flags.refuseUnused(given, ["from", "lines", "json"], `${action} takes only --to`)
      return yield* WalReplay.run(action, to).pipe(
        Effect.provide(FolderReader.layer(folder)),
        Effect.mapError(unreadable(folder))
      )
    }
    if (action === "verify") {
      yield* Flags.refuseUnused(given, ["from", "to", "lines"], "verify checks the whole log")
    }
    const range = from === undefined && to === undefined
      ? undefined
      : { from: from ?? 1, to: to ?? Number.MAX_SAFE_INTEGER }
    const listing = WalText.makeListing(range, action === "inspect" ? lines : 0)
    const lock = yield* Effect.mapError(FolderLock.stateOf(folder), unreadable(folder))
    if (lock === "Unknown") yield* Effect.logWarning(UNKNOWN_LOCK)
    const isRunning = lock !== "Free"
    const inspection = yield* LogInspection.make(listing.visit).pipe(
      Effect.provide(FolderReader.layer(folder)),
      Effect.mapError(unreadable(folder))
    )
    const report = { location: folder, isRunning, inspection, listing }
    const describe = action === "inspect" ? WalText.inspect : WalText.verify
    const text = json ? WalText.json(action, report) : describe(report)
    // An error ends the process, which would cut off what a slow pipe has not taken yet.
    yield* WalReplay.write(text)
    if (Result.isFailure(inspection.outcome)) {
      const { message, reason } = inspection.outcome.failure
      return yield* new WalError({
        message: isRunning && reason === "Corrupt" ? WHILE_RUNNING : message
      })
    }
  })

const unreadable =
  (folder: string) => (error: CommandError | DiskError | StorageError): WalError => {
    if (error._tag !== "DiskError") return new WalError({ message: error.message })
    const { cause, file, operation } = error
    const why = cause instanceof Error ? cause.message : String(cause)
    return new WalError({
      message:
        `The data folder ${folder} cannot be read (${operation} of ${file}: ${why}). Check ` +
        "that --data is the node's data folder, and that your user may read it."
    })
  }
