/**
 * An entry that throws stops every replica, and again at each restart. The comparison with Redis
 * draws arguments that both answer alike. These are the others: the edges of every kind of number.
 */
import { assert, it } from "@effect/vitest"
import * as PseudoRandom from "../../../src/base/PseudoRandom.ts"
import type { DataCommand } from "../../../src/kv/commands/DataCommand.ts"
import type { Argument } from "../../../src/kv/commands/Syntax.ts"
import * as CommandTable from "../../../src/kv/CommandTable.ts"
import { digest } from "../../../src/kv/store/StoreDigest.ts"
import { runs } from "../../Long.ts"
import { ScriptReplica } from "../scripts/ScriptReplica.ts"

const NOW_MILLIS = 1_800_000_000_000
const ROUNDS = runs(40)
const REQUESTS = 25

const INTEGERS = [31n, 32n, 48n, 53n, 62n, 63n, 64n]
  .flatMap((bits) => [2n ** bits - 1n, 2n ** bits, 2n ** bits / 1000n])
  .map(String)

const EXPONENTS = ["308", "324", "4932", "6000", "99999999999", "9".repeat(400)]

const FLOATS = ["1e", "1e-", "0e", "0x1p", "0x1p-", "0x0p"]
  .flatMap((start) => EXPONENTS.map((exponent) => start + exponent))

const NUMBERS = [...INTEGERS, ...FLOATS, "inf", "nan", "0", "9".repeat(4_900)]
  .flatMap((number) => [number, `-${number}`])

/** Numbers as they stand in bounds, ids of streams, and offsets and types of bit fields. */
const FORMS = ["(?", "?-?", "(?-?", "?-*", "#?", "i?"]

const PLAIN = ["0", "1", "1", "2", "-1", "f", "f", "i64", "-", "+", ">", "$", "*", ""]

const KEYS: Partial<Record<DataCommand["group"], string>> = {
  string: "string",
  bitmap: "string",
  hash: "hash",
  list: "list",
  set: "set",
  "sorted-set": "zset",
  stream: "stream"
}

/** A key of each type, in which all that has a name is called "f". */
const filled = (number: string): ScriptReplica => {
  const replica = new ScriptReplica()
  replica.apply({ _tag: "Time", millis: NOW_MILLIS })
  replica.exec(...[
    `set string ${number}`,
    `hset hash f ${number}`,
    "rpush list f 1 f",
    `sadd set f ${number}`,
    "zadd zset 1 f inf 1",
    "xadd stream 1 f 1",
    "xadd stream 2 f 1",
    "xgroup create stream f 0",
    "xreadgroup group f f count 1 streams stream >"
  ].map((line) => line.split(" ")))
  return replica
}

const drawing = (command: DataCommand, draw: PseudoRandom.Draw) => {
  const oneOf = <A>(all: ReadonlyArray<A>): A => all[draw(all.length)]!
  const word = ({ name, type }: Argument): string => {
    if (type === "key") return oneOf([KEYS[command.group] ?? oneOf(Object.values(KEYS)), "absent"])
    if (["group", "field", "numkeys", "numfields"].includes(name) && draw(8) > 0) {
      return name.startsWith("num") ? "1" : "f"
    }
    if (draw(2) === 0) return oneOf(PLAIN)
    const number = oneOf(draw(2) === 0 ? INTEGERS : NUMBERS)
    return draw(4) > 0 ? number : oneOf(FORMS).replaceAll("?", number)
  }
  const words = (argument: Argument): ReadonlyArray<string> => {
    const { arguments: inner, isOptional, token, type } = argument
    if (isOptional && draw(2) === 0) return []
    const before = token === undefined ? [] : [token]
    if (type === "pure-token") return before
    if (type === "oneof") return [...before, ...words(oneOf(inner))]
    return [...before, ...type === "block" ? inner.flatMap(words) : [word(argument)]]
  }
  return {
    number: () => oneOf(["1", oneOf(NUMBERS)]),
    request: () => [...command.name.split("|"), ...command.arguments.flatMap(words)]
  }
}

it.for(CommandTable.withOwn.map((command, seed) => ({ command, name: command.name, seed })))(
  "$name answers extreme arguments, and leaves a store that a snapshot can hold",
  ({ command, seed }) => {
    const { number, request } = drawing(command, PseudoRandom.from(seed))
    for (let round = 0; round < ROUNDS; round++) {
      const replica = filled(number())
      const requests = Array.from({ length: REQUESTS }, request)
      for (const words of requests) {
        try {
          command.waits?.(words.map((each) => Buffer.from(each)))
          replica.send(...words)
        } catch (thrown) {
          assert.fail(`${String(thrown)}, at ${words.join(" ")}`)
        }
      }
      replica.apply({ _tag: "Time", millis: NOW_MILLIS + 1_000 })
      const { store } = replica.reloaded()
      assert.strictEqual(digest(store), digest(replica.store), requests.join("\n"))
    }
  }
)
