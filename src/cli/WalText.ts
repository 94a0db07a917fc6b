/**
 * The output of `raftcache wal`: a line for each record and each entry, or one JSON document for
 * programs.
 */
import { Result } from "effect"
import * as CommandText from "../kv/CommandText.ts"
import type * as LogInspection from "../node/log/LogInspection.ts"
import * as SnapshotFiles from "../node/log/SnapshotFiles.ts"
import type { HardState } from "../raft/Action.ts"
import * as Configurations from "../raft/Configuration.ts"
import type { Entry } from "../raft/Entry.ts"
import * as Entries from "../raft/Entry.ts"
import type { Index } from "../raft/EntryId.ts"
import type * as LogRecord from "../wire/LogRecord.ts"
import * as Proposal from "../wire/Proposal.ts"

/** The log indexes to show, both inclusive. */
export interface Range {
  readonly from: Index
  readonly to: Index
}

export interface Listing {
  readonly visit: LogInspection.Visit
  readonly records: ReadonlyArray<RecordLines>
  /** Returns the number of lines that there would be without `limitLines`. */
  readonly lines: () => number
  readonly limitLines: number
}

const RECORDS = { Head: "start of the file", Writes: "changes" } as const

const ENTRIES: Readonly<Record<Entry["kind"], string>> = {
  Noop: "empty entry of a new leader",
  Command: "command",
  Configuration: "members"
}

interface RecordLines {
  readonly file: string
  readonly offset: number
  readonly bytes: number
  readonly kind: keyof typeof RECORDS
  readonly parts: Array<PartLines>
}

/** One part of a record: the state at the start of a segment file, or one write to the log. */
interface PartLines {
  readonly afterIndex?: Index
  readonly truncateFrom?: Index
  readonly begins?: BeginsLine
  readonly hardState?: HardState
  readonly entries: Array<EntryLine>
}

/** From this record on, the log begins with this snapshot (`Beginning` in wire/LogRecord.ts). */
interface BeginsLine {
  readonly file: string
  readonly upTo: Index
  /** Entries up to this index are compacted: they are no longer in the log. */
  readonly baseIndex: Index
  readonly isAnew: boolean
}

interface EntryLine {
  readonly index: Index
  readonly term: number
  readonly kind: Entry["kind"]
  readonly bytes: number
  readonly command: string | undefined
}

/**
 * Collects the records and entries to show, at most `limitLines`. With a range, collects only the
 * entries in the range, and the records that contain, truncate or compact those entries.
 */
export const makeListing = (range: Range | undefined, limitLines: number): Listing => {
  const records: Array<RecordLines> = []
  let lines = 0
  const { from, to } = range ?? { from: 0, to: Infinity }
  const visit: LogInspection.Visit = ({ file }, record, offset, bytes) => {
    const parts = partsOf(record).map((part) => ({
      ...part,
      entries: part.entries.filter(({ index }) => index >= from && index <= to)
    }))
    const isShown = range === undefined ||
      parts.some((part) =>
        part.entries.length > 0 || (part.truncateFrom ?? Infinity) <= to ||
        record._tag === "Writes" && (part.begins?.baseIndex ?? 0) >= from
      )
    if (!isShown) return
    lines += 1
    const shown: RecordLines = { file, offset, bytes, kind: record._tag, parts: [] }
    if (lines <= limitLines) records.push(shown)
    for (const part of parts) {
      const remainingLines = Math.max(0, limitLines - lines)
      lines += part.entries.length
      shown.parts.push({ ...part, entries: part.entries.slice(0, remainingLines).map(lineOf) })
    }
  }
  return { visit, records, lines: () => lines, limitLines }
}

type Part = Omit<PartLines, "entries"> & { readonly entries: ReadonlyArray<Entry> }

const partsOf = (record: LogRecord.Head | LogRecord.Writes): ReadonlyArray<Part> => {
  if (record._tag === "Writes") return record.writes.map(partOf)
  const { beginning, hardState, lastIndex } = record
  const begins = beginning.snapshot.id.index === 0 ? {} : { begins: beginsOf(beginning, false) }
  return [{ afterIndex: lastIndex, ...begins, hardState, entries: [] }]
}

const partOf = (write: LogRecord.Write): Part => {
  if (write._tag === "Begins") return { begins: beginsOf(write, write.isAnew), entries: [] }
  const { append, hardState, truncateFrom } = write
  return {
    ...(truncateFrom === undefined ? {} : { truncateFrom }),
    ...(hardState === undefined ? {} : { hardState }),
    entries: append
  }
}

const beginsOf = ({ base, snapshot }: LogRecord.Beginning, isAnew: boolean): BeginsLine => ({
  file: SnapshotFiles.fileOf(snapshot),
  upTo: snapshot.id.index,
  baseIndex: base.index,
  isAnew
})

/** Names the command of the cache in an entry, if it has one. */
export const commandOf = (entry: Entry): string | undefined => {
  const command = Proposal.commandIn(entry)
  return command && CommandText.describe(command, true)
}

const lineOf = (entry: Entry): EntryLine => ({
  index: entry.index,
  term: entry.term,
  kind: entry.kind,
  bytes: Entries.sizeBytes(entry) - Entries.OVERHEAD_BYTES,
  command: commandOf(entry)
})

export interface Report {
  readonly location: string
  readonly isRunning: boolean
  readonly inspection: LogInspection.Inspection
  readonly listing: Listing
}

export const inspect = (report: Report): string => {
  const { listing, inspection: { segments } } = report
  const body = segments.flatMap((segment) => [
    describeSegment(segment),
    ...listing.records.filter(({ file }) => file === segment.file).flatMap(describeRecord)
  ])
  const hidden = listing.lines() - listing.limitLines
  if (hidden > 0) {
    body.push(
      `${hidden} more lines: --lines ${listing.lines()} shows all, --from and --to show a part`
    )
  }
  return [...head(report), ...body, ...verdict(report), ""].join("\n")
}

export const verify = (report: Report): string =>
  [...head(report), ...report.inspection.segments.map(describeSegment), ...verdict(report), ""]
    .join("\n")

const head = (
  { isRunning, location, inspection: { folder, outcome } }: Report
): ReadonlyArray<string> => [
  `${location}: node ${folder.nodeId}${ofMembers(outcome)}`,
  `cluster ${folder.clusterId}, incarnation ${folder.incarnation}, start ${folder.start}, ` +
  `format ${folder.format}`,
  ...(isRunning ? [RUNNING] : [])
]

/** Describes the members, which are known only if the log is undamaged. */
const ofMembers = (outcome: LogInspection.Inspection["outcome"]): string => {
  if (Result.isFailure(outcome)) return ""
  const members = Configurations.describe(outcome.success.configuration)
  return members === "" ? " (no members are known yet)" : ` of ${members}`
}

const RUNNING = "a node is running on this folder: the log may change while it is being read"

const describeSegment = (segment: LogInspection.Segment): string => {
  const { file, firstIndex, lastIndex, records, sizeBytes } = segment
  const entries = firstIndex === undefined ? "no entries" : `entries ${firstIndex} to ${lastIndex}`
  return `${file}  ${many(sizeBytes, "byte")}, ${many(records, "record")}, ${entries}`
}

const many = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? "" : "s"}`

const describeRecord = ({ bytes, kind, offset, parts }: RecordLines): ReadonlyArray<string> => [
  `  byte ${offset}  ${RECORDS[kind]}, ${bytes} bytes`,
  ...parts.flatMap(({ afterIndex, begins, entries, hardState, truncateFrom }) => [
    ...(afterIndex === undefined || afterIndex === 0 ? [] : [`    follows entry ${afterIndex}`]),
    ...(truncateFrom === undefined ? [] : [`    removes entries from ${truncateFrom} on`]),
    ...(begins === undefined ? [] : [`    ${describeBegins(begins)}`]),
    ...entries.map((each) =>
      `    entry ${each.index}  term ${each.term}  ${ENTRIES[each.kind]}  ${each.bytes} bytes` +
      (each.command === undefined ? "" : `  ${each.command}`)
    ),
    ...(hardState === undefined ? [] : [`    ${describeHardState(hardState)}`])
  ])
]

const describeBegins = ({ baseIndex, file, isAnew, upTo }: BeginsLine): string =>
  isAnew
    ? `replaces the whole log by the leader's snapshot ${file}, which ends at entry ${upTo}`
    : `has snapshot ${file} up to entry ${upTo}${withoutEntries(baseIndex)}`

const withoutEntries = (baseIndex: Index): string =>
  baseIndex === 0 ? "" : `; entries up to ${baseIndex} are not in the log`

const describeHardState = ({ term, vote }: HardState): string =>
  `term ${term}, ${vote === undefined ? "no vote" : `vote for ${vote}`}`

const verdict = ({ isRunning, inspection }: Report): ReadonlyArray<string> => {
  const position = stop(inspection)
  if (Result.isFailure(inspection.outcome)) {
    return [`not sound${position === undefined ? "" : `: ${position.file}, byte ${position.byte}`}`]
  }
  const { baseIndex, hardState, lastEntry, snapshot, torn } = inspection.outcome.success
  const { bytes, records } = totals(inspection)
  const last = lastEntry.index === 0
    ? "no entries"
    : `last entry ${lastEntry.index} of term ${lastEntry.term}`
  return [
    `sound: ${many(inspection.segments.length, "segment")}, ${many(records, "record")}, ` +
    `${many(bytes, "byte")}, ${last}, ${describeHardState(hardState)}`,
    ...(snapshot === undefined ? [] : [
      `snapshot ${snapshot.file}: up to entry ${snapshot.id.index} of term ${snapshot.id.term}, ` +
      `${many(snapshot.sizeBytes, "byte")}, intact${withoutEntries(baseIndex)}`
    ]),
    ...(torn === undefined ? [] : [
      `${torn.file}, byte ${torn.wholeBytes}: ${torn.sizeBytes - torn.wholeBytes} bytes ` +
      (isRunning
        ? "belong to a write that the node has not completed yet"
        : "belong to a torn write, which was never acknowledged. The node removes them at startup")
    ])
  ]
}

/** The position at which reading stopped early; `undefined` if everything was read. */
const stop = ({ segments }: LogInspection.Inspection) => {
  const last = segments.at(-1)
  return last === undefined || last.soundBytes === last.sizeBytes
    ? undefined
    : { file: last.file, byte: last.soundBytes }
}

const totals = ({ segments }: LogInspection.Inspection) => ({
  bytes: segments.reduce((sum, { soundBytes }) => sum + soundBytes, 0),
  records: segments.reduce((sum, { records }) => sum + records, 0)
})

export const json = (action: "inspect" | "verify", report: Report): string => {
  const { isRunning, listing, location, inspection } = report
  const { folder, outcome, segments } = inspection
  const listed = action === "verify" ? {} : {
    records: listing.records,
    linesLeftOut: Math.max(0, listing.lines() - listing.limitLines)
  }
  const verdict = Result.match(outcome, {
    onFailure: ({ message, reason }) => ({ sound: false, reason, message, at: stop(inspection) }),
    onSuccess: (sound) => ({ sound: true, ...sound })
  })
  return `${JSON.stringify({ location, isRunning, folder, segments, ...listed, ...verdict })}\n`
}
