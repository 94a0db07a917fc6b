/** Chooses the data folder of a node that the command runs. */
import { Cause, Effect } from "effect"
import * as Path from "node:path"
import * as FolderReader from "../live/FolderReader.ts"
import * as NearbyData from "../live/NearbyData.ts"
import * as DataFolder from "../node/log/DataFolder.ts"
import * as ReplacedMark from "../node/log/ReplacedMark.ts"
import type { StorageError } from "../service/Storage.ts"
import { CommandError } from "./CommandError.ts"

export const hasData = (folder: string): Effect.Effect<boolean> =>
  FolderReader.holds(folder, DataFolder.FILE)

const isMarked = (folder: string): Effect.Effect<boolean> =>
  FolderReader.holds(folder, ReplacedMark.FILE)

/** A shutdown that has found the folder replaced must not end with exit code 0. */
export const failIfReplaced =
  (folder: string) =>
  <A, E, R>(node: Effect.Effect<A, E, R>): Effect.Effect<A, E | CommandError, R> =>
    Effect.uninterruptibleMask((restore) =>
      Effect.tapCause(restore(node), (cause) => {
        const message = `${folder} was replaced while the node ran. Put the original folder back`
        return Cause.hasInterruptsOnly(cause)
          ? Effect.when(new CommandError({ message }), isMarked(folder))
          : Effect.void
      })
    )

/** The data folder for `--data given`: itself, or its subfolder `id` if only that has data. */
export const choose = (given: string, id: string): Effect.Effect<string, StorageError> =>
  Effect.gen(function*() {
    const named = Path.join(given, id)
    const [hasOwn, hasNamed] = [yield* hasData(given), yield* hasData(named)]
    if (hasNamed) {
      const [used, other] = hasOwn ? [given, named] : [named, given]
      yield* Effect.logWarning(
        `the node uses the data in ${used}, and not ${other}. Set --data to the folder that is ` +
          (hasOwn ? "meant, and move the other data away" : "meant")
      )
      return used
    }
    if (hasOwn) return given
    if (yield* isMarked(named)) return named
    yield* NearbyData.refuse(given, ({ nodeId }) => nodeId === id)
    return given
  })
