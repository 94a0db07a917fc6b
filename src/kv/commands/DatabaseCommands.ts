/** The commands on whole databases, and MOVE, which takes a key from one to another. */
import * as Levels from "../../contract/Levels.ts"
import { keyAt, matches } from "../../contract/Words.ts"
import * as CommandCost from "./CommandCost.ts"
import type { Context, DataCommand, Run } from "./DataCommand.ts"
import { access, entriesOf, READS_AND_CHANGES, SYNTAX_ERROR } from "./DataCommand.ts"
import * as Selection from "./Selection.ts"

export const SAME_OBJECT = "ERR source and destination objects are the same"

const size: Run = (_, { reply, store }) => reply.integer(store.keys.size)

const flush = (clear: (store: Context["store"]) => void): Run => (words, { reply, store }) => {
  const how = words[1]
  const isKnown = how === undefined || matches(how, "async") || matches(how, "sync")
  if (!isKnown || words.length > 2) return reply.error(SYNTAX_ERROR)
  clear(store)
  reply.simple("OK")
}

const move: Run = (words, { index, reply, store }) => {
  const number = Selection.numberOf(words[2]!)
  if (typeof number === "string") return reply.error(number)
  if (number === store.number) return reply.error(SAME_OBJECT)
  const [key, target] = [keyAt(words, 1), store.shared.database(number)]
  const stored = store.read(key)
  if (stored === undefined || access({ store: target }, key) !== undefined) return reply.integer(0)
  target.put(key, stored.value, index, stored.expiresAtMillis)
  store.drop(key)
  store.notify("generic", "move_from", key)
  target.notify("generic", "move_to", key)
  reply.integer(1)
}

const swap: Run = ([, first, second], { index, reply, store: { shared } }) => {
  if (typeof Selection.intOf(first!) === "string") return reply.error("ERR invalid first DB index")
  if (typeof Selection.intOf(second!) === "string") {
    return reply.error("ERR invalid second DB index")
  }
  const [one, other] = [Selection.numberOf(first!), Selection.numberOf(second!)]
  if (typeof one === "string" || typeof other === "string") {
    return reply.error(Selection.OUT_OF_RANGE)
  }
  if (one !== other) shared.database(one).swap(shared.database(other), index)
  reply.simple("OK")
}

const { read, write } = entriesOf("server")

const EVERYWHERE = "request_policy:all_shards"

const FLUSH = {
  flags: ["write"],
  work: CommandCost.little,
  categories: ["keyspace", "dangerous"],
  tips: [EVERYWHERE, "response_policy:all_succeeded"]
} as const
const FLUSH_MODE = "[ASYNC | SYNC]"

export const commands: ReadonlyArray<DataCommand> = [
  read("dbsize", "", "integer", "1.0.0", size, "Returns the number of keys in the database.", {
    categories: ["keyspace"],
    tips: [EVERYWHERE, "response_policy:agg_sum"]
  }),
  write(
    "flushdb",
    FLUSH_MODE,
    "OK",
    "1.0.0",
    flush((store) => store.clear()),
    "Deletes all keys of the database.",
    FLUSH
  ),
  write(
    "flushall",
    FLUSH_MODE,
    "OK",
    "1.0.0",
    flush(({ shared }) => shared.clearAll()),
    "Deletes all keys of all databases.",
    FLUSH
  ),
  write("move", "key db:integer", "integer", "1.0.0", move, "Moves a key to another database.", {
    group: "generic",
    featureLevel: Levels.DATABASES,
    flags: ["write", "fast"],
    access: READS_AND_CHANGES,
    values: { db: Selection.SOME_NUMBERS }
  }),
  write("swapdb", "index1:integer index2:integer", "OK", "4.0.0", swap, "Swaps two databases.", {
    featureLevel: Levels.DATABASES,
    flags: ["write", "fast"],
    categories: ["keyspace", "dangerous"],
    values: { index1: Selection.SOME_NUMBERS, index2: Selection.SOME_NUMBERS },
    differs: "Empties the caches of clients that track keys."
  })
]
