/** Commands that read in several steps, while other commands write in between. */
import { assert, describe, it } from "@effect/vitest"
import * as PseudoRandom from "../../src/base/PseudoRandom.ts"
import * as Steps from "../../src/base/Steps.ts"
import * as Command from "../../src/contract/Command.ts"
import type { Reply } from "../../src/contract/replies/Reply.ts"
import { ReplyEncoder } from "../../src/contract/replies/ReplyEncoder.ts"
import * as CommandTable from "../../src/kv/CommandTable.ts"
import * as Machine from "../../src/kv/Machine.ts"
import { Store } from "../../src/kv/store/Store.ts"
import { runs } from "../Long.ts"

type Line = ReadonlyArray<string | Uint8Array>

const LETTERS = "abcdefgh"

const text = (length: number, draw: PseudoRandom.Draw): string =>
  Array.from({ length }, () => LETTERS[draw(LETTERS.length)]).join("")

const names = (count: number) => Array.from({ length: count }, (_, at) => `k${at}`)

/** A store with 3,000 keys, hashes and long strings, and a function that writes to it at random. */
const open = (draw: PseudoRandom.Draw) => {
  const store = new Store()
  let index = 0
  const apply = (...line: Line) =>
    void Machine.apply(store, Command.encodeCall(Command.words(...line)), ++index)
  const write = () => {
    const [key, hash] = [`k${draw(3_000)}`, ["few", "many", "k1"][draw(3)]!]
    const lines: ReadonlyArray<Line> = [
      ["set", key, text(draw(100), draw)],
      ["set", key, "", "px", "5"],
      ["del", key],
      ["hset", hash, `f${draw(3_000)}`, text(draw(100), draw)],
      ["hdel", hash, `f${draw(3_000)}`],
      ["rename", key, `r${draw(100)}`],
      ["copy", "many", "copy", "replace"],
      ["setrange", "one", String(draw(700)), "x"]
    ]
    apply(...lines[draw(40) === 0 ? draw(lines.length) : draw(5)]!)
    if (draw(50) === 0) {
      Machine.apply(store, Command.encode({ _tag: "Time", millis: index }), ++index)
    }
  }
  for (const key of names(3_000)) apply("set", key, text(draw(100), draw))
  for (let at = 0; at < 3_000; at++) apply("hset", "many", `f${at}`, text(draw(100), draw))
  for (let at = 0; at < 400; at++) apply("hset", "few", `f${at}`, text(draw(1_000), draw))
  for (const key of ["one", "other"]) apply("set", key, text(700, draw))
  apply("set", "long", new Uint8Array(300_000).fill(0x55))
  return { store, write }
}

const requests: ReadonlyArray<Line> = [
  ["keys", "*"],
  ["keys", "k*7*"],
  ["exists", ...names(4_000)],
  ["touch", ...names(4_000)],
  ["mget", ...names(4_000)],
  ["mget", "long", "long", "k1", "nothing", "many"],
  ["hmget", "many", ...names(2_000), "f1", "f2"],
  ["hmget", "few", ...Array.from({ length: 400 }, (_, at) => `f${at}`)],
  ["hgetall", "many"],
  ["hgetall", "few"],
  ["hkeys", "many"],
  ["hvals", "many"],
  ["hrandfield", "many", "2000"],
  ["hrandfield", "many", "-2000", "withvalues"],
  ["hrandfield", "many", "9999", "withvalues"],
  ["lcs", "one", "other"],
  ["lcs", "one", "other", "len"],
  ["lcs", "one", "other", "idx", "withmatchlen"],
  ["bitcount", "long"],
  ["bitcount", "long", "7", "2000001", "bit"]
]

const DRAWN = 12_345

const begin = (store: Store, line: Line, reply: Reply): Steps.Steps | void => {
  const words = Command.words(...line)
  const context = { store, index: 0, featureLevel: Infinity, reply, draw: DRAWN }
  return CommandTable.find(words)!.run(words, context)
}

describe("a command that reads in steps", () => {
  it.each(requests)(
    "replies with the state at its start, whatever is written later: %s %s",
    (...line) => {
      const draw = PseudoRandom.from(line.length)
      const { store, write } = open(draw)
      for (let round = 0; round < runs(4); round++) {
        const [direct, writer] = [new ReplyEncoder(), new ReplyEncoder()]
        Steps.finish(begin(store, line, direct))
        const steps = begin(store, line, writer)
        assert.isDefined(steps)
        let count = 0
        for (; steps!.next().done !== true; count++) {
          for (let times = draw(50); times > 0; times--) write()
        }
        assert.isAbove(count, 0)
        assert.deepStrictEqual(writer.take(), direct.take())
        for (let times = 0; times < 200; times++) write()
      }
    }
  )
})
