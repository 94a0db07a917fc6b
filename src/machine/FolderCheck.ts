/**
 * Decodes the snapshot and the log of a state machine before its node opens the data folder. A
 * process that cannot read them then changes no file, and takes part in no election.
 */
import { Effect } from "effect"
import * as FolderReader from "../live/FolderReader.ts"
import * as NewCluster from "../node/log/NewCluster.ts"
import * as SnapshotFiles from "../node/log/SnapshotFiles.ts"
import { Disk } from "../service/Disk.ts"
import type { StorageError } from "../service/Storage.ts"
import * as Proposal from "../wire/Proposal.ts"
import type { Rules } from "./Definition.ts"
import { orVersionError } from "./MachineService.ts"
import { Replica } from "./Replica.ts"

export const run = <State, Command, Answer>(
  machine: Rules<State, Command, Answer>,
  folder: string
): Effect.Effect<void, StorageError> =>
  Effect.gen(function*() {
    const disk = yield* Disk
    const { clusterId, index, last, snapshot } = yield* NewCluster.read
    // Of the application's code, only the schemas run.
    const replica = new Replica<State, Command, void>({
      ...machine,
      apply: (state) => [state, undefined],
      restore: () => machine.initial
    })
    if (snapshot.id.index > 0) {
      const { add, done } = replica.restore()
      const files = SnapshotFiles.make(disk, clusterId, SnapshotFiles.BLOCK_BYTES)
      // The first part has the sessions of the nodes (node/Applier.ts).
      let parts = 0
      yield* files.load(snapshot, (bytes, from, to) => parts++ > 0 && add(bytes.subarray(from, to)))
      done()
    }
    for (let next = snapshot.id.index + 1; next <= last.index;) {
      for (const entry of yield* index.read(disk, next)) {
        const command = Proposal.commandIn(entry)
        if (command !== undefined) replica.apply(command, entry.index)
        next++
      }
    }
  }).pipe(
    Effect.provide(FolderReader.layer(folder)),
    // The folder is new, in use or damaged. The node reports the last two when it opens the folder.
    Effect.ignore,
    orVersionError
  )
