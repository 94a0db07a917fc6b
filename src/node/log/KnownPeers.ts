/**
 * Remembers the incarnation of every peer that has connected to this node, in a file `peers`. The
 * incarnation is a random id of the data folder. A node that lost its data folder has lost its
 * votes and the entries that it acknowledged. If it were accepted under its old id, it could vote
 * twice, and acknowledged writes could be lost. So an id is accepted with one incarnation only,
 * until the cluster has committed its removal.
 *
 * A failure to write this file does not affect the log. The peer that could not be recorded is
 * rejected and may try again.
 */
import { Effect, Schema } from "effect"
import { Disk } from "../../service/Disk.js"
import type { DiskError } from "../../service/Disk.js"
import type { Admission, KnownPeers, StorageError } from "../../service/Storage.js"
import * as JoinCommand from "../JoinCommand.js"
import * as StorageFailure from "./StorageFailure.js"
import * as TextFile from "./TextFile.js"

export const FILE = "peers"

const FORMAT_VERSION = 1

/** Maximum number of removed peers to remember. Beyond it, the oldest are forgotten. */
export const REMOVED_LIMIT = 256

/**
 * What is known of a peer. Its `incarnation` identifies its data folder. `Met`: has connected, but
 * has not been in any committed configuration that this node knows of. `Member`: is in the latest
 * committed configuration. `Left`: was a member and has been removed.
 */
const KnownPeer = Schema.Struct({
  id: Schema.String,
  incarnation: Schema.String,
  standing: Schema.Literal("Met", "Member", "Left")
})

type KnownPeer = typeof KnownPeer.Type

const Contents = Schema.parseJson(Schema.Struct({
  format: Schema.Literal(FORMAT_VERSION),
  /** Index and members of the latest committed configuration that this file reflects. */
  settledIndex: Schema.Int,
  members: Schema.Array(Schema.String),
  /** In order of first contact. Each id occurs once. */
  peers: Schema.Array(KnownPeer)
}))

type Contents = typeof Contents.Type

const noPeers: Contents = { format: FORMAT_VERSION, settledIndex: -1, members: [], peers: [] }

/** Reads the file and returns the operations on it. `self` is this node's id, used in messages. */
export const make = (
  self: string
): Effect.Effect<KnownPeers, DiskError | StorageError, Disk> =>
  Effect.gen(function*() {
    const disk = yield* Disk
    let contents = yield* load(disk)
    const mutex = yield* Effect.makeSemaphore(1)

    /** Rewrites the file. `contents` changes only when the write is durable. */
    const save = (next: Contents): Effect.Effect<void, StorageError> =>
      Effect.gen(function*() {
        yield* TextFile.write(disk, FILE, Contents, next)
        contents = next
      }).pipe(
        Effect.uninterruptible,
        Effect.mapError(StorageFailure.ofPeers(disk.location))
      )

    /**
     * Decides whether to admit a peer, if the recorded data suffices. Returns undefined if the peer
     * must first be recorded, because its id is new or the previous node with this id was removed.
     */
    const decide = (peer: string, incarnation: string): Admission | undefined => {
      const known = contents.peers.find(({ id }) => id === peer)
      if (known === undefined || known.incarnation === incarnation) return known && admitted
      return known.standing === "Left" ? undefined : wrongIncarnation(peer, self)
    }

    const admit = (id: string, incarnation: string): Effect.Effect<Admission, StorageError> =>
      Effect.suspend(() => {
        const admission = decide(id, incarnation)
        if (admission !== undefined) return Effect.succeed(admission)
        const others = contents.peers.filter((known) => known.id !== id)
        const standing = contents.members.includes(id) ? "Member" : "Met"
        const peers: Contents["peers"] = [...others, { id, incarnation, standing }]
        return Effect.as(save({ ...contents, peers }), admitted)
      })

    const membersCommitted: KnownPeers["membersCommitted"] = (index, members) =>
      Effect.suspend(() => {
        if (index <= contents.settledIndex) return Effect.void
        const peers = withMembers(contents, members)
        return save({ ...contents, settledIndex: index, members, peers })
      })

    return {
      admit: (peer, incarnation) =>
        Effect.suspend(() => {
          const admission = decide(peer, incarnation)
          // Answer at once for a known peer. Nothing has to be written for it, so it need not wait
          // while other peers are recorded.
          if (admission !== undefined) return Effect.succeed(admission)
          return mutex.withPermits(1)(admit(peer, incarnation))
        }),
      membersCommitted: (index, members) => mutex.withPermits(1)(membersCommitted(index, members))
    }
  })

/** Reads the file, which does not exist before the first write. */
const load = (disk: Disk["Type"]): Effect.Effect<Contents, DiskError | StorageError> =>
  Effect.gen(function*() {
    if (!(yield* disk.list).includes(FILE)) return noPeers
    return yield* TextFile.read(disk, FILE, FORMAT_VERSION, Contents)
  })

const withMembers = (
  { peers }: Contents,
  members: ReadonlyArray<string>
): ReadonlyArray<KnownPeer> => {
  const next: Array<KnownPeer> = []
  for (const known of peers) {
    const isMember = members.includes(known.id)
    // This id was removed and has been added again, so forget the removed node. The first node that
    // connects with this id is recorded, and from then on only its data folder is accepted.
    if (isMember && known.standing === "Left") continue
    if (isMember) next.push({ ...known, standing: "Member" })
    else next.push(known.standing === "Met" ? known : { ...known, standing: "Left" })
  }
  const left = next.filter(({ standing }) => standing === "Left")
  const forgotten = new Set(left.slice(0, Math.max(0, left.length - REMOVED_LIMIT)))
  return next.filter((known) => !forgotten.has(known))
}

const admitted: Admission = { _tag: "Admitted" }

const wrongIncarnation = (peer: string, self: string): Admission => ({
  _tag: "Refused",
  message: `${peer} has a different data folder than at its first contact with ${self}: the old ` +
    `folder was lost, or a second node has the same id. Run only the node with the old folder. ` +
    `If that folder is lost, replace the node: ${JoinCommand.replace(peer)}`
})
