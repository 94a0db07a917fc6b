import { assert, describe, it } from "@effect/vitest"
import type { Event } from "../../../src/kv/rdb/FileReader.ts"
import { FileReader, RdbError } from "../../../src/kv/rdb/FileReader.ts"
import { Opcode, Type } from "../../../src/kv/rdb/Format.ts"
import { STRING_LIMIT_BYTES } from "../../../src/kv/rdb/Input.ts"
import { BATCH_ITEMS } from "../../../src/kv/rdb/Parts.ts"
import type { Piece } from "./Handmade.ts"
import {
  bytesOf,
  compressed,
  consumer,
  eventsOf,
  fileOf,
  group,
  listpack,
  long,
  stream,
  textOf
} from "./Handmade.ts"
import { EXPIRES_AT, hasRedis, LIBRARY, sampleOf, servers } from "./Samples.ts"

const wordsOf = (value: unknown): ReadonlyArray<string> => {
  if (value instanceof Uint8Array) return [textOf(value)]
  if (typeof value === "object") return Object.values(value!).flatMap(wordsOf)
  return value === undefined ? [] : [`${value as string}`]
}

const lineOf = (event: Event): string => wordsOf(event).join(" ")

const linesOf = (records: Piece, header?: string): ReadonlyArray<string> =>
  eventsOf(fileOf(records, header)).map(lineOf)

describe.runIf(hasRedis).each(servers)("a file of %s", (server) => {
  it("yields each key with its database and expiry, and the libraries", async () => {
    const { file, hasLibrary, payloads } = await sampleOf(server)
    const events = eventsOf(file)
    const lines = events.map(lineOf)
    const keysOf = (tag: string) =>
      events.flatMap((event) => event._tag === tag && "key" in event ? [textOf(event.key!)] : [])
    const keys = [...payloads.keys(), "elsewhere"]
    assert.sameMembers(keysOf("Key"), keys.filter((key) => !key.startsWith("foreign")))
    assert.sameMembers(keysOf("Skipped"), keys.filter((key) => key.startsWith("foreign")))
    assert.include(lines, `Key stringExpiring string ${EXPIRES_AT}`)
    assert.include(lines, "Members -2 1")
    assert.deepStrictEqual(lines.slice(-4), [
      "Database 15",
      "Key elsewhere string",
      "String v",
      "KeyEnd"
    ])
    assert.strictEqual(lines.includes(`Library ${LIBRARY}`), hasLibrary)
  })

  it("yields the same events in chunks of any length", async () => {
    const { file } = await sampleOf(server)
    const whole = eventsOf(file).map(lineOf)
    for (const bytes of [1, 7, 100]) {
      assert.deepStrictEqual(eventsOf(file, bytes).map(lineOf), whole)
    }
  })
})

describe("the reader of files", () => {
  const key = [Type.STRING, "next", "v"]
  const next = ["Key next string", "String v", "KeyEnd"]
  /** "ReJSON-RL", version 3. */
  const moduleId = 0x45e25238df912c03n
  const moduleData = [2n, 7n, 5n, "text", 3n, [0, 0, 0, 0], 4n, long(0n), 0n]

  it("names what modules have written, and goes on", () => {
    assert.deepStrictEqual(
      linesOf([
        [Opcode.MODULE_AUX, moduleId, moduleData],
        [Opcode.EXPIRE_MILLIS, long(5n), Type.MODULE_2, "json", moduleId, moduleData],
        key,
        [Opcode.KEY_META, 1n, [1, 2, 3, 4], moduleData, Type.STRING, "marked", "v"]
      ]),
      [
        "Skipped data of the module type ReJSON-RL",
        "Skipped data of the module type ReJSON-RL json",
        ...next,
        "Key marked string",
        "Omitted metadata that modules have attached",
        "String v",
        "KeyEnd"
      ]
    )
  })

  it("skips a key with a string that is too long to hold, and goes on", () => {
    const huge = compressed(Uint8Array.of(0), 1, Math.ceil(STRING_LIMIT_BYTES / 264), 0)
    assert.deepStrictEqual(linesOf([Type.LIST, "list", 2n, "a", huge, key]), [
      "Key list list",
      "Skipped a string of 33554666 bytes list",
      ...next
    ])
  })

  it.each<readonly [string, number, Piece]>([
    ["a score is not a number", Type.ZSET, [2n, "a", 253, "b", "1"]],
    ["the listpack that ends here is damaged", Type.HASH_LISTPACK, listpack("no value")],
    ["of a stream is out of order", Type.STREAM_LISTPACKS, stream([2, 1]).slice(1)],
    [
      "has two consumers",
      Type.STREAM_LISTPACKS,
      stream([1], group("g", [1], consumer("a", 1), consumer("b", 1))).slice(1)
    ]
  ])("skips only the key of a value with the problem: %s", (problem, type, value) => {
    const lines = linesOf([type, "odd", value, key])
    assert.match(lines.at(-4)!, new RegExp(`^Skipped a damaged value .*${problem}.* odd$`))
    assert.deepStrictEqual(lines.slice(-3), next)
  })

  it("keeps a stream with pending entries that have no consumer, and counts them", () => {
    const lines = linesOf(stream([1, 2], group("g", [1, 2])).toSpliced(1, 0, "s"))
    assert.deepStrictEqual(lines.slice(-2), ["Omitted 2 unowned pending entries", "KeyEnd"])
  })

  it("skips the records of Redis Enterprise, also between a key and its expiry", () => {
    const records = [121, 9_000n, Opcode.EXPIRE_MILLIS, long(5n), 107, 2n ** 40n, key]
    assert.deepStrictEqual(linesOf(records), next.with(0, "Key next string 5"))
  })

  it("reads the hashes of the release candidates of Redis 7.4", () => {
    const lines = linesOf([
      [Type.HASH_METADATA_PRE_GA, "h", 2n, 0n, "a", "1", 9n, "b", "2"],
      [Type.HASH_LISTPACK_EX_PRE_GA, "i", listpack("a", 1, 0, "b", 2, 9)]
    ])
    assert.deepStrictEqual([lines[1], lines[4]], ["Fields a 1 b 2 9", "Fields a 1 b 2 9"])
  })

  it.each(["aof-base", "aof-preamble"])("knows the base of an AOF by %s", (field) => {
    for (const value of ["0", "1"]) {
      const reader = new FileReader()
      eventsOf(fileOf([Opcode.AUX, field, value, Opcode.AUX, "other", "1"]), 1, reader)
      assert.strictEqual(reader.head.isAofBase, value === "1")
    }
  })

  it("reads the encodings of servers before Redis 5", () => {
    const zipmap = textOf(bytesOf(1, "name", 1, 2, 0x76, 0, 0, 0xff))
    const ziplist = textOf(bytesOf([16, 0, 0, 0, 13, 0, 0, 0, 2, 0], [0, "a"], [3, 0xf6], 0xff))
    assert.deepStrictEqual(
      linesOf([
        [Opcode.EXPIRE_SECONDS, [9, 0, 0, 0], Type.HASH_ZIPMAP, "h", zipmap],
        [Type.ZSET, "z", 2n, "a", "1.5", "b", 255],
        [Type.LIST_ZIPLIST, "l", ziplist]
      ], "REDIS0006").filter((line) => line !== "KeyEnd"),
      ["Key h hash 9000", "Fields name v", "Key z zset", "Scores a 1.5 b -Infinity"]
        .concat("Key l list", "Elements a 5")
    )
  })

  it.each(["VALKEY080", "VALKEY081"])("gives numbers the meanings of Valkey in %s", (header) => {
    const hash = [Type.VALKEY_HASH_2, "h", 2n, "a", "1", long(-1n), "b", "2", long(9n)]
    const slots = [Opcode.SLOT_INFO, 1n, 2n, 3n, Opcode.VALKEY_SLOT_IMPORT, "job", 1n, 5n, 9n]
    assert.deepStrictEqual(linesOf([slots, hash], header), [
      "Skipped an unfinished import of slots, which may lack keys",
      "Key h hash",
      "Fields a 1 b 2 9",
      "KeyEnd"
    ])
    assert.throws(() => linesOf(hash), RdbError)
  })

  it.each(["REDIS0015", "REDIS0080"])("gives numbers the meanings of Redis in %s", (header) => {
    const hash = [Type.HASH_LISTPACK_EX, "h", long(9n), listpack("a", 1, 0, "b", 2, 9)]
    assert.include(linesOf([Opcode.KEY_META, 0n, hash], header), "Fields a 1 b 2 9")
  })

  it("tells whether a file is newer than the known ones of its server", () => {
    const newer = ["REDIS0015", "REDIS0080", "VALKEY081"]
    for (const header of ["REDIS0014", "VALKEY080", ...newer]) {
      const reader = new FileReader()
      assert.deepStrictEqual(eventsOf(fileOf(key, header), 1, reader).map(lineOf), next)
      assert.strictEqual(reader.head.isNewer, newer.includes(header), header)
    }
  })

  it.each<readonly [string, string, number]>([
    ["a hash template", "REDIS0015", 242],
    ["a hash with a template", "REDIS0015", 30],
    ["a path hash", "VALKEY081", 23],
    ["an opcode of Redis", "VALKEY081", Opcode.RAM_LRU]
  ])("stops at %s in %s", (_, header, code) => {
    const message = `at byte 18: ${code} is not a known type or opcode`
    assert.throws(() => linesOf([key, code, 0n, key], header), RdbError, message)
  })

  it("yields a collection in batches, before its end has arrived", () => {
    const head = fileOf([Type.LIST, "l", 2n ** 40n]).subarray(0, -9)
    const reader = new FileReader()
    const events = [...reader.feed(bytesOf(head, Array(2 * BATCH_ITEMS + 1).fill("a")))]
    const sizes = events.flatMap((event) => "items" in event ? [event.items.length] : [])
    assert.deepStrictEqual(sizes, [BATCH_ITEMS, BATCH_ITEMS])
    assert.throws(() => reader.end(), RdbError, /cut off/)
  })

  it("says what is wrong with a file, and where", () => {
    const fails = (file: Uint8Array, message: string) =>
      assert.throws(() => eventsOf(file, 4, new FileReader(file.length)), RdbError, message)
    fails(fileOf([], "*1\r\n$4\r\nP"), "at byte 9: this is not an RDB file")
    fails(fileOf(key).with(12, 0), "at byte 26: the checksum is wrong")
    fails(fileOf([Type.STRING, "k", 2n ** 50n]), "at byte 21: the data is cut off or damaged")
    fails(fileOf([Type.MODULE_PRE_GA, "k", moduleId]), "a value of the type ReJSON-RL")
  })

  it("accepts a file whose server has computed no checksum", () => {
    assert.deepStrictEqual(eventsOf(fileOf(key).fill(0, -8)).map(lineOf), next)
  })
})
