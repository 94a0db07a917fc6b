/**
 * Remembers the incarnation of every peer that has connected to this node, in a file `peers`. The
 * incarnation is a random id of the data folder. A node that lost its data folder has lost its
 * votes and the entries that it acknowledged. If it were accepted under its old id, it could vote
 * twice, and acknowledged writes could be lost. So an id is accepted with one incarnation only,
 * until the cluster has committed its removal.
 *
 * The same holds for a node that runs on an old copy of its folder. So the file also has the
 * lineage (wire/Lineage.ts) of each peer's last process, and the next one must descend from it.
 *
 * A failure to write this file does not affect the log. A new peer that could not be recorded is
 * rejected and may try again. A known peer is admitted even if the disk is full or hangs.
 */
import { Effect, Fiber, Schema, Semaphore } from "effect"
import type { DiskError } from "../../service/Disk.ts"
import { Disk } from "../../service/Disk.ts"
import type { Admission, KnownPeers, StorageError } from "../../service/Storage.ts"
import * as Lineage from "../../wire/Lineage.ts"
import * as JoinCommand from "../JoinCommand.ts"
import * as StorageFailure from "./StorageFailure.ts"
import * as TextFile from "./TextFile.ts"

export const FILE = "peers"

const FORMAT_VERSION = 1

/** Maximum number of removed peers to remember. Beyond it, the oldest are forgotten. */
export const REMOVED_LIMIT = 256

/** How long a known peer that has restarted waits for the record of its new process. */
export const RECORD_WAIT_MILLIS = 1_000

/**
 * What is known of a peer. Its `incarnation` identifies its data folder. `Met`: has connected, but
 * has not been in any committed configuration that this node knows of. `Member`: is in the latest
 * committed configuration. `Left`: was a member and has been removed.
 */
const KnownPeer = Schema.Struct({
  id: Schema.String,
  incarnation: Schema.String,
  standing: Schema.Literals(["Met", "Member", "Left"]),
  /** The lineage of the last process that was admitted. The files of 0.1.0 have none. */
  lineage: Schema.optional(
    Schema.Struct({ start: Schema.Natural, processes: Schema.Array(Schema.String) })
  ),
  /** Whether an old copy of the folder has connected since. */
  wentBack: Schema.optional(Schema.Literal(true))
})

type KnownPeer = typeof KnownPeer.Type

const Contents = Schema.fromJsonString(Schema.Struct({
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
    const file = new PeersFile(disk, yield* load(disk))
    const exclusively = (yield* Semaphore.make(1)).withPermits(1)
    /** By peer: the last process that was admitted while its record still waits for the disk. */
    const unrecorded = new Map<string, Lineage.Lineage>()

    const admit: KnownPeers["admit"] = (id, incarnation, lineage) => {
      const decideNow = Effect.sync(() => decide(self, file.find(id), incarnation, lineage))
      const record = Effect.flatMap(decideNow, (decision) => {
        if (decision === "New") return Effect.as(file.add(id, incarnation, lineage), admitted)
        const { admission, changed } = decision
        return Effect.as(changed === undefined ? Effect.void : file.update(changed), admission)
      })
      // A node serves while its disk hangs, but not without the peer that may be its next leader.
      const recordOrGoOn = Effect.gen(function*() {
        const forget = Effect.sync(() => unrecorded.get(id) === lineage && unrecorded.delete(id))
        const whole = exclusively(Effect.ensuring(record, forget))
        const recording = yield* Effect.forkChild(whole, { uninterruptible: true })
        yield* Effect.timeoutOption(Fiber.await(recording), RECORD_WAIT_MILLIS)
        const decision = yield* decideNow
        const mayGoOn = recording.pollUnsafe() === undefined &&
          decision !== "New" && decision.admission === admitted &&
          descends(lineage, unrecorded.get(id) ?? lineage)
        if (!mayGoOn) return yield* Fiber.join(recording)
        unrecorded.set(id, lineage)
        return admitted
      })
      return Effect.flatMap(decideNow, (decision) => {
        if (decision === "New") return exclusively(record)
        // Answer at once if nothing has to be written, without waiting while others are recorded.
        const isSettled = decision.changed === undefined && !unrecorded.has(id)
        return isSettled ? Effect.succeed(decision.admission) : recordOrGoOn
      })
    }

    const wentBack: KnownPeers["wentBack"] = (id) =>
      exclusively(Effect.suspend(() => {
        const known = file.find(id)
        // Drop the lineage, because it is that of the old copy.
        return known ? file.update({ ...known, lineage: undefined, wentBack: true }) : Effect.void
      }))

    const membersCommitted: KnownPeers["membersCommitted"] = (index, members) =>
      exclusively(Effect.suspend(() => file.setMembers(index, members)))

    return { admit, wentBack, membersCommitted }
  })

const descends = (lineage: Lineage.Lineage, from: Lineage.Lineage): boolean =>
  ["Same", "Later"].includes(Lineage.relate(lineage, from))

/** The contents of the file, and their changes. Only one change may be in progress. */
class PeersFile {
  readonly #disk: Disk["Service"]
  #contents: Contents

  constructor(disk: Disk["Service"], contents: Contents) {
    this.#disk = disk
    this.#contents = contents
  }

  find(peer: string): KnownPeer | undefined {
    return this.#contents.peers.find(({ id }) => id === peer)
  }

  add(
    id: string,
    incarnation: string,
    lineage: Lineage.Lineage
  ): Effect.Effect<void, StorageError> {
    const { members, peers } = this.#contents
    const standing = members.includes(id) ? "Member" : "Met"
    const others = peers.filter((known) => known.id !== id)
    const added: KnownPeer = { id, incarnation, standing, lineage }
    return this.#save({ ...this.#contents, peers: [...others, added] })
  }

  /**
   * Changes the record of a known peer. If the file cannot be written, the change is kept in memory
   * until the next write: a full disk on this node is no reason to refuse a peer.
   */
  update(changed: KnownPeer): Effect.Effect<void> {
    const peers = this.#contents.peers.map((known) => known.id === changed.id ? changed : known)
    const next = { ...this.#contents, peers }
    return Effect.catch(this.#save(next), ({ message }) => {
      this.#contents = next
      return Effect.logWarning(message)
    })
  }

  setMembers(index: number, members: ReadonlyArray<string>): Effect.Effect<void, StorageError> {
    if (index <= this.#contents.settledIndex) return Effect.void
    const peers = withMembers(this.#contents, members)
    return this.#save({ ...this.#contents, settledIndex: index, members, peers })
  }

  /** Rewrites the file. The contents in memory change when the write is durable. */
  #save(next: Contents): Effect.Effect<void, StorageError> {
    return TextFile.write(this.#disk, FILE, Contents, next).pipe(
      Effect.map(() => void (this.#contents = next)),
      Effect.uninterruptible,
      Effect.mapError(StorageFailure.ofPeers(this.#disk.location))
    )
  }
}

/**
 * `New`: the peer is admitted when its incarnation is stored. Otherwise the answer, and the peer's
 * record if it has to change.
 */
type Decision = "New" | { readonly admission: Admission; readonly changed?: KnownPeer }

const decide = (
  self: string,
  known: KnownPeer | undefined,
  incarnation: string,
  lineage: Lineage.Lineage
): Decision => {
  if (known === undefined) return "New"
  if (known.incarnation !== incarnation) {
    return known.standing === "Left" ? "New" : { admission: wrongIncarnation(known.id, self) }
  }
  const relation = known.lineage ? Lineage.relate(lineage, known.lineage) : "Unknown"
  if (relation === "Same") return { admission: admitted }
  if (relation === "Earlier") return { admission: earlierProcess(known.id, self) }
  // Once a copy has appeared, only a process that descends from the recorded one is admitted.
  // Otherwise the copy would get in by restarting until its lineage no longer shows the fork.
  if (known.wentBack && relation !== "Later") return { admission: oldCopy(known.id, self) }
  if (relation === "Forked") {
    return { admission: oldCopy(known.id, self), changed: { ...known, wentBack: true } }
  }
  return { admission: admitted, changed: { ...known, lineage, wentBack: undefined } }
}

/** Reads the file, which does not exist before the first write. */
const load = (disk: Disk["Service"]): Effect.Effect<Contents, DiskError | StorageError> =>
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

const refused = (
  reason: Extract<Admission, { readonly _tag: "Refused" }>["reason"],
  message: string
): Admission => ({ _tag: "Refused", reason, message })

const wrongIncarnation = (peer: string, self: string): Admission =>
  refused(
    "WrongIncarnation",
    `${peer} has a different data folder than at its first contact with ${self}: the old ` +
      `folder was lost, or a second node has the same id. Run only the node with the old folder. ` +
      `If that folder is lost, replace the node: ${JoinCommand.replace(peer)}`
  )

const oldCopy = (peer: string, self: string): Admission =>
  refused(
    "WentBack",
    `the data folder of ${peer} went back in time: ${self} knows a later state of it. An old ` +
      `copy lacks votes and acknowledged writes. ${JoinCommand.replaceUnlessCopied(peer)}`
  )

const earlierProcess = (peer: string, self: string): Admission =>
  refused(
    "Replaced",
    `${self} has already been connected to a newer instance of ${peer}, as happens if a VM ` +
      `snapshot is restored. ${JoinCommand.replaceUnlessCopied(peer)}`
  )
