/** What the comparisons with Redis cannot show: corrupt strings, the cached count, and steps. */
import { describe, expect, it } from "@effect/vitest"
import * as Steps from "../../../../../src/base/Steps.ts"
import * as Command from "../../../../../src/contract/Command.ts"
import * as EncodedReply from "../../../../../src/contract/replies/EncodedReply.ts"
import { ReplyEncoder } from "../../../../../src/contract/replies/ReplyEncoder.ts"
import * as CommandTable from "../../../../../src/kv/CommandTable.ts"
import { runs } from "../../../../Long.ts"
import { Rng } from "../../../../raft/Rng.ts"
import { Replica, shown } from "../../Replica.ts"

const CORRUPT = "INVALIDOBJ Corrupted HLL object detected"

const elements = (length: number): string => Array.from({ length }, (_, at) => at).join(" ")

describe("PFCOUNT", () => {
  it("uses a cached count until the next change, and writes none", () => {
    const replica = new Replica()
    replica.run("pfadd h a b")
    const before = replica.run("get h")
    expect([replica.run("pfcount h"), replica.run("get h")]).toEqual([2, before])
    replica.run("bitfield h set u8 #8 7 set u8 #15 0")
    expect(["pfcount h", "pfcount h h", "pfadd h c", "pfcount h"].map((each) => replica.run(each)))
      .toEqual([7, 2, 1, 3])
  })

  it("of many keys pauses, and does not see later writes", () => {
    const replica = new Replica()
    replica.run("pfadd h a b")
    const words = Command.words("pfcount", ...elements(20).split(" "), "h")
    const reply = new ReplyEncoder()
    const context = { store: replica.store, index: 0, featureLevel: Infinity, reply, draw: 0 }
    const steps = CommandTable.find(words)!.run(words, context) as Steps.Steps
    expect(steps.next().done).toBe(false)
    replica.run("pfadd h c")
    Steps.finish(steps)
    expect(shown(EncodedReply.read(reply.take()))).toBe(2)
  })
})

describe("a write", () => {
  it.each([3, 3_000])("to a HyperLogLog of %d elements keeps the TTL, and a copy", (count) => {
    const replica = new Replica()
    for (const each of [`pfadd h ${elements(count)}`, "expire h 9", "copy h c"]) replica.run(each)
    const before = replica.run("get c")
    for (const each of ["pfadd h a b c d", "pfadd i e f g", "pfmerge h i"]) replica.run(each)
    expect([replica.run("ttl h"), replica.run("get c")]).toEqual([9, before])
    expect(replica.run("get h")).not.toBe(before)
  })
})

describe("a corrupt string", () => {
  it.each([
    ["too many registers", "append h x"],
    ["too few registers", "bitfield h set u8 16 76 set u8 #17 0"],
    ["a megabyte of runs", "setrange h 1000000 x"]
  ])("with %s gets an error, and nothing is written", (_, damage) => {
    const replica = new Replica()
    for (const each of ["pfadd h", damage]) replica.run(each)
    const before = replica.run("get h")
    for (const each of ["pfcount h", "pfcount h i", "pfmerge i h", `pfadd h ${elements(3_000)}`]) {
      expect(replica.run(each)).toBe(CORRUPT)
    }
    expect([replica.run("get h"), replica.run("exists i")]).toEqual([before, 0])
  })

  it("never makes a command throw", () => {
    for (let seed = 0; seed < runs(200); seed++) {
      const [rng, replica] = [new Rng(seed), new Replica()]
      replica.run(`pfadd h ${elements(rng.pick([1, 5, 50]))}`)
      replica.run(`bitfield h set u8 #${rng.between(8, 30)} ${rng.below(256)}`)
      for (const each of [`pfadd h a${elements(20)}`, "pfcount h", "pfmerge h h"]) {
        expect(String(replica.run(each))).toMatch(/^(\d+|OK|INVALIDOBJ .*)$/)
      }
    }
  })
})
