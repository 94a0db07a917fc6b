/**
 * Bugs in durability: in the Raft core, in the write-ahead log, and between them.
 */
import type { Mutant } from "./Mutant.ts"

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "D01",
    title: "A follower acknowledges entries before they are durable",
    source: "openraft ee460f37, lni/dragonboat#201",
    file: "raft/replication/AppendHandling.ts",
    find: `  Steps.sendWhenDurable(
    step,
    from,
    { _tag: "AppendAccepted", term: next.term, round: message.round, match: last },
    last
  )`,
    replace: `  Steps.send(step, from, {
    _tag: "AppendAccepted",
    term: next.term,
    round: message.round,
    match: last
  })`
  },
  {
    id: "D02",
    title: "A log write is acknowledged without a sync",
    source: "openraft ee460f37",
    file: "node/log/LogWriter.ts",
    find: `    else this.#disk.appendAndSync(this.#lastSegment().file, frame, written)`,
    replace: `    else this.#disk.appendWithoutSync(this.#lastSegment().file, frame, written)`
  },
  {
    id: "D03",
    title: "The directory is not synced after a new segment is created",
    source: "Pillai et al., OSDI 2014",
    file: "node/log/Segment.ts",
    find: `    yield* disk.sync(file)
    yield* disk.syncDirectory
`,
    replace: `    yield* disk.sync(file)
`
  },
  {
    id: "D06",
    title: "The header of a new segment lacks the term and the vote",
    source: "redisraft 46a6ad0",
    file: "node/log/LogWriter.ts",
    find: "const head = { ...this.#tail, formatVersion: LogRecord.FORMAT_VERSION_MAX }",
    replace:
      "const head = { ...this.#tail, formatVersion: LogRecord.FORMAT_VERSION_MAX, hardState: { term: 0, vote: undefined } }"
  },
  {
    id: "D07",
    title: "Corruption in the middle of the log is taken for a torn write at its end",
    source: "eBay/NuRaft#185",
    file: "wire/LogFrame.ts",
    find: "return damaged(WRONG_CHECKSUM)",
    replace: "return { _tag: \"Torn\" }"
  },
  {
    id: "D08",
    title: "A record with a wrong checksum is accepted",
    source: "redisraft CRC log",
    file: "wire/LogFrame.ts",
    find: "  if (crc32(body) === view.getUint32(offset + BODY_CHECKSUM_AT, true)) {",
    replace: "  if (body.length >= 0) {"
  },
  {
    id: "D10",
    title: "A failed fsync is retried",
    source: "PostgreSQL fsync 2018, Rebello et al., ATC 2020",
    file: "node/log/LogWriter.ts",
    find: `      if (error !== undefined) return done(Exit.fail(this.#fail(error)))
`,
    replace: `      if (error !== undefined) {
        const again = Effect.retry(this.#disk.sync(this.#lastSegment().file), { times: 3 })
        const written = Effect.map(again, () => this.#written(writes, next, frame.length))
        this.#fork(Effect.mapError(written, this.#fail)).addObserver(done)
        return
      }
`,
    test: {
      file: "node/log/WriteAheadLog.medium.test.ts",
      name: "always fails after one sync has failed"
    }
  },
  {
    id: "D11",
    title: "A node keeps running after its disk has failed",
    source: "Rebello et al., ATC 2020",
    file: "node/log/DiskWriter.ts",
    find: `      if (Exit.isSuccess(exit)) {
`,
    replace: `      if (Exit.isExit(exit)) {
`
  },
  {
    id: "D12",
    title: "A write is reported durable before it is",
    source: "openraft ee460f37",
    file: "node/log/DiskWriter.ts",
    find: `      this.#storage.persist(batch, done)
`,
    replace: `      this.#durable(last.seq)
      this.#storage.persist(batch, done)
`
  },
  {
    id: "D13",
    title: "A torn write is not truncated, and later writes follow it",
    source: "analysis",
    file: "node/log/Recovery.ts",
    find: `    if (torn !== undefined) yield* removeTorn(torn)
`,
    replace: `    if (torn !== undefined) yield* Effect.void
`
  },
  {
    id: "D14",
    title: "Recovery treats data that was never synced as durable",
    source: "Pillai et al., OSDI 2014",
    file: "node/log/Recovery.ts",
    find: `    yield* disk.sync(segments[segments.length - 1]!.file)
`,
    replace: ""
  },
  {
    id: "D15",
    title: "The first truncated entry comes back after a restart",
    source: "analysis",
    file: "node/log/Recovery.ts",
    find: "log.entries.truncate(truncateFrom)",
    replace: "log.entries.truncate(truncateFrom + 1)"
  },
  {
    id: "D16",
    title: "The start counter is not durable, and a number is used again",
    source: "analysis",
    file: "node/log/TextFile.ts",
    find: `    yield* disk.rename(temporary, file)
    yield* disk.syncDirectory
`,
    replace: `    yield* disk.rename(temporary, file)
`
  },
  {
    id: "D17",
    title: "The identity file is replaced before the new one is synced",
    source: "Pillai et al., OSDI 2014",
    file: "node/log/TextFile.ts",
    find: `    yield* disk.sync(temporary)
`,
    replace: ""
  },
  {
    id: "D18",
    title: "The recorded size of a segment is too small",
    source: "analysis",
    file: "node/log/LogWriter.ts",
    find: "sizeBytes: sizeBytes + frameBytes,",
    replace: "sizeBytes: sizeBytes + frameBytes - 1,"
  },
  {
    id: "D19",
    title: "A node whose disk has failed neither stops nor reports it",
    source: "analysis",
    file: "node/NodeProgram.ts",
    find: "Cause.hasInterruptsOnly(cause) ? Effect.void : Deferred.failCause(stopped, cause)",
    replace: "cause === undefined ? Effect.void : Effect.void"
  },
  {
    id: "D20",
    title: "A pending write counts for entries that were truncated since",
    source: "analysis",
    file: "raft/Durability.ts",
    find:
      `  next.writes = next.writes.map((write) => write.last < from ? write : { ...write, last: from - 1 })
`,
    replace: "",
    test: {
      file: "raft/Durability.test.ts",
      name: "that completes late does not make entries durable that have been replaced meanwhile"
    }
  },
  {
    id: "D21",
    title: "Truncated entries still count as durable",
    source: "analysis",
    file: "raft/Durability.ts",
    find: `  next.stable = Math.min(next.stable, from - 1)
`,
    replace: ""
  },
  {
    id: "D22",
    title: "Only the last write of a batch is written",
    source: "analysis",
    file: "node/log/LogWriter.ts",
    find: "LogRecord.encodeWrites(this.#writer, records)",
    replace: "LogRecord.encodeWrites(this.#writer, records.slice(-1))"
  },
  {
    id: "D24",
    title: "A message is sent before the term and the vote are durable",
    source: "analysis",
    file: "raft/Durability.ts",
    find: "  const afterSeq = Math.max(next.hardStateSeq, coveringSeq(next, upTo))",
    replace: "  const afterSeq = coveringSeq(next, upTo)"
  },
  {
    id: "D25",
    title: "A deferred message of an older term is sent although it has become false",
    source: "analysis",
    file: "raft/Durability.ts",
    find: "  return message.term === term && (message",
    replace: "  return (message"
  },
  {
    id: "D27",
    title: "A truncation of the log is not written to disk",
    source: "analysis",
    file: "raft/Durability.ts",
    find: `    truncateFrom: truncatedFrom,
`,
    replace: `    truncateFrom: undefined,
`
  },
  {
    id: "D04",
    title: "Only the first write of a batch is reported durable",
    source: "openraft 2af491fb",
    file: "node/log/DiskWriter.ts",
    find: "const last = batch[batch.length - 1]",
    replace: "const last = batch[0]"
  },
  {
    id: "D05",
    title: "The header of a new segment already contains the changes of its first write",
    source: "analysis",
    file: "node/log/LogWriter.ts",
    find: `      const persisting = Effect.andThen(this.#beginSegment(), this.#append(writes))
`,
    replace: `      const { beginning, hardState, lastIndex } = this.#tail
      this.#tail = { ...this.#tail, ...advance(this.#tail, writes) }
      const begun = Effect.map(this.#beginSegment(), () => {
        this.#tail = { ...this.#tail, beginning, hardState, lastIndex }
      })
      const persisting = Effect.andThen(begun, this.#append(writes))
`
  },
  {
    id: "D40",
    title: "A start reads the last segment from the page cache",
    source: "analysis",
    file: "node/log/Recovery.ts",
    find: "(sequence === sequences.at(-1) ? readBack : read)(file)",
    replace: "read(file)",
    test: {
      file: "node/log/Recovery.medium.test.ts",
      name: "drops what a failed sync has left only in the page cache"
    }
  }
]
