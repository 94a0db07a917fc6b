/** A script is long for the work that it does, and not for the size of its keys. */
import { beforeAll, describe, expect, it } from "vitest"
import { ScriptReplica } from "./ScriptReplica.ts"

const replica = new ScriptReplica()

beforeAll(() => {
  replica.apply({ _tag: "Time", millis: 1_000 })
  replica.eval(`for at = 1, 2000 do
      redis.call("rpush", "list", at + 10000 .. string.rep("-", 60))
      redis.call("hset", "hash", at, 1)
      redis.call("sadd", "set", at)
      redis.call("geoadd", "places", 9, 50 + at / 1e4, at)
      redis.call("xadd", "stream", "*", "a", 1)
    end
    for at = 1, 20 do redis.call("hset", "pages", at, string.rep("a", 1e5)) end
    redis.call("setbit", "bits", 19200000, 1)
    redis.call("xgroup", "create", "stream", "all", 0)
    redis.call("xreadgroup", "group", "all", "one", "streams", "stream", ">")`)
  replica.apply({ _tag: "Time", millis: 2_000 })
})

const job = (number: number) => `${number}${"-".repeat(60)}`

/** Runs the requests in one script, in a loop of `times` rounds. */
const isLong = (featureLevel: number, times: number, requests: string) => {
  let wasTried = false
  replica.featureLevel = featureLevel
  replica.judge = (trial) => {
    wasTried = true
    trial.outcome = trial.finding
  }
  const calls = requests.split(", ").map((each) => `redis.call("${each.replaceAll(" ", `","`)}")`)
  expect(replica.eval(`for _ = 1, ${times} do ${calls.join(" ")} end return 1`)).toBe(1)
  return wasTried
}

describe("a script", () => {
  it.each([
    [7, "setbit bits 9 0"],
    [7, "setrange bits 9 a, bitfield_ro bits get u8 0"],
    [7, "bitfield bits incrby u8 8 1"],
    [7, "append bits a"],
    [50, "bitcount bits 0 9"],
    [50, "bitpos bits 0"],
    [50, `lrem list 1 ${job(10_001)}, lpush list ${job(10_001)}`],
    [50, `lpos list ${job(12_000)} rank -1`],
    [50, `linsert list before ${job(10_001)} a, lpop list`],
    [600, "hincrby hash 1 1"],
    [5, "hrandfield hash"],
    [1, "hscan pages 0 count 1"],
    [1, "object encoding pages"],
    [50, "sintercard 2 set set limit 1"],
    [50, "zintercard 2 places places limit 1"],
    [50, "geosearch places frommember 1 byradius 99 km count 1 any"],
    [50, "georadius places 9 50 99 km count 1 any"],
    [50, "xpending stream all idle 1 - + 1"],
    [50, "randomkey"],
    [50, "scan 0"],
    [50, "keys *"]
  ])("is short from level 11 on, with %i times: %s", (times, requests) => {
    expect([10, 11].map((level) => isLong(level, times, requests))).toEqual([true, false])
  })

  it.each([
    [1, "bitcount bits"],
    [1, "bitpos bits 1 100"],
    [1, "setbit new 19200000 1, del new"],
    [50, "setbit bits 9 0, bitcount bits 0 0"],
    [15, `lrem list 1 ${job(99_999)}`],
    [15, `lpos list ${job(10_001)} rank -1`],
    [15, `linsert list after ${job(12_000)} a, rpop list`],
    [10, "sintercard 2 set set"],
    [3, "zintercard 2 places places"],
    [3, "geosearch places frommember 1 byradius 99 km count 1"],
    [3, "xpending stream all idle 99999 - + 1"]
  ])("is long if it does the work, with %i times: %s", (times, requests) => {
    expect(isLong(11, times, requests)).toBe(true)
  })

  it("is long if it removes thousands of elements", () => {
    replica.send("RPUSH", "equal", ...Array(5_000).fill("a"))
    expect(isLong(11, 5, "lrem equal 1000 a")).toBe(true)
  })

  it("counts the write that makes a hash large, which sorts all its fields", () => {
    replica.featureLevel = 11
    replica.eval(`for at = 1, 511 do redis.call("hset", "growing", at, 1) end`)
    const [before, dividing] = ["a", "b"].map((field) => {
      isLong(11, 1, `hset growing ${field} 1`)
      return replica.store.lastWorkBytes
    })
    expect(dividing).toBeGreaterThan(10 * before!)
  })

  it("meets its limit of work by the full cost, at every level", () => {
    const limited = replica.reloaded()
    limited.settings = { workBytes: 2 ** 20, rights: new Uint8Array() }
    const [before, after] = [10, 11].map((featureLevel) =>
      Object.assign(limited, { featureLevel }).eval(`return redis.call("bitpos", "bits", 0)`)
    )
    expect(JSON.stringify(before)).toContain("work")
    expect(after).toEqual(before)
  })
})
