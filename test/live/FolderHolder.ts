/**
 * A process for tests that kill it: locks the given folder, prints "held" and waits.
 */
import { Effect } from "effect"
import * as FolderLock from "../../src/live/FolderLock.ts"

FolderLock.acquire(process.argv[2]!).pipe(
  Effect.andThen(Effect.sync(() => process.stdout.write("held\n"))),
  // `Effect.never` would not keep the process alive.
  Effect.andThen(Effect.sleep("1 hour")),
  Effect.scoped,
  Effect.runFork
)
