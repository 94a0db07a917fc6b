/**
 * Keeps a node from beginning an empty cluster beside its data, as when a service is given the
 * parent of the folder with which the node was started by hand. Folders beside the given one do not
 * count, because a rescue moves the old data there.
 */
import { Effect } from "effect"
import { readdir } from "node:fs/promises"
import * as Path from "node:path"
import * as DataFolder from "../node/log/DataFolder.ts"
import { StorageError } from "../service/Storage.ts"
import * as FolderReader from "./FolderReader.ts"

/** Fails if the parent or a direct subfolder of the new folder `path` has data that `isOwn`. */
export const refuse = (
  path: string,
  isOwn: (found: DataFolder.DataFolder) => boolean
): Effect.Effect<void, StorageError> =>
  Effect.gen(function*() {
    const names = yield* Effect.promise(() => readdir(path).catch(() => []))
    for (const folder of [Path.join(path, ".."), ...names.map((name) => Path.join(path, name))]) {
      const found = yield* Effect.option(
        Effect.provide(DataFolder.read, FolderReader.layer(folder))
      )
      if (found._tag === "None" || !isOwn(found.value)) continue
      return yield* new StorageError({
        reason: "Foreign",
        message: `${path} has no data, but ${folder} has the data of ${found.value.nodeId}. The ` +
          `node does not start without it. Set --data (option data) to ${folder}. To start ` +
          "empty, move that data away, or choose a folder that is neither inside nor above it"
      })
    }
  })
