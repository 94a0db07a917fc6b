import { describe, expect, it } from "vitest"
import * as Command from "../../../src/contract/Command.ts"
import type { Key } from "../../../src/contract/Key.ts"
import type { Batched } from "../../../src/contract/LeaseCommand.ts"
import * as LeaseCommand from "../../../src/contract/LeaseCommand.ts"
import * as Levels from "../../../src/contract/Levels.ts"
import { LEASE_LOST, NOT_UNDERSTOOD } from "../../../src/contract/replies/ErrorTexts.ts"
import { PREFIX } from "../../../src/contract/TagKeys.ts"
import * as Footprint from "../../../src/kv/Footprint.ts"
import * as LeaseSnapshot from "../../../src/kv/leases/LeaseSnapshot.ts"
import { NEWEST } from "../../../src/raft/FeatureLevel.ts"
import { ScriptReplica } from "../scripts/ScriptReplica.ts"

const TAG = `${PREFIX}a` as Key

let lastNumber = 0

const claim = (key: string): Batched => ({
  _tag: "TakeLease",
  process: 1,
  node: "n1",
  number: ++lastNumber,
  ttlMillis: 1,
  permits: 1,
  mode: "Wait",
  name: `k${key}`
})

const fill = (
  key: string,
  token: number,
  tags: ReadonlyArray<Key> = [],
  ttlMillis = 100
): Batched => (
  { _tag: "Fill", key: key as Key, token, ttlMillis, tags, value: Uint8Array.of(49) }
)

const batch = (...commands: ReadonlyArray<Batched>) => ({ _tag: "Batch", commands } as const)

describe("a batch", () => {
  it("tells the revision of each claimed key, and stores or refuses each fill", () => {
    const replica = new ScriptReplica()
    replica.send("SET", "b", "old")
    const revision = replica.store.revision("b" as Key)
    expect(replica.apply(batch(claim("a"), claim("b"), claim("b")))).toEqual([
      0,
      revision,
      revision,
      NEWEST
    ])
    replica.send("DEL", TAG)
    expect(replica.apply(batch(fill("a", 1, [TAG]), fill("b", 2)))).toEqual([
      LEASE_LOST,
      "OK",
      NEWEST
    ])
    expect([replica.send("EXISTS", "a"), replica.send("GET", "b")]).toEqual([0, "1"])
  })

  it("shares a claim among all who wait, if it is still held", () => {
    const replica = new ScriptReplica()
    replica.apply(batch(claim("a"), claim("a"), claim("a")))
    const holdersAfter = (token: number) => {
      replica.apply(batch({ _tag: "ShareClaim", key: "a" as Key, token }))
      return replica.store.leases.holders("ka").map((each) => each.token)
    }
    expect([holdersAfter(9), holdersAfter(1)]).toEqual([[1], [2, 3]])
  })

  it("names the keys and tags of its fills to local reads", () => {
    const command = Command.encode(batch(claim("a"), fill("b", 1, [TAG]), fill("c", 2)))
    expect(Footprint.of(command)).toEqual({ keys: ["b", TAG, "c"] })
  })

  it("is applied in steps if it is long", () => {
    const replica = new ScriptReplica()
    replica.apply(
      batch(...Array.from({ length: LeaseCommand.BATCH_LIMIT }, (_, at) => claim(`${at}`)))
    )
    expect(replica.pauses).toBeGreaterThan(0)
  })

  it.each([
    ["below its level", Levels.BATCHES - 1, []],
    ["with too many commands", Levels.BATCHES, Array(LeaseCommand.BATCH_LIMIT).fill(claim("a"))],
    ["with too many tags", Levels.BATCHES, [
      fill("a", 1, Array(LeaseCommand.BATCHED_TAGS_LIMIT + 1).fill(TAG))
    ]],
    ["with too long a TTL", Levels.BATCHES, [
      fill("a", 1, [TAG], LeaseCommand.TAGGED_LIMIT_MILLIS + 1)
    ]]
  ])("changes nothing %s", (_, level, more) => {
    const replica = new ScriptReplica()
    replica.featureLevel = level
    expect(replica.apply(batch(claim("a"), ...more))).toBe(NOT_UNDERSTOOD)
    expect(replica.store.leases.isEmpty).toBe(true)
  })
})

describe("overlapping claims", () => {
  const setUp = (level = Levels.OVERLAPPING_CLAIMS) => {
    const replica = new ScriptReplica()
    replica.featureLevel = level
    const numbers = [lastNumber + 1, lastNumber + 1, lastNumber + 3, 0]
    replica.apply(batch(claim("a"), claim("a"), claim("a")))
    const reply = replica.apply({ _tag: "YieldClaims", process: 1, numbers })
    const holders = () => replica.store.leases.holders("ka").map(({ token }) => token)
    return { replica, reply, holders }
  }

  it("a yielded claim admits the next process, and no more when it is shared", () => {
    const { holders, replica } = setUp()
    expect(holders()).toEqual([1, 2])
    replica.apply(batch({ _tag: "ShareClaim", key: "a" as Key, token: 1 }))
    expect(holders()).toEqual([2])
  })

  it("a snapshot keeps which claims are yielded", () => {
    const { leases } = setUp().replica.store
    const copy = new ScriptReplica().store.leases
    for (const part of leases.rows().map(LeaseSnapshot.encode)) {
      LeaseSnapshot.load(copy, part, 0, part.length)
    }
    expect(copy.rows()).toEqual(leases.rows())
  })

  it.each([[1, [2]], [2, []]])("the fill of claim %d leaves the claims %j", (token, left) => {
    const { holders, replica } = setUp()
    expect(replica.apply(batch(fill("a", token)))).toEqual(["OK"])
    expect([holders(), replica.store.leases.counts.waiting]).toEqual([left, 0])
    replica.send("DEL", "a")
    expect(holders()).toEqual([])
  })

  it("below their level, nothing is yielded, and a fill ends all claims", () => {
    const { holders, replica, reply } = setUp(Levels.OVERLAPPING_CLAIMS - 1)
    expect([reply, holders()]).toEqual([NOT_UNDERSTOOD, [1]])
    replica.apply(batch({ _tag: "ShareClaim", key: "a" as Key, token: 1 }, fill("a", 2)))
    expect(holders()).toEqual([])
  })
})
