/**
 * A `Storage` that persists nothing, for a single-node cluster whose data may be lost when the
 * process ends. A member of a larger cluster must not use it, because it would forget its votes.
 */
import { Effect, Exit, Layer } from "effect"
import * as Configurations from "../../raft/Configuration.ts"
import * as EntryIds from "../../raft/EntryId.ts"
import type { KnownPeers, Snapshots, VotePromise } from "../../service/Storage.ts"
import { Storage } from "../../service/Storage.ts"
import * as DataFolder from "./DataFolder.ts"

/**
 * Stores nothing. Snapshots are never sent or restored, and taking one only allows the log to be
 * compacted.
 */
const noSnapshots: Snapshots = {
  save: (id, configuration) => Effect.succeed({ id, configuration, sizeBytes: 0, checksum: 0 }),
  store: () => Effect.void,
  finish: () => Effect.void,
  read: () => Effect.succeed(new Uint8Array(0)),
  load: () => Effect.void
}

/** Accepts every peer and remembers none, because a single node has no peers. */
const noKnownPeers: KnownPeers = {
  admit: () => Effect.succeed({ _tag: "Admitted" }),
  wentBack: () => Effect.void,
  membersCommitted: () => Effect.void
}

/** Saves nothing. A vote promise matters only after a restart, and this node never restarts. */
const noVotePromise: VotePromise = { millis: () => 0, save: () => Effect.void }

export const layer = (nodeId: string): Layer.Layer<Storage> =>
  Layer.effect(
    Storage,
    Effect.gen(function*() {
      const clusterId = yield* DataFolder.drawIncarnation
      const incarnation = yield* DataFolder.drawIncarnation
      return Storage.of({
        recovered: {
          identity: { clusterId, nodeId, incarnation },
          start: 1,
          lineage: { start: 1, processes: [incarnation] },
          isBlank: true,
          hardState: { term: 0, vote: undefined },
          mayLackEntries: false,
          bootstrap: Configurations.bootstrap([nodeId]),
          snapshot: undefined,
          base: EntryIds.zero,
          entries: [],
          memory: []
        },
        releaseLog: () => {},
        persist: (_, done) => done(Exit.void),
        readEntries: () => Effect.die(new Error("a node without a disk must keep its whole log")),
        snapshots: noSnapshots,
        knownPeers: noKnownPeers,
        votePromise: noVotePromise,
        hasRejoined: Effect.void
      })
    })
  )
