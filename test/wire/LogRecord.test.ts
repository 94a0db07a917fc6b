import { assert, describe, it } from "@effect/vitest"
import * as fc from "fast-check"
import * as EntryId from "../../src/raft/EntryId.ts"
import * as Bytes from "../../src/wire/Bytes.ts"
import * as LogRecord from "../../src/wire/LogRecord.ts"
import { itHolds } from "../Properties.ts"
import * as Arbitraries from "./Arbitraries.ts"

const integer = fc.oneof(fc.nat(1000), fc.maxSafeNat())

const hardState = fc.record({
  term: integer,
  vote: fc.option(fc.string(), { nil: undefined })
})

const entries = fc.tuple(
  fc.integer({ min: 1, max: 2 ** 50 }),
  fc.array(Arbitraries.entryAt)
)
  .map(([first, items]) => items.map((entryAt, at) => entryAt(first + at)))

const id = fc.tuple(integer, integer).map(([term, index]) => EntryId.make(term, index))

const beginning = fc.record({
  base: id,
  snapshot: fc.record({
    id,
    configuration: Arbitraries.configuration,
    sizeBytes: integer,
    checksum: fc.nat({ max: 0xffff_ffff })
  })
})

const ofEntries: fc.Arbitrary<LogRecord.Write> = fc.record({
  _tag: fc.constant("Entries" as const),
  truncateFrom: fc.option(integer, { nil: undefined }),
  append: entries,
  hardState: fc.option(hardState, { nil: undefined })
})

const begins: fc.Arbitrary<LogRecord.Write> = fc.tuple(beginning, fc.boolean())
  .map(([begins, isAnew]) => ({ _tag: "Begins", isAnew, ...begins }))

const writes: fc.Arbitrary<ReadonlyArray<LogRecord.Write>> = fc.array(fc.oneof(ofEntries, begins))

const bytesOf = (write: (writer: Bytes.Writer) => void): Uint8Array => {
  const writer = new Bytes.Writer()
  write(writer)
  return writer.copy()
}

describe("a log record", () => {
  itHolds("with writes is decoded to the original", [writes], ([writes]) => {
    const bytes = bytesOf((writer) => LogRecord.encodeWrites(writer, writes))
    assert.deepStrictEqual(LogRecord.decode(bytes), { _tag: "Writes", writes })
  })

  itHolds("at the start of a segment is decoded to the original", [
    fc.constantFrom(LogRecord.FORMAT_VERSION_MIN, LogRecord.FORMAT_VERSION_MAX),
    integer,
    hardState,
    beginning
  ], ([formatVersion, lastIndex, hardState, beginning]) => {
    const head = { formatVersion, lastIndex, hardState, beginning }
    const bytes = bytesOf((writer) => LogRecord.encodeHead(writer, head))
    assert.deepStrictEqual(LogRecord.decode(bytes), { _tag: "Head", ...head })
  })

  itHolds("is invalid if it is truncated", [writes, fc.nat()], ([writes, cut]) => {
    const bytes = bytesOf((writer) => LogRecord.encodeWrites(writer, writes))
    assert.isUndefined(LogRecord.decode(bytes.subarray(0, cut % bytes.length)))
  })

  itHolds(
    "never causes an exception, whatever bytes are decoded",
    [fc.uint8Array()],
    ([bytes]) => {
      LogRecord.decode(bytes)
      LogRecord.decode(Uint8Array.of(1, 2, 0, 0, 0, ...bytes))
      LogRecord.decode(Uint8Array.of(2, 1, 0, 0, 0, ...bytes))
    }
  )

  it("of another format version is distinguished from invalid bytes", () => {
    const later = Uint8Array.of(1, 6, 0, 0, 0, 99, 98, 97)
    assert.deepStrictEqual(LogRecord.decode(later), { _tag: "OtherFormat", formatVersion: 6 })
    assert.isUndefined(LogRecord.decode(Uint8Array.of(3, 2, 0, 0, 0)))
  })
})
