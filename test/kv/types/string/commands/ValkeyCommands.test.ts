/** The replies are those that Valkey 9.1 gives. */
import { describe, expect, it } from "@effect/vitest"
import { last } from "../../Replica.ts"

const DATA = ["set a 1 px 500", "rpush l x"]
const BAD_COUNT = "ERR invalid numkeys value or out of range"

describe("DELIFEQ and MSETEX", () => {
  it.each([
    ["delifeq a 1", 1, "del a"],
    ["delifeq a 2", 0, ""],
    ["delifeq b 1", 0, ""],
    ["delifeq l x", "WRONGTYPE Operation against a key holding the wrong kind of value", ""],
    ["msetex 2 a 2 b 2 ex 9", 1, "set a, expire a, new b, set b, expire b"],
    ["msetex 2 b 2 a 2 nx", 0, ""],
    ["msetex 2 a 2 b 2 xx", 0, ""],
    ["msetex 2 b 1 b 2 nx", 1, "new b, set b, set b"],
    ["msetex 1 a 2 nx xx", "ERR syntax error", ""],
    ["msetex 1 a 2 get", "ERR syntax error", ""],
    ["msetex 1 a 2 ifeq 1", "ERR syntax error", ""],
    ["msetex 2 a 2 b", "ERR syntax error", ""],
    ["msetex 1 a 2 nx ex 0", "ERR invalid expire time in 'msetex' command", ""],
    ["msetex 0 a 2", BAD_COUNT, ""],
    ["msetex 2147483648 a 2", BAD_COUNT, ""]
  ])("%s", (line, reply, events) => {
    const outcome = last(...DATA, line)
    expect([outcome.reply, outcome.events.join(", ")]).toEqual([reply, events])
  })

  it.each([["", -1], [" keepttl", 500], [" xx px 70", 70]])(
    "MSETEX%s leaves the TTL %i",
    (how, ttl) => {
      expect(last(...DATA, `msetex 1 a 2${how}`, "pttl a").reply).toBe(ttl)
    }
  )

  it("MSETEX checks all of many keys before it sets one", () => {
    const pairs = Array.from({ length: 5_000 }, (_, at) => `k${at} v`).join(" ")
    expect(last(...DATA, `msetex 5001 ${pairs} a 2 nx`, "dbsize").reply).toBe(2)
    expect(last(...DATA, `msetex 5000 ${pairs} nx`, "dbsize").reply).toBe(5_002)
  })
})
