import { describe, expect, it } from "@effect/vitest"
import type * as Command from "../../../src/contract/Command.ts"
import { VIEW_BYTES } from "../../../src/contract/replies/DeferredReply.ts"
import * as EncodedReply from "../../../src/contract/replies/EncodedReply.ts"
import { DROPPED } from "../../../src/contract/replies/ErrorTexts.ts"
import { complete } from "../../../src/contract/replies/ReplyEncoder.ts"
import { TOO_MANY_VIEWS } from "../../../src/kv/commands/BufferedReply.ts"
import { call, once, Replica, words } from "../clients/Clients.ts"
import { shown } from "../types/Replica.ts"

const transaction = (lines: ReadonlyArray<string>): Command.Transaction => ({
  _tag: "Transaction",
  watched: [],
  calls: lines.map(words)
})

const times = (count: number, line: string): Array<string> => Array(count).fill(line)

const replicaWith = (shares: Partial<Replica["store"]["shares"]>) => {
  const replica = new Replica()
  const { store } = replica
  store.shares = { ...store.shares, ...shares }
  replica.run(call(`SET short ${"s".repeat(10_000)}`))
  replica.run(call(`SET long ${"l".repeat(100_000)}`))
  const exec = (...lines: ReadonlyArray<string>) =>
    shown(EncodedReply.read(complete(replica.apply(transaction(lines)), store.deferred)))
  return { exec, replica, store }
}

describe("the reply of an entry", () => {
  it("has room for all that it pops, without an object for each item", () => {
    const { exec, replica, store } = replicaWith({ replyBytes: 0 })
    replica.run(call(`RPUSH q${" id12345".repeat(20_000)}`))
    expect(exec("LPOP q 20000")).toEqual([times(20_000, "id12345")])
    expect(store.deferred).toHaveLength(0)
  })

  it("counts a long value once", () => {
    const { exec } = replicaWith({ replyBytes: 0 })
    expect(exec(...times(5, "GET long"))).toHaveLength(5)
  })

  it("is dropped beyond its share, with its views, and the entry has its whole effect", () => {
    const { exec, store } = replicaWith({ replyBytes: 0 })
    const reads = ["BITCOUNT long", ...times(20, "GET short"), "BITCOUNT long"]
    expect(exec(...reads, "DEL long")).toBe(DROPPED)
    expect(store.frozenBytes).toBe(0)
    expect(exec("EXISTS long")).toEqual([0])
  })

  it("refuses long reads while too many wait", () => {
    const { exec } = replicaWith({ viewsBytes: 2 * VIEW_BYTES })
    expect(exec(...times(3, "BITCOUNT long"))).toEqual([400_000, 400_000, TOO_MANY_VIEWS])
    expect(exec("BITCOUNT long")).toEqual([400_000])
  })

  it.each([
    [["GETRANGE short 0 1018"], true],
    [["GETRANGE short 0 1019"], false],
    [["BITCOUNT long"], false],
    [times(20, "GET short"), false]
  ])("is kept for a client alike on all replicas (%#)", (lines, isKept) => {
    for (const shares of [{}, { replyBytes: 0, viewsBytes: 0 }]) {
      for (const isAsked of [true, false]) {
        const { replica } = replicaWith(shares)
        const write = [replica.open(), 1, transaction(lines)] as const
        replica.apply(once(...write), isAsked)
        expect(replica.write(...write)).toMatchObject({
          reply: isKept ? ["s".repeat(1_019)] : undefined
        })
      }
    }
  })
})

describe("a read of more values than it keeps", () => {
  it("returns them all in order", () => {
    const { exec } = replicaWith({})
    const [values] = exec(`MGET${" short none none none".repeat(300)}`) as [Array<string | null>]
    const lengths = values.map((value) => value?.length ?? "nil").join(" ")
    expect(lengths).toBe(times(300, "10000 nil nil nil").join(" "))
  })
})
