/** The import of one server: the whole source, or one master of a Redis Cluster. */
import { Effect, Schedule } from "effect"
import type { Scope } from "effect"
import type { Address } from "../../live/RedisClient.js"
import * as Members from "../../node/Members.js"
import type { Value } from "../../wire/RespValue.js"
import type { CommandError } from "../CommandError.js"
import { ChangedKeys, LIMIT_BYTES, track } from "./ChangedKeys.js"
import * as Collections from "./Collections.js"
import { Copier } from "./Copier.js"
import * as Server from "./Server.js"
import * as Source from "./Source.js"
import * as SourceInfo from "./SourceInfo.js"

/** Pause before the next round, if no key has changed. */
const IDLE = "100 millis"

/** After the signal, a round in which keys at most expire must come within this many. */
const LAST_ROUNDS = 10

/** A master sends its replicas something every 10 s (`repl-ping-replica-period`). */
const MASTER_SECONDS = 15

/** What all shards of an import share. */
export interface Import {
  readonly cluster: Address
  readonly shards: number
  readonly isFollowing: boolean
  /** Whether the source is raftcache, whose followers are as current as its leader. */
  readonly isRaftcache: boolean
  /** Bounds the memory of all shards together. */
  readonly turns: Effect.Semaphore
  readonly progress: { done: number; total: number; isEnding: boolean }
  readonly say: (line: string) => void
  readonly omit: (omission: string) => void
  /** What is known to differ from the source, besides the omissions. */
  readonly doubts: Set<string>
}

export interface Shard {
  readonly all: Import
  readonly address: Address
  readonly source: Server.Server
  readonly cluster: Server.Server
  readonly copier: Copier
  readonly changed: ChangedKeys
  /** Waits until `changed` covers all writes so far. */
  readonly awaitChanges: Effect.Effect<void, CommandError>
}

/** Connects to both servers, and checks all that can be checked before the first write. */
export const open = (
  all: Import,
  address: Address
): Effect.Effect<Shard, CommandError, Scope.Scope> =>
  Effect.gen(function*() {
    const cluster = yield* Server.open("the cluster", all.cluster)
    const source = yield* Server.open("the source", address)
    all.progress.total += Number(yield* source.ask("DBSIZE"))
    const { isFollowing, omit: report } = all
    const readers = (yield* Server.hasDataTypes(cluster)) ? Collections.readers : new Map()
    const reading = yield* Source.make(source, readers)
    const copier = new Copier({ source: reading, cluster, report, isFollowing })
    const changed = new ChangedKeys(LIMIT_BYTES / all.shards)
    const awaitChanges = isFollowing ? (yield* track(address, changed)).awaitChanges : Effect.void
    return { all, address, source, cluster, copier, changed, awaitChanges }
  })

/** Imports the shard. With `--follow`, calls `copied` in between, and ends after `isEnding`. */
export const run = (self: Shard, copied: () => void): Effect.Effect<void, CommandError> =>
  Effect.gen(function*() {
    const { address, all, copier, source } = self
    if (!all.isFollowing) yield* awaitMaster(self)
    const before = yield* SourceInfo.read(source)
    yield* copyAll(self)
    copied()
    if (all.isFollowing) yield* follow(self, before)
    const after = yield* SourceInfo.read(source)
    if (!all.isFollowing && SourceInfo.wasWritten(before, after)) {
      all.doubts.add("the source was written meanwhile. Stop its writers first, or use --follow")
    }
    if (!all.isRaftcache && SourceInfo.isCutOff(after)) all.doubts.add(cutOff(self))
    copier.reportRefused()
    for (const other of SourceInfo.otherData(after, address.database ?? 0)) all.omit(other)
  })

const cutOff = ({ address }: Shard): string =>
  `${Members.formatAddress(address)} is a replica that does not hear from its master, so its ` +
  "data may be outdated. Import from the master"

/** Waits until a replica hears from its master, because a broken link counts as up for a minute. */
const awaitMaster = (self: Shard): Effect.Effect<void, CommandError> =>
  Effect.gen(function*() {
    if (self.all.isRaftcache) return
    const read = SourceInfo.read(self.source, "replication")
    const first = yield* read
    const offset = SourceInfo.offsetOf(first)
    if (offset === undefined) return
    const isSettled = (info: SourceInfo.Info): boolean =>
      SourceInfo.isCutOff(info) || SourceInfo.offsetOf(info) !== offset
    const schedule = Schedule.upTo(Schedule.spaced(IDLE), `${MASTER_SECONDS} seconds`)
    if (!isSettled(first)) self.all.say("The source is a replica. Waiting to hear from its master.")
    yield* Effect.repeat(read, { until: isSettled, schedule })
    const last = yield* read
    if (SourceInfo.isCutOff(last) || !isSettled(last)) self.all.doubts.add(cutOff(self))
  })

const copy = ({ all, copier }: Shard, names: ReadonlyArray<Value>) =>
  all.turns.withPermits(1)(copier.copy(names))

/** Changed keys are copied in between, so that few wait. */
const copyAll = (self: Shard) =>
  Server.scan(self.source, (names) => {
    self.all.progress.done += names.length
    return copy(self, [...names, ...self.changed.take(Server.PAGE_KEYS)])
  })

/** Begins anew, because it is unknown which keys have changed. */
const copyAgain = (self: Shard) =>
  Effect.gen(function*() {
    const { all, changed, cluster, copier, source } = self
    all.say("The source was flushed or swapped, or its changes were lost. Copying it again.")
    changed.clear()
    copier.forgetRefused()
    // This deletes the keys that the source lacks. PING keeps its connection from being idle.
    yield* Server.scan(cluster, (names) =>
      Effect.zipRight(
        source.ask("PING"),
        copy(self, names.filter((key) => copier.hasWritten(key)))
      ))
    yield* copyAll(self)
  })

const follow = (self: Shard, first: SourceInfo.Info) =>
  Effect.gen(function*() {
    const { all, awaitChanges, changed, copier, source } = self
    let known = first
    /** Copies what has changed so far. Returns whether that was more than the expiry of keys. */
    const round = Effect.gen(function*() {
      const info = yield* SourceInfo.read(source, ...SourceInfo.WATCHED)
      // A replica that loads a new copy from its master does not report its keys either.
      const isBack = !all.isRaftcache && SourceInfo.isCutOff(known) && !SourceInfo.isCutOff(info)
      if (isBack || SourceInfo.swapsOf(info) !== SourceInfo.swapsOf(known)) changed.addAll()
      known = info
      yield* awaitChanges
      if (changed.isIncomplete) return yield* Effect.as(copyAgain(self), true)
      const { changes } = copier
      for (let left = changed.size; left > 0; left -= Server.PAGE_KEYS) {
        yield* copy(self, changed.take(Server.PAGE_KEYS))
      }
      return copier.changes > changes
    })
    while (!all.progress.isEnding) if (!(yield* round)) yield* Effect.sleep(IDLE)
    yield* awaitMaster(self)
    // The source does not report the changes of consumer groups, such as XREADGROUP and XACK.
    yield* Server.scan(source, (names) => copy(self, names), "TYPE", "stream")
    for (let rounds = 0; rounds < LAST_ROUNDS; rounds++) if (!(yield* round)) return
    all.doubts.add("the source is still being written. Stop its writers before you end --follow")
  })
