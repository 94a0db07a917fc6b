/**
 * Bugs in snapshots: their contents, their transfer, log compaction, and the log after an installed
 * snapshot.
 */
import type { Mutant } from "./Mutant.ts"

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "S01",
    title: "The log is compacted before the snapshot is durable",
    source: "openraft Condition::Snapshot",
    file: "raft/snapshots/LogCompaction.ts",
    find: `  step.actions.push({ _tag: "TakeSnapshot", id, configuration })
`,
    replace: `  step.actions.push({ _tag: "TakeSnapshot", id, configuration })
  change(next, { latest: { ...latest, id } })
  compact(step)
`
  },
  {
    id: "S02",
    title: "A snapshot is renamed before it is synced",
    source: "Pillai et al., OSDI 2014",
    file: "node/log/SnapshotFiles.ts",
    find: `    yield* disk.sync(partial)
`,
    replace: ""
  },
  {
    id: "S03",
    title: "A snapshot replaces a log that already contains its last entry",
    source: "camunda/camunda#6092, etcd-io/etcd#1763",
    file: "raft/snapshots/InstallSnapshot.ts",
    find: "id.index <= next.commit || Log.has(next.log, id)",
    replace: "id.index <= next.commit",
    test: {
      file: "raft/Snapshots.test.ts",
      name: "accepts a snapshot that its log already covers without receiving it"
    }
  },
  {
    id: "S04",
    title: "A snapshot does not restore the sessions",
    source: "analysis",
    file: "node/Applier.ts",
    find: "        this.#sessions = sessions ?? Session.make()",
    replace: "        this.#sessions = Session.make()"
  },
  {
    id: "S06",
    title: "An interrupted snapshot transfer is never resumed",
    source: "etcd-io/etcd#110",
    file: "raft/snapshots/SnapshotSending.ts",
    find: "const isStuck = next.now - stream.movedAt >= next.config.electionTimeoutTicks",
    replace: "const isStuck = stream.movedAt < 0"
  },
  {
    id: "S08",
    title: "A loaded snapshot is merged with the old state",
    source: "analysis",
    file: "kv/store/StoreSnapshot.ts",
    find: `  self.unload()
  const loading = new Loading(self)
`,
    replace: `  const loading = new Loading(self)
  for (const { expiresAtMillis, name, revision, usage, value } of self.keys.all()) {
    loading.keys.get(0)!.set(name, value, { expiresAtMillis, revision, usage })
  }
  self.unload()
`
  },
  {
    id: "S13",
    title: "No second snapshot is ever taken",
    source: "openraft d0e245a2",
    file: "raft/snapshots/LogCompaction.ts",
    find: "  change(next, { taking: undefined, failures: 0 })",
    replace: "  change(next, { failures: 0 })"
  },
  {
    id: "S14",
    title: "A snapshot that is older than the state is installed",
    source: "analysis",
    file: "raft/snapshots/InstallSnapshot.ts",
    find: "id.index <= next.commit || Log.has(next.log, id)",
    replace: "Log.has(next.log, id)"
  },
  {
    id: "S15",
    title: "A follower accepts a snapshot before its new log is durable",
    source: "analysis",
    file: "raft/snapshots/InstallSnapshot.ts",
    find: `    { _tag: "AppendAccepted", term: next.term, round, match: index },
    index
`,
    replace: `    { _tag: "AppendAccepted", term: next.term, round, match: index },
    0
`
  },
  {
    id: "S16",
    title: "A snapshot contains later writes",
    source: "analysis",
    file: "kv/memory/Index.ts",
    find: "    if (this.#isOwn[number] === 1) return table\n",
    replace: "    return table\n"
  },
  {
    id: "S17",
    title: "Segments are removed although they contain entries that the log keeps",
    source: "analysis",
    file: "node/log/LogWriter.ts",
    find: "this.#removeSegments(done.base.index)",
    replace: "this.#removeSegments(done.snapshot.id.index)"
  },
  {
    id: "S18",
    title: "The previous snapshot is removed before the log refers to the new one",
    source: "analysis",
    file: "node/log/SnapshotFiles.ts",
    find: `    yield* publish(disk, TAKEN_PARTIAL, snapshot)
`,
    replace: `    yield* publish(disk, TAKEN_PARTIAL, snapshot)
    yield* removeOlder(disk, snapshot)
`
  },
  {
    id: "S19",
    title: "The header of a new segment contains an outdated start of the log",
    source: "analysis",
    file: "node/log/LogWriter.ts",
    find: "const head = { ...this.#tail, formatVersion: LogRecord.FORMAT_VERSION_MAX }",
    replace: `const { beginning } = this.#tail
    const head = { ...this.#tail, formatVersion: LogRecord.FORMAT_VERSION_MAX, beginning: ((this as { first?: unknown }).first ??= beginning) }`
  },
  {
    id: "S20",
    title: "A restarted node does not load its snapshot",
    source: "analysis",
    file: "node/Boot.ts",
    find: `    if (snapshot !== undefined) yield* load(snapshot)
`,
    replace: ""
  },
  {
    id: "S21",
    title: "A node never answers its own writes that a snapshot covers",
    source: "analysis",
    file: "node/Applier.ts",
    find: `        this.#writes.covered(Session.lastOf(this.#sessions, client, epoch))
`,
    replace: `        Session.lastOf(this.#sessions, client, epoch)
`
  },
  {
    id: "S22",
    title: "Entries are compacted that the snapshot does not cover",
    source: "analysis",
    file: "raft/snapshots/LogCompaction.ts",
    find: "trailingFrom(next, latest.id.index)",
    replace: "trailingFrom(next, next.log.last)"
  },
  {
    id: "S25",
    title: "The log refers to a snapshot whose file name is not durable",
    source: "Pillai et al., OSDI 2014",
    file: "node/log/SnapshotFiles.ts",
    find: `    yield* disk.rename(partial, fileOf(snapshot))
    yield* disk.syncDirectory
`,
    replace: `    yield* disk.rename(partial, fileOf(snapshot))
`
  },
  {
    id: "S26",
    title: "A log that a snapshot has replaced comes back with its old entries",
    source: "analysis",
    file: "node/log/Recovery.ts",
    find: "log.entries.restartAfter(base.index)",
    replace: "log.entries.beforeIndex = base.index"
  },
  {
    id: "S27",
    title: "Own writes that a snapshot covers get a made-up reply",
    source: "dgraph-io/dgraph#9626",
    file: "node/requests/SessionWrites.ts",
    find: "write.answer?.({ _tag: \"UnknownOutcome\" })",
    replace: "write.answer?.({ _tag: \"Done\", answer: Uint8Array.of(1), index: sequence })"
  },
  {
    id: "S29",
    title: "The received part of one snapshot is taken for the start of the next",
    source: "libraft snapshot_recv_offset",
    file: "raft/snapshots/InstallSnapshot.ts",
    find: "return isLate ? undefined : { snapshot, term: next.term, round, received: 0 }",
    replace: `return isLate
    ? undefined
    : { snapshot, term: next.term, round, received: incoming?.received ?? 0 }`
  },
  {
    id: "S33",
    title: "A leader postpones its snapshot for as long as a follower lags behind",
    source: "analysis",
    file: "raft/snapshots/LogCompaction.ts",
    find: "hasGrown(state, 1) && !isOverdue(state) &&",
    replace: "hasGrown(state, 1) &&"
  },
  {
    id: "S34",
    title: "A leader postpones its snapshot for a follower that does not respond",
    source: "analysis",
    file: "raft/snapshots/LogCompaction.ts",
    find: "    if (state.now - answeredAt >= state.config.electionTimeoutTicks) return false\n",
    replace: ""
  },
  {
    id: "S35",
    title: "A snapshot that could not be written is never tried again",
    source: "analysis",
    file: "raft/snapshots/LogCompaction.ts",
    find: "retryAt: retryAfter(next, failures)",
    replace: "retryAt: Infinity",
    test: {
      file: "raft/Snapshots.test.ts",
      name: "is retried after a failure, with a growing delay"
    }
  },
  {
    id: "S36",
    title: "A log that starts again after a snapshot keeps old entries that reach further",
    source: "analysis",
    file: "node/log/Recovery.ts",
    find: "log.entries.restartAfter(base.index)",
    replace: "if (log.entries.lastIndex <= base.index) log.entries.restartAfter(base.index)",
    test: {
      file: "node/log/SnapshotFiles.medium.test.ts",
      name: "of another node replaces the whole log"
    }
  },
  {
    id: "S38",
    title: "A leader stops postponing its snapshot while the log is smaller than the last one",
    source: "analysis",
    file: "raft/snapshots/LogCompaction.ts",
    find: "state.snapshots.bytesSince >= state.snapshots.latest.sizeBytes",
    replace: "true",
    test: {
      file: "raft/Snapshots.test.ts",
      name: "postpones it further while the log is smaller than the snapshot that it sends"
    }
  }
]
