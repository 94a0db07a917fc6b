import { describe, expect, it } from "@effect/vitest"
import { OUT_OF_MEMORY } from "../../../src/kv/commands/DataCommand.js"
import * as Levels from "../../../src/kv/Levels.js"
import * as Limits from "../../../src/kv/Limits.js"
import { Store } from "../../../src/kv/store/Store.js"
import { digest } from "../../../src/kv/store/StoreDigest.js"
import { ScriptReplica } from "../scripts/ScriptReplica.js"

const items = Array.from({ length: 1_000 }, (_, at) => `member:${at}`)

/** A store with keys of 10 to 60 KB, to which an entry may add `roomBytes`. */
const withRoom = (roomBytes: number): ScriptReplica => {
  const replica = new ScriptReplica(new Store({ ...Limits.standard, excessBytes: roomBytes }))
  replica.featureLevel = Levels.LIMITED_GROWTH
  replica.send("SET", "k", "v".repeat(10_000))
  replica.send("RPUSH", "short", "k", "k")
  replica.send("SADD", "s", ...items)
  replica.send("PFADD", "h", ...items, ...items.map((item) => item.toUpperCase()))
  replica.send("GEOADD", "z", ...items.flatMap((item) => ["1", "1", item]))
  replica.apply({ _tag: "Memory", limitBytes: replica.store.usedBytes, evicted: [] })
  return replica
}

const copies = (length: number, source = "k") =>
  Array.from({ length }, (_, at) => ["COPY", source, `${at}`])

describe("a short write that would store far beyond the memory limit", () => {
  it.each([
    "copy k y",
    "copy s y",
    "setrange y 10000 x",
    "setbit y 80000 1",
    "bitfield y set u8 80000 1",
    "bitop not y k",
    "pfmerge y h",
    "sunionstore y s",
    "zunionstore y 1 z",
    "zrangestore y z 0 -1",
    "geosearchstore y z fromlonlat 1 1 byradius 1 km",
    "georadius z 1 1 1 km store y",
    "sort s alpha store y",
    "sort short alpha get * store y"
  ])("is refused, but not at a lower level: %s", (line) => {
    const replica = withRoom(1_000)
    expect(replica.send(...line.split(" "))).toBe(OUT_OF_MEMORY)
    expect(replica.send("EXISTS", "y")).toBe(0)
    replica.featureLevel--
    replica.send(...line.split(" "))
    expect(replica.send("EXISTS", "y")).toBe(1)
  })

  it.each(["setrange k 5 x", "zrangestore y z 0 0", "sort s alpha", "georadius z 1 1 1 km"])(
    "is told from one that stores little: %s",
    (line) => expect(withRoom(5_000).send(...line.split(" "))).not.toBe(OUT_OF_MEMORY)
  )

  it("discards its whole transaction", () => {
    const replica = withRoom(25_000)
    const before = digest(replica.store)
    expect(replica.exec(["DEL", "short"], ...copies(3))).toMatch(/^EXECABORT.* OOM/)
    expect(digest(replica.store)).toBe(before)
    expect(replica.exec(...copies(2))).toEqual([1, 1])
  })

  it("is executed if only the arguments of its transaction are long", () => {
    const replies = withRoom(25_000).exec(["SET", "y", "v".repeat(50_000)], ...copies(2))
    expect(replies).toEqual(["OK", 1, 1])
  })

  it("is refused alone if its source is made by the same transaction", () => {
    const replies = withRoom(25_000).exec(["RENAME", "k", "new"], ...copies(3, "new"))
    expect(replies).toEqual(["OK", 1, 1, OUT_OF_MEMORY])
  })
})
