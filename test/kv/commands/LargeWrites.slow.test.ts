import { describe, expect, it } from "@effect/vitest"
import type * as Command from "../../../src/contract/Command.ts"
import * as Levels from "../../../src/contract/Levels.ts"
import { OUT_OF_MEMORY } from "../../../src/contract/replies/ErrorTexts.ts"
import { WRITES_TOO_MUCH } from "../../../src/kv/commands/EntryBudget.ts"
import * as Limits from "../../../src/kv/Limits.ts"
import { Store } from "../../../src/kv/store/Store.ts"
import { digest } from "../../../src/kv/store/StoreDigest.ts"
import { ScriptReplica } from "../scripts/ScriptReplica.ts"

const SIZE = 1_000
const items = Array.from({ length: SIZE }, (_, at) => `m${at}`)

/** Each collection costs far more than one write may. */
const filled = (limits: Partial<Limits.Limits> = {}): ScriptReplica => {
  const copied = { one: 3_000, others: 500 }
  const replica = new ScriptReplica(new Store({ ...Limits.standard, copied, ...limits }))
  replica.send("RPUSH", "l", ...items)
  replica.send("SADD", "s", ...items)
  replica.send("ZADD", "z", ...items.flatMap((item, at) => [`${at}`, item]))
  for (const at of items.keys()) replica.send("XADD", "x", `1-${at}`, "f", "v")
  replica.send("XGROUP", "CREATE", "x", "g", "0")
  for (const _ of items) {
    replica.send("XREADGROUP", "GROUP", "g", "c", "COUNT", "1", "STREAMS", "x", ">")
  }
  replica.send("SET", "k", "v".repeat(10_000))
  return replica
}

const send = (replica: ScriptReplica, line: string) => replica.send(...line.split(" "))

describe("a write that costs more than the limit of one write", () => {
  it.each([
    ["lrem l 0 m999", 1],
    ["linsert l before m999 x", SIZE + 1],
    ["lpop l 900", items.slice(0, 900)],
    ["sunionstore y s absent", SIZE],
    ["zunionstore y 2 z s", SIZE],
    ["zinterstore y 2 z s", SIZE],
    ["zrangestore y z 0 -1", SIZE],
    ["zremrangebyrank z 0 499", 500],
    ["xgroup delconsumer x g c", SIZE]
  ])("is executed from level 7 on, if it visits each collection once: %s", (line, reply) => {
    const replica = filled()
    replica.featureLevel = Levels.LARGE_WRITES - 1
    expect(send(replica, line)).toBe(WRITES_TOO_MUCH)
    replica.featureLevel = Levels.LARGE_WRITES
    expect(send(replica, line)).toEqual(reply)
  })

  it.each([
    ["repeats a key", "sunionstore y s s"],
    ["does not run in steps", "bitop not y k"],
    ["would reply too much", "lpop l 1000"]
  ])("is refused if it %s", (_, line) => {
    const replica = filled({ repliedBytes: 2_000 })
    const before = digest(replica.store)
    expect(send(replica, line)).toBe(WRITES_TOO_MUCH)
    expect(digest(replica.store)).toBe(before)
  })

  it("is allowed only once in a transaction", () => {
    const replica = filled()
    const union = (key: string) => ["SUNIONSTORE", key, "s"]
    expect(replica.exec(union("a"), union("b"))).toMatch(/too many bytes/)
    expect(replica.exec(union("a"), ["EXISTS", "a", "b"])).toEqual([SIZE, 1])
  })

  it.each([
    ["could exceed the memory limit", Levels.MEASURED_RESULTS - 1, {}],
    ["exceeds the memory limit and its excess", Levels.MEASURED_RESULTS, { excessBytes: 1_000 }]
  ])("is refused if its result %s, at level %d", (_, level, limits) => {
    const replica = filled(limits)
    replica.featureLevel = level
    const limit = (spareBytes: number): Command.Command => ({
      _tag: "Memory",
      limitBytes: replica.store.usedBytes + spareBytes,
      evicted: []
    })
    replica.apply(limit(1_000))
    expect(send(replica, "sunionstore y s")).toBe(OUT_OF_MEMORY)
    replica.apply(limit(1_000_000))
    expect(send(replica, "sunionstore y s")).toBe(SIZE)
  })

  it("runs in a script even if it repeats a key, because a script can be ended", () => {
    expect(filled().eval("return redis.call('sunionstore', 'y', 's', 's')")).toBe(SIZE)
  })

  it("stops a script if it does not run in steps, and the script is undone", () => {
    const replica = filled()
    expect(replica.eval("redis.call('del', 'l') redis.pcall('bitop', 'not', 'y', 'k')"))
      .toMatch(/has changed nothing: .* exceeded a limit of size/)
    expect(replica.send("LLEN", "l")).toBe(SIZE)
  })
})
