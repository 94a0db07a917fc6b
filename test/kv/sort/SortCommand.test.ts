import { describe, expect, it } from "@effect/vitest"
import * as fc from "fast-check"
import { Slab } from "../../../src/base/bytes/Slab.ts"
import * as Steps from "../../../src/base/Steps.ts"
import * as Command from "../../../src/contract/Command.ts"
import { namesAllKeys } from "../../../src/contract/KeyPositions.ts"
import * as Levels from "../../../src/contract/Levels.ts"
import * as EncodedReply from "../../../src/contract/replies/EncodedReply.ts"
import { ReplyEncoder } from "../../../src/contract/replies/ReplyEncoder.ts"
import { denialOf } from "../../../src/kv/acl/Denials.ts"
import * as Permissions from "../../../src/kv/acl/Permissions.ts"
import * as CommandTable from "../../../src/kv/CommandTable.ts"
import * as Limits from "../../../src/kv/Limits.ts"
import { itHolds } from "../../Properties.ts"
import { last, Replica, shown } from "../types/Replica.ts"

const wordsOf = (line: string): Command.Words => Command.words(...line.split(" "))

const DATA = ["rpush l 3 1 2", "mset w1 30 w2 10", "hset h1 f x", "sadd s b a c", "zadd z 1 b 2 a"]

describe("SORT", () => {
  it.each([
    ["sort l", ["1", "2", "3"]],
    ["sort l desc limit 1 5", ["2", "1"]],
    ["sort_ro l by w*", ["3", "2", "1"]],
    ["sort l get # get w* get h*->f limit 0 2", ["1", "30", "x", "2", "10", null]],
    ["sort l by nosort desc", ["2", "1", "3"]],
    ["sort z by nosort", ["b", "a"]],
    ["sort s alpha", ["a", "b", "c"]],
    ["eval return(redis.call('sort','s','by','nosort')) 0", ["a", "b", "c"]],
    ["sort absent", []],
    ["sort s", "ERR One or more scores can't be converted into double"],
    ["sort_ro l store to", "ERR syntax error"]
  ])("%s", (line, reply) => expect(last(...DATA, line).reply).toEqual(reply))

  it("stores a list, and deletes the destination if that would be empty", () => {
    expect(last(...DATA, "sort l get w* store l", "lrange l 0 -1").reply).toEqual(["30", "10", ""])
    expect(last(...DATA, "sort l store to").events).toEqual(["new to", "sortstore to"])
    expect(last(...DATA, "sort absent store l").events).toEqual(["keymiss absent", "del l"])
  })

  it("is unknown below its feature level", () => {
    expect(new Replica().run("sort l", Levels.ALL_COMMANDS - 1)).toMatch(/not understood/)
  })

  const text = fc.string({ unit: fc.constantFrom("\0", "\u0001", "a"), maxLength: 3 })

  itHolds("orders by the bytes of weights, and keeps the order of equal ones", [
    fc.array(fc.option(text), { minLength: 1 }),
    fc.boolean()
  ], ([weights, isDescending]) => {
    const replica = new Replica()
    const ranks = [...weights.keys()]
    replica.run(`rpush l ${ranks.join(" ")}`)
    for (const at of ranks) if (weights[at] !== null) replica.run(`set w${at} ${weights[at]}`)
    const keys = weights.map((weight) => weight === null ? "" : `+${weight}`)
    const compare = (one: number, other: number) =>
      (isDescending ? -1 : 1) *
      (Number(keys[one]! > keys[other]!) - Number(keys[one]! < keys[other]!))
    expect(replica.run(`sort l by w* alpha ${isDescending ? "desc" : "asc"}`))
      .toEqual(ranks.sort(compare).map(String))
  }, { fastCheck: { numRuns: 25, seed: 1 } })

  it("reads many elements in steps, and sees no write between them", () => {
    const replica = new Replica()
    const numbers = Array.from({ length: 2_000 }, (_, at) => at * 7919 % 1_000)
    replica.run(`rpush l ${numbers.join(" ")}`)
    replica.run("set w999 before")
    const [words, reply] = [wordsOf("sort_ro l get # get w*"), new ReplyEncoder()]
    const context = { store: replica.store, index: 0, featureLevel: Infinity, reply, draw: 0 }
    const steps = CommandTable.find(words)!.run(words, context)!
    for (let count = 0; count < 10; count++) expect(steps.next().done).toBe(false)
    for (const line of ["set w999 after", "del l"]) replica.run(line)
    Steps.finish(steps)
    expect(shown(EncodedReply.read(reply.take(new Slab(1024))))).toEqual(
      numbers.sort((one, other) => one - other)
        .flatMap((number) => [String(number), number === 999 ? "before" : null])
    )
  })

  it("stores a string that a later edit does not change", () => {
    const replica = new Replica(undefined, { ...Limits.standard, copiedAtOnceBytes: 10 })
    for (const line of ["rpush l 1", "setrange w1 20000 a", "sort l get w* store to"]) {
      replica.run(line)
    }
    replica.run("setrange w1 20000 b")
    expect(String(replica.run("lindex to 0")).at(-1)).toBe("a")
  })

  it("is not refused for the size of a collection, but for what its patterns add", () => {
    const limits = { ...Limits.standard, repliedBytes: 1_000, copied: { one: 500, others: 500 } }
    const replica = new Replica(undefined, limits)
    replica.run(`rpush l${" 1".repeat(500)}`)
    replica.run(`set w1 ${"x".repeat(300)}`)
    expect(replica.run("sort l by absent* store to")).toBe(500)
    expect(replica.run("sort l")).toMatch(/^ERR .*1000 bytes/)
    expect(replica.run("sort l get w* store to")).toMatch(/^ERR the values that GET refers to/)
    expect(replica.run("sort l by w* alpha store to")).toMatch(/^ERR the values that BY refers to/)
    expect(replica.run(`sort l${" get x".repeat(33)} store to`)).toMatch(/^ERR write would copy/)
    replica.store.limitBytes = replica.store.usedBytes + 100
    expect(replica.run("sort l store to")).toMatch(/^OOM /)
    expect(replica.run("llen to")).toBe(500)
  })

  it.each([
    ["sort a1 by nosort get # store a2", undefined],
    ["sort a1 store a2 store b", "b"],
    ["sort a1 store b by store", "b"],
    ["sort a1 by a*", "a*"],
    ["sort_ro a1 get # get a*->f", "a*->f"]
  ])("for a user of the keys a*, %s is refused for %s", (line, name) => {
    const rights = { ...Permissions.ALL, ...Permissions.ofKeys([["a*", "both"]]) }
    const words = wordsOf(line)
    const command = CommandTable.find(words)!
    expect(denialOf(rights, command, words)).toEqual(
      name && { _tag: "Key", name: wordsOf(name)[0] }
    )
    expect(namesAllKeys(command, words)).toBe(!line.includes("*"))
  })
})
