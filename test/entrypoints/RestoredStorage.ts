/**
 * In the project `restored` of vitest, this module takes the place of EphemeralStorage.ts. Each
 * node in memory then starts as the first node after `restore` or `recover` does, and its log
 * indexes, revisions and tokens have 16 digits. test/process/Restored.slow.test.ts uses the real
 * commands.
 */
import { Effect, Layer } from "effect"
import * as IndexBump from "../../src/node/IndexBump.ts"
import * as EphemeralStorage from "../../src/node/log/EphemeralStorage.ts"
import type { Snapshots } from "../../src/service/Storage.ts"
import { Storage } from "../../src/service/Storage.ts"

const keepingFirst = (none: Snapshots): Snapshots => {
  let kept: ReadonlyArray<Uint8Array> | undefined
  return {
    ...none,
    save: (id, configuration, parts) => {
      // Only the first snapshot is loaded. It has no keys, and so no long parts.
      kept ??= Array.from(parts, (part) => Uint8Array.from(part as Uint8Array))
      return none.save(id, configuration, parts)
    },
    load: (_, add) => Effect.sync(() => kept!.forEach((part) => add(part, 0, part.length)))
  }
}

export const layer = (nodeId: string): Layer.Layer<Storage> =>
  Layer.effect(
    Storage,
    Storage.useSync((storage) => ({
      ...storage,
      recovered: { ...storage.recovered, bumpIndexTo: IndexBump.target(0, Date.UTC(2200)) },
      snapshots: keepingFirst(storage.snapshots)
    }))
  ).pipe(Layer.provide(EphemeralStorage.layer(nodeId)))
