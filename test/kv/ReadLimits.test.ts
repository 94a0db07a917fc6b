/** The limits on what one command reads (docs/limits.md), each tested at the limit and above it. */
import { assert, describe, it } from "@effect/vitest"
import * as Pattern from "../../src/base/bytes/Pattern.ts"
import * as Steps from "../../src/base/Steps.ts"
import * as Command from "../../src/contract/Command.ts"
import * as EncodedReply from "../../src/contract/replies/EncodedReply.ts"
import { tooLong } from "../../src/contract/replies/Reply.ts"
import { ReplyEncoder } from "../../src/contract/replies/ReplyEncoder.ts"
import * as CommandTable from "../../src/kv/CommandTable.ts"
import * as Limits from "../../src/kv/Limits.ts"
import * as Machine from "../../src/kv/Machine.ts"
import { Store } from "../../src/kv/store/Store.ts"

type Line = ReadonlyArray<string | Uint8Array>

/**
 * A store, with functions that write to it and read from it. `begin` executes only the first step.
 */
const open = (limits: Partial<Limits.Limits> = {}) => {
  const store = new Store({ ...Limits.standard, ...limits })
  let index = 0
  const write = (...line: Line): void =>
    void Machine.apply(store, Command.encodeCall(Command.words(...line)), ++index)
  const begin = (...line: Line) => {
    const writer = new ReplyEncoder()
    const words = Command.words(...line)
    const context = { store, index: 0, featureLevel: Infinity, reply: writer, draw: 1 }
    const steps = CommandTable.find(words)!.run(words, context)
    const isDone = steps?.next().done !== false
    return { writer, steps, isDone }
  }
  const ask = (...line: Line): EncodedReply.Decoded => {
    const { steps, writer } = begin(...line)
    Steps.finish(steps)
    return EncodedReply.read(writer.take())
  }
  return { write, begin, ask }
}

const NAMES = Array.from({ length: 10 }, (_, at) => String(at))

describe("a reply may have as many bytes as the limit, and is rejected if it has more", () => {
  // Names have 1 byte, and values have 99.
  it.each<[line: Line, shownBytes: number]>([
    [["mget", ...NAMES], 990],
    [["hmget", "h", ...NAMES], 990],
    [["hgetall", "h"], 1_000],
    [["hkeys", "h"], 10],
    [["hvals", "h"], 990],
    [["hrandfield", "h", "10", "withvalues"], 1_000],
    [["hrandfield", "h", "9", "withvalues"], 900],
    [["hrandfield", "h", "-20"], 20],
    [["keys", "?"], 11]
  ])("%s", (line, shownBytes) => {
    for (const repliedBytes of [shownBytes, shownBytes - 1]) {
      const { ask, write } = open({ repliedBytes })
      for (const name of NAMES) {
        write("set", name, "v".repeat(99))
        write("hset", "h", name, "v".repeat(99))
      }
      const answer = ask(...line)
      if (repliedBytes === shownBytes) assert.strictEqual(answer._tag, "List")
      else assert.deepStrictEqual(answer, { _tag: "Error", message: tooLong(repliedBytes) })
    }
  })
})

describe("LCS", () => {
  it("accepts strings of the same length as Redis does", () => {
    const { ask, begin, write } = open()
    write("set", "a", "a".repeat(11_584))
    write("set", "b", "b".repeat(11_584))
    write("set", "c", "c".repeat(11_585))
    assert.isFalse(begin("lcs", "a", "b").isDone)
    const refusal = ask("lcs", "c", "c")
    assert.include(refusal._tag === "Error" ? refusal.message : "", "ERR Insufficient memory")
  })
})

describe("HRANDFIELD", () => {
  it("returns up to a million fields if they may be repeated", () => {
    const { ask, begin, write } = open()
    write("hset", "h", "f", "v")
    assert.isFalse(begin("hrandfield", "h", "-1000000").isDone)
    const message = "ERR value is out of range"
    assert.deepStrictEqual(ask("hrandfield", "h", "-1000001"), { _tag: "Error", message })
  })
})

describe("a page of a scan", () => {
  const sizeOf = (answer: EncodedReply.Decoded): number => {
    const items = answer._tag === "List" ? answer.items[1] : undefined
    return items?._tag === "List" ? items.items.length : 0
  }

  it("has about 10,000 keys at most, whatever COUNT is", () => {
    const { ask, write } = open()
    for (let at = 0; at < 10_500; at++) write("set", String(at), "")
    assert.isAtMost(sizeOf(ask("scan", "0", "count", "10000")), 10_001)
    assert.isAtMost(sizeOf(ask("scan", "0", "count", "10001")), 10_001)
  })

  it("ends early if its values are long, and the next page continues there", () => {
    const { ask, write } = open()
    for (const name of NAMES) write("hset", "h", name, "v".repeat(600_000))
    const found: Array<number> = []
    let cursor = "0"
    do {
      const answer = ask("hscan", "h", cursor)
      found.push(sizeOf(answer) / 2)
      const next = answer._tag === "List" ? answer.items[0] : undefined
      cursor = next?._tag === "Bulk" ? Buffer.from(next.value).toString() : "0"
    } while (cursor !== "0")
    assert.deepStrictEqual(found, [2, 2, 2, 2, 2])
  })
})

describe("a pattern", () => {
  it("of more than 64 KiB matches nothing", () => {
    const text = "a".repeat(10)
    const stars = (count: number) => Command.words("*".repeat(count) + text)[0]!
    assert.isTrue(Pattern.fromWord(stars(Pattern.LIMIT_BYTES - text.length)).isMatch(text))
    assert.isFalse(Pattern.fromWord(stars(Pattern.LIMIT_BYTES - text.length + 1)).isMatch(text))
  })

  it("that needs more than 100,000 comparisons for a name does not match it", () => {
    // At almost every "a" of the name, 100 characters are compared.
    const pattern = new Pattern.Pattern(`*${"a".repeat(99)}b`)
    assert.isTrue(pattern.isMatch(`${"a".repeat(900)}b`))
    assert.isFalse(pattern.isMatch(`${"a".repeat(1_200)}b`))
    assert.isAtMost(pattern.steps, Pattern.STEPS_LIMIT + 1)
  })
})
