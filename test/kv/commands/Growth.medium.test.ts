import { describe, expect, it } from "@effect/vitest"
import * as Levels from "../../../src/contract/Levels.ts"
import { OUT_OF_MEMORY } from "../../../src/contract/replies/ErrorTexts.ts"
import * as Limits from "../../../src/kv/Limits.ts"
import { Store } from "../../../src/kv/store/Store.ts"
import { digest } from "../../../src/kv/store/StoreDigest.ts"
import { ScriptReplica } from "../scripts/ScriptReplica.ts"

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

  const script = (text: string) => ["EVAL", text, "0"]
  const library = "#!lua name=l\nredis.register_function('f', function() return 1 end)"
  const earlier = Object.entries({
    "a further edit": [["SETRANGE", "k", "0", "a"], ["SETRANGE", "k", "10001", "b"]],
    "a long read": [["SMEMBERS", "s"], ["SREM", "s", "member:1"], ["ZRANGE", "z", "0", "-1"]],
    "a flush": [["MOVE", "h", "1"], ["SWAPDB", "1", "2"], ["SELECT", "2"], ["FLUSHDB"]],
    "scripts": [
      ["SET", "a", "1"],
      script("redis.call('incr', 'a') redis.call('setrange', 'k', 1, 'x') redis.call('spop', 's')"),
      script("redis.call('select', 5) redis.call('set', 'b', 1) redis.call('swapdb', 5, 6)"),
      ["SETRANGE", "k", "2", "y"]
    ],
    "a library": [["SCRIPT", "FLUSH"], ["FUNCTION", "LOAD", library]]
  })

  it.each(earlier)("undoes a transaction that has made its source, after %s", (_, calls) => {
    const replica = withRoom(25_000)
    replica.send("SCRIPT", "LOAD", "return 1")
    const state = () => [digest(replica.store), replica.store.keyChanges, replica.store.frozenBytes]
    const before = state()
    const reply = replica.exec(...calls, ["SELECT", "0"], ["RENAME", "k", "n"], ...copies(9, "n"))
    expect(reply).toMatch(/^EXECABORT.* OOM/)
    expect(state()).toEqual(before)
    expect(replica.send("FUNCTION", "LIST")).toEqual([])
    for (const { ownKeys } of replica.store.databases) ownKeys.check()
  })

  it.each(earlier)("leaves a transaction that fits as it is without a limit: %s", (_, calls) => {
    const [undoable, plain] = [0, 1].map((lower) => {
      const replica = withRoom(25_000)
      replica.featureLevel -= lower
      const reply = replica.exec(...calls, ["SELECT", "0"], ...copies(1))
      replica.featureLevel += lower
      replica.send("DEL", "none")
      for (const { ownKeys } of replica.store.databases) ownKeys.check()
      return [reply, digest(replica.store), replica.store.keyChanges]
    })
    expect(undoable).toEqual(plain)
  })

  it("undoes a transaction if its size shows only while it runs", () => {
    const replica = withRoom(1_000)
    const sort = "sort short alpha get * store y".split(" ")
    expect(replica.exec(["SET", "a", "1"], sort)).toMatch(/^EXECABORT.* OOM/)
    expect(replica.send("EXISTS", "a", "y")).toBe(0)
  })
})

describe("a result that is measured", () => {
  const measuring = (roomBytes: number) => {
    const replica = withRoom(roomBytes)
    replica.featureLevel = Levels.MEASURED_RESULTS
    return replica
  }

  it.each([
    "sort s alpha limit 0 10 store y",
    "sdiffstore y s s",
    "zdiffstore y 2 z z",
    "zinterstore y 2 s short-set",
    "zrangestore y z 0 29",
    "geosearchstore y z fromlonlat 1 1 byradius 1 km count 5",
    "georadius z 1 1 1 km count 5 store y",
    "copy short s replace",
    "bitop not s tiny"
  ])("is stored if it is small, however large its source or its destination: %s", (line) => {
    const replica = measuring(5_000)
    replica.send("DEL", "k")
    replica.send("SET", "tiny", "a")
    replica.send("SADD", "short-set", ...items.slice(0, 20))
    replica.apply({ _tag: "Memory", limitBytes: replica.store.usedBytes, evicted: [] })
    replica.featureLevel--
    expect(replica.send(...line.split(" "))).toBe(OUT_OF_MEMORY)
    replica.featureLevel++
    expect(replica.exec(line.split(" "))).toEqual([expect.any(Number)])
  })

  it.each([
    "copy s y",
    "bitop not y k",
    "sunionstore y s",
    "sunionstore y s s",
    "sinterstore y s s",
    "sdiffstore y s none",
    "zunionstore y 1 z",
    "zdiffstore y 2 z none",
    "zrangestore y z 0 -1",
    "zrangestore y z 0 20",
    "geosearchstore y z fromlonlat 1 1 byradius 1 km",
    "sort s alpha store y"
  ])("is refused if it is large: %s", (line) => {
    const replica = measuring(1_000)
    const before = digest(replica.store)
    expect(replica.send(...line.split(" "))).toBe(OUT_OF_MEMORY)
    expect(replica.exec(["DEL", "short"], line.split(" "))).toMatch(/^EXECABORT.* OOM/)
    expect(digest(replica.store)).toBe(before)
  })

  it.each(["zunionstore y 1 z", "sinterstore y s s"])(
    "is not built beyond the room: %s",
    (line) => {
      const pausesWith = (roomBytes: number) => {
        const replica = measuring(roomBytes)
        replica.send(...line.split(" "))
        return replica.pauses
      }
      expect(pausesWith(1_000)).toBeLessThan(pausesWith(1_000_000) / 2)
    }
  )
})
