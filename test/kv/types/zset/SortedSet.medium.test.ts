/**
 * Sorted sets that are too large for one step. RedisConversations.medium.test.ts compares small
 * ones with Redis.
 */
import { describe, expect, it } from "@effect/vitest"
import * as fc from "fast-check"
import * as Steps from "../../../../src/base/Steps.ts"
import * as Command from "../../../../src/contract/Command.ts"
import * as Levels from "../../../../src/contract/Levels.ts"
import * as EncodedReply from "../../../../src/contract/replies/EncodedReply.ts"
import { ReplyEncoder } from "../../../../src/contract/replies/ReplyEncoder.ts"
import { WRITES_TOO_MUCH } from "../../../../src/kv/commands/EntryBudget.ts"
import * as CommandTable from "../../../../src/kv/CommandTable.ts"
import * as Limits from "../../../../src/kv/Limits.ts"
import * as Layout from "../../../../src/kv/memory/Layout.ts"
import { NUMBER_LIMIT_BYTES } from "../../../../src/kv/types/zset/commands/SortedSetAccess.ts"
import { itemOf, scoreIn } from "../../../../src/kv/types/zset/SortedSet.ts"
import { runs } from "../../../Long.ts"
import { Replica, shown } from "../Replica.ts"

const SIZE = 1_200

const members = Array.from({ length: SIZE }, (_, rank) => `m${rank}`)

/** The key `z`, in which each member has its rank as its score. */
const filled = (limits = Limits.standard): Replica => {
  const replica = new Replica(Layout.small, limits)
  replica.run(`zadd z ${members.map((member, rank) => `${rank} ${member}`).join(" ")}`)
  return replica
}

describe("the bytes of a score", () => {
  it("sort like the number, and give it back", async () => {
    const score = fc.double({ noNaN: true })
    const property = fc.property(score, score, (one, other) => {
      expect(scoreIn(itemOf(one))).toBe(one + 0)
      expect(Buffer.compare(itemOf(one), itemOf(other)) < 0).toBe(one < other)
    })
    await fc.assert(property, { numRuns: runs(200) })
  })
})

describe("the text of a score", () => {
  it("has a limited length", () => {
    const replica = new Replica()
    const longest = "1".padStart(NUMBER_LIMIT_BYTES, "0")
    expect(replica.run(`zadd z ${longest} a`)).toBe(1)
    expect(replica.run(`zadd z 0${longest} a`)).toBe("ERR value is not a valid float")
    expect(replica.run(`zcount z 0 (${longest}`)).toBe("ERR min or max is not a float")
  })
})

describe("removing a range", () => {
  it.each([
    ["a few members", 5, 10],
    ["many members", 100, 500],
    ["all members from one on", 700, SIZE],
    ["most members", 10, SIZE - 10]
  ])("of %s leaves the others, their scores, the TTL and a copy", (_, from, to) => {
    const replica = filled()
    for (const request of ["expire z 9", "copy z before"]) replica.run(request)
    replica.events.length = 0
    expect(replica.run(`zremrangebyscore z ${from} (${to}`)).toBe(to - from)
    expect(replica.events).toEqual(["zremrangebyscore z"])
    expect(replica.run("zrange z 0 -1")).toEqual(members.toSpliced(from, to - from))
    expect(replica.run(`zmscore z ${members.join(" ")}`))
      .toEqual(members.map((_, rank) => rank < from || rank >= to ? String(rank) : null))
    expect(replica.run("ttl z")).toBe(9)
    expect(replica.run("zintercard 2 before before")).toBe(SIZE)
  })
})

describe("a stored range", () => {
  it.each([[5, 10], [0, 600], [100, 500], [0, SIZE]])(
    "from %i to %i among equal scores has exactly its members, and is a set of its own",
    (from, to) => {
      const replica = new Replica(Layout.small)
      replica.run(`zadd z ${members.map((member, at) => `${at % 3 - 1} ${member}`).join(" ")}`)
      const all = replica.run("zrange z 0 -1") as ReadonlyArray<string>
      const ranks = all.map((_, rank) => rank < from || rank >= to ? null : rank - from)
      expect(replica.run(`zrangestore part z ${from} ${to - 1}`)).toBe(to - from)
      replica.run("zpopmin z 300")
      expect(all.map((member) => replica.run(`zrank part ${member}`))).toEqual(ranks)
      expect(replica.run("zintercard 1 part")).toBe(to - from)
      replica.run("zpopmax part 3")
      expect(replica.run("zrange z 0 -1")).toEqual(all.slice(300))
    }
  )
})

describe("a write that may cost as much as 100 members", () => {
  const limits = { ...Limits.standard, copied: { one: 100 * Steps.VISIT_BYTES, others: 0 } }

  it.each([
    "zremrangebyrank z 0 599",
    "zpopmin z 600",
    "zrangestore y z 0 599",
    "zunionstore y 1 z",
    "zdiffstore y 2 z absent"
  ])("is refused at level 6: %s", (request) => {
    const replica = filled(limits)
    expect(replica.run(request, Levels.LARGE_WRITES - 1)).toBe(WRITES_TOO_MUCH)
    expect([replica.run("zcard z"), replica.run("exists y")]).toEqual([SIZE, 0])
  })

  it.each([
    ["zremrangebyrank z 0 49", 50],
    ["zremrangebyrank z 0 -51", SIZE - 50],
    ["zrangestore y z -inf inf byscore limit 600 50", 50],
    ["zinterstore y 2 z absent", 0]
  ])("is executed, however large the set is: %s", (request, reply) => {
    expect(filled(limits).run(request, Levels.LARGE_WRITES - 1)).toBe(reply)
  })
})

describe("a long read", () => {
  it.each([
    ["zrange z 0 -1", members],
    ["zunion 2 z z", members],
    ["zinter 2 z z", members],
    [`zdiff 1101 z ${"absent ".repeat(1_099)}y`, members],
    [`zmscore z ${members.join(" ")}`, members.map((_, rank) => String(rank))]
  ])("pauses, and does not see later writes: %#", (request, expected) => {
    const replica = filled()
    const words = Command.words(...request.split(" "))
    const reply = new ReplyEncoder()
    const context = { store: replica.store, index: 0, featureLevel: Infinity, reply, draw: 0 }
    const steps = CommandTable.find(words)!.run(words, context) as Steps.Steps
    replica.run("zpopmin z 3")
    expect(steps.next().done).toBe(false)
    for (const later of ["zpopmax z 3", "zadd y 1 m7"]) replica.run(later)
    Steps.finish(steps)
    expect(shown(EncodedReply.read(reply.take()))).toEqual(expected)
  })
})

describe("OBJECT ENCODING", () => {
  it("is listpack for up to 128 members of up to 64 bytes", () => {
    const replica = filled()
    const after = (request: string) => {
      replica.run(request)
      return replica.run("object encoding y")
    }
    expect(after("zrangestore y z 1 129")).toBe("skiplist")
    expect(after("zrangestore y z 1 128")).toBe("listpack")
    expect(after("zpopmin y 9")).toBe("listpack")
    expect(after(`zadd y 1 ${"x".repeat(64)}`)).toBe("listpack")
    expect(after(`zadd y 1 ${"x".repeat(65)}`)).toBe("skiplist")
  })
})
