/**
 * `raftcache recover`: makes a new cluster of one node from the data of a surviving node, after a
 * majority of the old cluster is permanently lost, or without the entries from `--before` on.
 * Without `--force` it changes nothing, and only reports which members still answer and what may be
 * lost.
 */
import { Data, Effect, Result } from "effect"
import * as Path from "node:path"
import { isVerdict } from "../kv/scripts/Trial.ts"
import * as FolderLock from "../live/FolderLock.ts"
import * as FolderReader from "../live/FolderReader.ts"
import * as NodeDisk from "../live/NodeDisk.ts"
import * as ShellCommand from "../live/ShellCommand.ts"
import * as TcpProbe from "../live/tcp/TcpProbe.ts"
import * as JoinCommand from "../node/JoinCommand.ts"
import * as DataFolder from "../node/log/DataFolder.ts"
import * as NewCluster from "../node/log/NewCluster.ts"
import * as StorageFailure from "../node/log/StorageFailure.ts"
import type { Configuration } from "../raft/Configuration.ts"
import * as Configurations from "../raft/Configuration.ts"
import * as Quorum from "../raft/election/Quorum.ts"
import type { Entry } from "../raft/Entry.ts"
import type { Index } from "../raft/EntryId.ts"
import type { NewMember } from "../raft/Event.ts"
import type { DiskError } from "../service/Disk.ts"
import { Disk } from "../service/Disk.ts"
import * as Members from "../service/Members.ts"
import type { StorageError } from "../service/Storage.ts"
import * as Proposal from "../wire/Proposal.ts"
import * as CommandFlags from "./CommandFlags.ts"
import * as Flags from "./Flags.ts"

/** Recovery was refused or is not possible. Nothing was changed. */
export class RecoverError extends Data.TaggedError("RecoverError")<{
  readonly message: string
}> {}

interface OtherVoter {
  readonly id: string
  readonly address: string
  /** Why the member does not answer; `undefined` if it answers. */
  readonly failure: string | undefined
}

export const run = (argv: ReadonlyArray<string>) =>
  Effect.gen(function*() {
    const options = yield* Flags.ofCommand(argv, CommandFlags.recover)
    const [from, to] = [Path.resolve(options.data), Path.resolve(options.to)]
    if (!(yield* FolderReader.holds(from, DataFolder.FILE))) {
      return yield* new RecoverError({
        message: `${from} does not contain the data of a node, or this user may not read it`
      })
    }
    yield* Effect.scoped(Effect.gen(function*() {
      const lock = yield* FolderLock.stateOf(from)
      if (lock === "Held") return yield* inUse(from)
      // Keep the folder locked until everything is done, so that its node cannot start in the
      // meantime.
      const isLocked = yield* FolderLock.acquireIfWritable(from)
      const source = yield* Effect.provide(Disk, FolderReader.layer(from))
      const survivor = yield* Effect.provideService(NewCluster.read, Disk, source)
      if (!isLocked) yield* requireSilent(from, survivor, lock === "Unknown")
      const self = yield* memberOf(survivor, options.listen)
      const others = yield* probeOthers(survivor)
      const { before, force } = options
      if (before !== undefined) yield* requireInLog(survivor, before)
      let created: DataFolder.DataFolder | undefined = undefined
      yield* options.json
        ? Effect.addFinalizer(() => print(toJson(from, survivor, others, created)))
        : print(describe(from, survivor, others, before))
      yield* before === undefined
        ? requireLostMajority(survivor, others, force)
        : requireStopped(others, force)
      const old = { ...survivor, keeps: keepsBefore(before ?? Infinity) }
      const target = NodeDisk.layer(to)
      created = yield* Effect.provide(NewCluster.make(old, source, self), target).pipe(
        Effect.mapError(explainErrors(to))
      )
      if (!options.json) yield* print(nextSteps(to, created, self))
    })).pipe(Effect.mapError(explainErrors(from)))
  })

const inUse = (location: string): RecoverError =>
  new RecoverError({
    message: `the data folder ${location} is in use: its node still runs. Stop it, then ` +
      "run this command again"
  })

/**
 * Fails if the folder's own node answers. The lock of a running node cannot be seen through every
 * mount, such as an overlay, and another user cannot test it.
 */
const requireSilent = (
  location: string,
  { configuration, folder }: NewCluster.Survivor,
  hasUnknownLock: boolean
): Effect.Effect<void, RecoverError> => {
  const address = configuration.addresses[folder.nodeId] ?? ""
  return Effect.flatMap(TcpProbe.probe(folder, folder.nodeId, address), (failure) => {
    if (failure === undefined) {
      return new RecoverError({
        message: `the data folder ${location} may be in use: a node answers at its address ` +
          `${address}. If that node runs on this folder, stop it. Otherwise copy the folder to a ` +
          "writable disk, and recover from the copy"
      })
    }
    if (!hasUnknownLock || failure.includes("ECONNREFUSED")) return Effect.void
    return new RecoverError({
      message: `the node of ${location} may still run: this user may not test its lock, and ` +
        `${address} cannot be reached (${failure}). Run this command as root, or stop the node ` +
        "and recover from a copy of the folder's regular files"
    })
  })
}

/** The only member of the new cluster. It keeps its address unless `--listen` names another one. */
const memberOf = (
  { configuration, folder: { nodeId: id } }: NewCluster.Survivor,
  listen: string | undefined
) => {
  const address = listen ?? configuration.addresses[id] ?? ""
  return Result.match(Members.parseMember(`${id}=${address}`), {
    onFailure: (why) => new Flags.UsageError({ message: `--listen: ${why}` }),
    onSuccess: (member) => Effect.succeed(Members.toNew(member))
  })
}

const probeOthers = ({ configuration, folder }: NewCluster.Survivor) =>
  Effect.forEach(
    Configurations.voters(configuration).filter((id) => id !== folder.nodeId),
    (id): Effect.Effect<OtherVoter> => {
      const address = configuration.addresses[id] ?? ""
      return Effect.map(
        TcpProbe.probe(folder, id, address),
        (failure) => ({ id, address, failure })
      )
    },
    { concurrency: "unbounded" }
  )

const toJson = (
  location: string,
  { clusterId, folder, last, snapshot }: NewCluster.Survivor,
  others: ReadonlyArray<OtherVoter>,
  created: DataFolder.DataFolder | undefined
): string =>
  JSON.stringify({
    folder: location,
    node_id: folder.nodeId,
    cluster_id: clusterId,
    snapshot_index: snapshot.id.index,
    last_index: last.index,
    last_term: last.term,
    other_voters: others.map((voter) => ({ ...voter, reachable: voter.failure === undefined })),
    new_cluster_id: created?.clusterId ?? null
  }) + "\n"

const describe = (
  location: string,
  { configuration, folder: { nodeId }, last }: NewCluster.Survivor,
  others: ReadonlyArray<OtherVoter>,
  before: Index | undefined
): string =>
  [
    `${location}: node ${nodeId} of ${Configurations.describe(configuration)}, entries up to ` +
    `${last.index} (term ${last.term})`,
    ...others.map(({ address, failure, id }) =>
      failure === undefined
        ? `${id} at ${address} answers`
        : `${id} at ${address} does not answer: ${failure}`
    ),
    before === undefined
      ? `The new cluster keeps all entries of this node, up to entry ${last.index}, ` +
        "committed or not."
      : `The new cluster leaves out the entries from ${before} on, ${last.index - before + 1} in ` +
        "all. Their writes will be lost, even if they were acknowledged.",
    "Writes that this node lacks will be lost, even if they were acknowledged.",
    "Revisions and fencing tokens will continue at numbers of 16 digits, above all old ones.",
    ""
  ].join("\n")

/**
 * Says what to do if a majority runs but elects no leader. This can happen after a power cut,
 * unless the sync mode is `always` (raft/election/Rejoining.ts).
 */
const lostPowerHint = (
  configuration: Configuration,
  others: ReadonlyArray<OtherVoter>
): string =>
  Configurations.syncMode(configuration) === "always" ||
    others.every(({ failure }) => failure === undefined)
    ? ""
    : ". After a power cut, an election may need all members. If no leader is elected and " +
      "a member is permanently lost, stop all members and run this command again"

/**
 * Fails unless a majority of the voters is lost and the operator has confirmed it with `--force`.
 */
const requireLostMajority = (
  { configuration, folder: { nodeId } }: NewCluster.Survivor,
  others: ReadonlyArray<OtherVoter>,
  force: boolean
): Effect.Effect<void, RecoverError> => {
  const alive = others.filter(({ failure }) => failure === undefined).map(({ id }) => id)
  const votes = Object.fromEntries([nodeId, ...alive].map((id) => [id, true]))
  if (Quorum.voteResult(configuration, votes) === "Won") {
    return new RecoverError({
      message: alive.length === 0
        ? `no recovery is needed, because ${nodeId} is the only voter. Start it`
        : `no recovery is needed, because ${nodeId} and ${alive.join(" and ")} are a quorum. ` +
          `Start ${nodeId}, and no data will be lost${lostPowerHint(configuration, others)}`
    })
  }
  if (force) return Effect.void
  return new RecoverError({
    message: "nothing was changed, because --force is missing. If a member that does not answer " +
      "can be started with its data, start it instead. If all unreachable members are " +
      "permanently lost, run this again with --force, on the survivor that has the newest log: " +
      "the highest term, and among those the most entries"
  })
}

/** A later verdict stays, because it decides a script that stays. It changes nothing else. */
const keepsBefore = (before: Index) => (entry: Entry): boolean => {
  if (entry.index < before) return true
  const command = Proposal.commandIn(entry)
  return command !== undefined && isVerdict(command)
}

const requireInLog = (
  { last, snapshot: { id } }: NewCluster.Survivor,
  before: Index
): Effect.Effect<void, RecoverError> => {
  if (before > id.index && before <= last.index) return Effect.void
  return new RecoverError({
    message: before <= id.index
      ? `entry ${before} cannot be left out, because the snapshot of this node covers all ` +
        `entries up to ${id.index}. Try the folder of another node, or restore a backup`
      : `this node has no entry ${before}: its log ends at entry ${last.index}. Check --before, ` +
        "or take the folder of another node"
  })
}

const requireStopped = (
  others: ReadonlyArray<OtherVoter>,
  force: boolean
): Effect.Effect<void, RecoverError> => {
  const alive = others.filter(({ failure }) => failure === undefined).map(({ id }) => id)
  if (alive.length === 0 && force) return Effect.void
  return new RecoverError({
    message: alive.length > 0
      ? `nothing was changed, because the old cluster still runs. Stop ${alive.join(" and ")}`
      : "nothing was changed, because --force is missing. Add it to discard these entries"
  })
}

export const nextSteps = (
  location: string,
  { clusterId }: DataFolder.DataFolder,
  self: NewMember
) =>
  [
    `Created the cluster ${clusterId} in ${location}, with ${self.id} as its only member. ` +
    "Members of the old cluster cannot connect to it.",
    `Start it: ${startCommand(location, self)}`,
    `Then add new nodes: ${JoinCommand.joinAs("NEW")}`,
    "Give each node your usual flags, too, such as those for the secret and the password.",
    ""
  ].join("\n")

/** With `--peers`, the command would found another cluster if the folder were ever lost. */
const startCommand = (location: string, { address, id }: NewMember): string =>
  ShellCommand.of(["raftcache", "--id", id, "--listen", address, "--data", location])

const print = (text: string) => Effect.sync(() => void process.stdout.write(text))

const explainErrors =
  (location: string) =>
  <E extends { readonly _tag: string }>(
    error: E | DiskError | StorageError
  ): Exclude<E, DiskError> | StorageError | RecoverError => {
    if (error._tag !== "DiskError") return error as Exclude<E, DiskError> | StorageError
    const failure = error as DiskError
    if (failure.reason === "ReadOnly" && failure.operation === "read") {
      const why = StorageFailure.describe(failure.cause)
      return new RecoverError({
        message: `a file cannot be read (${why}). Run this command as a user who may read it`
      })
    }
    return failure.reason === "Locked"
      ? inUse(location)
      : StorageFailure.fromDisk(location)(failure)
  }
