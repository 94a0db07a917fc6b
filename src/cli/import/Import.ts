/**
 * `raftcache import`: copies the keys of a Redis server into a cluster. With `--follow`, it then
 * copies each key that changes again, until a signal ends it (docs/adr/0029-backup-and-import.md).
 */
import { Effect, Fiber } from "effect"
import * as RedisUrl from "../../live/tls/RedisUrl.js"
import * as Members from "../../node/Members.js"
import { reasonOf } from "../../wire/RespValue.js"
import { CommandError, failOnSignal, onSignal } from "../CommandError.js"
import * as CommandFlags from "../CommandFlags.js"
import * as Flags from "../Flags.js"
import * as ProgressBar from "../ProgressBar.js"
import * as Target from "../Target.js"
import * as Masters from "./Masters.js"
import * as Server from "./Server.js"
import * as Shard from "./Shard.js"
import * as SourceInfo from "./SourceInfo.js"

/** The number of shards that copy a batch at the same time. */
const SHARDS_AT_ONCE = 4

type Import = Effect.Effect.Success<ReturnType<typeof open>>

const print = (stream: NodeJS.WriteStream, line: string): void => {
  ProgressBar.status(process.stderr).show("")
  stream.write(`${line}\n`)
}

/** Runs `work` in a fiber that a signal does not interrupt, but in which time limits work. */
const shielded = (work: Effect.Effect<void, CommandError>) =>
  Effect.forkScoped(Effect.interruptible(work))

export const run = (argv: ReadonlyArray<string>) =>
  Effect.scoped(Effect.gen(function*() {
    const options = yield* Flags.ofCommand(argv, CommandFlags.importing)
    const self = yield* failOnSignal("Nothing was changed")(open(options))
    const { all: { isFollowing, progress }, shards } = self
    const areCopied = yield* Effect.makeLatch()
    let copying = shards.length
    const copied = (): void => void (--copying === 0 && isFollowing && areCopied.unsafeOpen())
    const position = Effect.sync(() => copying > 0 ? ofCopying(progress) : ofFollowing(shards))
    yield* ProgressBar.follow(process.stderr, position)
    const work = yield* shielded(
      Effect.forEach(shards, (shard) => Shard.run(shard, copied), { concurrency: "unbounded" })
    )
    yield* failOnSignal("The cluster has only a part of the keys")(
      Effect.raceFirst(Fiber.join(work), areCopied.await)
    )
    if (isFollowing) {
      print(process.stdout, "Following the source. Stop its writers, then press Ctrl-C.")
      const end = Effect.sync(() => void (progress.isEnding = true))
      yield* onSignal(Fiber.join(work), Effect.zipRight(end, Fiber.join(work)))
    }
    yield* Fiber.join(yield* shielded(finish(self)))
  }))

const ofCopying = ({ done, total }: Shard.Import["progress"]): ProgressBar.Position => ({
  fraction: done / Math.max(1, total),
  text: `${done} of ${total} keys`
})

const ofFollowing = (shards: ReadonlyArray<Shard.Shard>): ProgressBar.Position => ({
  fraction: 1,
  text: `following, ${shards.reduce((sum, { changed }) => sum + changed.size, 0)} keys behind`
})

/** Connects to all servers, and checks all that can be checked before the first write. */
const open = (options: Flags.Values<typeof CommandFlags.importing>) =>
  Effect.gen(function*() {
    const { from, fromTlsCa: caFile, fromTlsCert: certFile, fromTlsKey: keyFile } = options
    const address = RedisUrl.addressOf(from, { tls: { caFile, certFile, keyFile } })
    const target = yield* Target.of(options)
    const cluster = yield* Server.open("the cluster", target)
    const source = yield* Server.open("the source", address)
    // This names a missing password.
    yield* source.ask("PING")
    const ownKeys = yield* SourceInfo.countKeys(cluster)
    const masters = yield* Masters.find(source, address)
    const isRaftcache = yield* requireOtherCluster(source, cluster)
    const all: Shard.Import = {
      cluster: target,
      shards: masters.addresses.length,
      database: from.database,
      isFollowing: options.follow,
      isRaftcache,
      turns: yield* Effect.makeSemaphore(SHARDS_AT_ONCE),
      progress: { done: 0, total: 0, isEnding: false },
      say: (line) => print(process.stderr, line),
      omit: (omission) => {
        all.doubts.add(`what is listed as "not imported" is missing`)
        all.say(`not imported: ${omission}`)
      },
      doubts: new Set()
    }
    const shards = yield* Effect.forEach(masters.addresses, (each) => Shard.open(all, each))
    if (ownKeys !== 0) {
      all.say(`The cluster has ${ownKeys} keys. Those whose names the source lacks will stay.`)
    }
    return { address, all, cluster, evictions: yield* Server.evictionsOf(cluster), masters, shards }
  })

/**
 * An import into its own source would delete a large hash after reading only its first page.
 * Returns whether the source is raftcache.
 */
const requireOtherCluster = (source: Server.Server, cluster: Server.Server) =>
  Effect.gen(function*() {
    const id = yield* Server.clusterIdOf(cluster)
    const sourceId = yield* Server.clusterIdOf(source)
    if (Server.isUnknownCommand(id)) {
      return yield* new CommandError({ message: "--at is not a node of raftcache. Check it" })
    }
    if (Server.isUnknownCommand(sourceId)) return false
    if (id === sourceId) {
      return yield* new CommandError({ message: "--from and --at are the same cluster" })
    }
    if ([id, sourceId].some((reply) => reasonOf(reply) === "Forbidden")) {
      return yield* new CommandError({
        message: "--from and --at may be the same cluster. Allow RAFT STATUS to the users of both"
      })
    }
    return true
  })

const finish = (
  { address, all: { doubts, omit }, cluster, evictions, masters, shards }: Import
): Effect.Effect<void, CommandError> =>
  Effect.gen(function*() {
    if (masters.missing !== undefined) omit(masters.missing)
    if ((yield* Masters.find(shards[0]!.source, address)).layout !== masters.layout) {
      doubts.add("slots of the source have moved meanwhile. Import again when they stand still")
    }
    const size = yield* SourceInfo.countKeys(cluster)
    const evicted = (yield* Server.evictionsOf(cluster)) - evictions
    if (evicted > 0) doubts.add(`the cluster has evicted ${evicted} keys. Raise its --max-memory`)
    const sources = masters.addresses.map(Members.formatAddress).join(", ")
    print(process.stdout, `Imported ${sources}. The cluster has ${size} keys.`)
    if (doubts.size > 0) return yield* new CommandError({ message: [...doubts].join("; ") })
  })
