import { describe, expect, it } from "vitest"
import type { Key } from "../../../src/contract/Key.ts"
import * as Levels from "../../../src/contract/Levels.ts"
import {
  LEASE_LOST,
  NOT_UNDERSTOOD,
  OUT_OF_MEMORY
} from "../../../src/contract/replies/ErrorTexts.ts"
import { PREFIX } from "../../../src/contract/TagKeys.ts"
import { DeletedTags } from "../../../src/kv/leases/Tags.ts"
import { digest } from "../../../src/kv/store/StoreDigest.ts"
import { ScriptReplica } from "../scripts/ScriptReplica.ts"

const TAG = `${PREFIX}a` as Key

/** Claims a key, and returns the function that fills it. */
const claim = (replica: ScriptReplica, number: number) => {
  const wanted = { process: 1, node: "n1", number, ttlMillis: 1, permits: 1, name: `k${number}` }
  const token = replica.apply({ _tag: "TakeLease", mode: "IfFree", ...wanted }) as number
  return (ttlMillis = 100, at = replica) =>
    at.apply({
      _tag: "Fill",
      key: `${number}` as Key,
      token,
      ttlMillis,
      tags: [TAG],
      value: Uint8Array.of(1)
    })
}

describe("a fill", () => {
  it.each([
    ["DEL", TAG],
    ["UNLINK", TAG],
    ["EVAL", "redis.call('del', KEYS[1])", "1", TAG],
    ["DEL", "1"],
    ["FLUSHALL"]
  ])("is refused after %s %s, also by a replica from a snapshot", (...words) => {
    const replica = new ScriptReplica()
    const earlier = claim(replica, 1)
    replica.send(...words)
    const later = claim(replica, 2)
    const other = replica.reloaded()
    expect(digest(other.store)).toBe(digest(replica.store))
    for (const at of [replica, other]) {
      expect([later(100, at), earlier(100, at)]).toEqual(["OK", LEASE_LOST])
    }
  })

  it("is refused below its level, and for a claim from that time", () => {
    const replica = new ScriptReplica()
    replica.featureLevel = Levels.TAGS - 1
    const fill = claim(replica, 1)
    replica.send("DEL", TAG)
    expect([fill(), replica.store.leases.deletedTags.encode()]).toEqual([NOT_UNDERSTOOD, undefined])
    replica.featureLevel++
    expect([fill(), claim(replica, 2)()]).toEqual([LEASE_LOST, "OK"])
  })

  it("writes nothing to a full store", () => {
    const replica = new ScriptReplica()
    replica.send("SET", "a", "1")
    replica.apply({ _tag: "Memory", limitBytes: 1, evicted: [] })
    expect([claim(replica, 1)(), replica.send("DBSIZE")]).toEqual([OUT_OF_MEMORY, 1])
  })

  it("makes its tags outlive it, and keeps their stamps", () => {
    const replica = new ScriptReplica()
    replica.send("RPUSH", TAG, "no stamp")
    const seen = [100, 120, 400, 10].map((ttlMillis, at) => {
      claim(replica, at)(ttlMillis)
      return [replica.send("GET", TAG), replica.send("PTTL", TAG)]
    })
    expect(seen).toEqual([125, 125, 500, 500].map((millis) => [seen[0]![0], millis]))
  })

  it("gives a tag that was deleted another stamp", () => {
    const replica = new ScriptReplica()
    const [first, second] = [1, 2].map((number) => {
      claim(replica, number)()
      return replica.send("GETDEL", TAG)
    })
    expect(second).not.toEqual(first)
  })

  it("with five tags mostly passes 1,000 deletions of others", () => {
    const deleted = new DeletedTags()
    const numbers = [...Array(1_000).keys()]
    for (const at of numbers) deleted.add(`${PREFIX}shop:${at}` as Key, 1, 12)
    const isRefused = (at: number) =>
      [..."abcde"].some((kind) => deleted.hasSince(`${PREFIX}${kind}:${at}` as Key, 1, 12))
    expect(numbers.filter(isRefused).length).toBeLessThan(100)
  })
})
