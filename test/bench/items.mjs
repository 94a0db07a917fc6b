/**
 * `npm run bench -- items`: the memory of an item of a list, a set, a stream and a sorted set, and
 * the processor time of their commands among many items and among few. Each type is measured in its
 * own process, on a store without a node. An item has 12 bytes.
 *
 *   npm run bench -- items [--items N] [--rounds N]
 */
import { execFileSync } from "node:child_process"
import { parseArgs } from "node:util"
import * as Command from "../../src/contract/Command.ts"
import * as Machine from "../../src/kv/Machine.ts"
import { Store } from "../../src/kv/store/Store.ts"
import * as FeatureLevel from "../../src/raft/FeatureLevel.ts"
import { used } from "./Heap.mjs"
import { median, row } from "./Table.mjs"

const { values } = parseArgs({
  options: {
    items: { type: "string", default: "1000000" },
    rounds: { type: "string", default: "7" },
    type: { type: "string" }
  }
})

const FEW = 10_000
const MANY = Number(values.items)
const OPERATIONS = 10_000

const item = (at) => String(at).padStart(12, "m")
const score = (at) => String(Math.imul(at, 0x9e3779b1) >>> 0)
const id = (at) => `${1_700_000_000_000 + at}-0`

/**
 * For each type: the command that adds item number `at`, one that finds it, and two that change
 * the value and leave its size as it is. `next` is the number of an item that was never added.
 */
const TYPES = {
  list: {
    add: (key, at) => ["rpush", key, item(at)],
    find: (key, at) => ["lindex", key, `${at}`],
    change: (key, next) => [["rpush", key, item(next)], ["lpop", key]]
  },
  set: {
    add: (key, at) => ["sadd", key, item(at)],
    find: (key, at) => ["sismember", key, item(at)],
    change: (key, next) => [["sadd", key, item(next)], ["srem", key, item(next)]]
  },
  stream: {
    add: (key, at) => ["xadd", key, id(at), "f", item(at).slice(1)],
    find: (key, at) => ["xrange", key, id(at), "+", "count", "1"],
    change: (
      key,
      next
    ) => [["xadd", key, id(next), "f", item(next).slice(1)], ["xdel", key, id(next)]]
  },
  "sorted set": {
    add: (key, at) => ["zadd", key, score(at), item(at)],
    find: (key, at) => ["zrank", key, item(at)],
    change: (key, next) => [["zadd", key, score(next), item(next)], ["zrem", key, item(next)]]
  }
}

const measure = async (name) => {
  const { add, change, find } = TYPES[name]
  const store = new Store()
  let index = 0
  const encode = (words) => Command.encodeCall(Command.words(...words))
  const apply = (command) => Machine.apply(store, command, ++index, FeatureLevel.NEWEST)
  const fill = (key, size) => {
    for (let at = 0; at < size; at++) apply(encode(add(key, at)))
  }
  fill(`${FEW}`, FEW)
  const [before, countedBefore] = [used().counted, store.usedBytes]
  fill(`${MANY}`, MANY)
  const bytes = [used().counted - before, store.usedBytes - countedBefore]

  /** The median times of a command among few and many items, in µs. The two take turns. */
  const timesOf = (commandsOf) => {
    const rounds = Array.from({ length: Number(values.rounds) }, () =>
      [FEW, MANY].map((size) => {
        const commands = Array.from({ length: OPERATIONS }, () => commandsOf(size)).flat().map(
          encode
        )
        const start = process.cpuUsage()
        for (const command of commands) apply(command)
        const { system, user } = process.cpuUsage(start)
        return (system + user) / commands.length
      }))
    const [few, many] = [0, 1].map((at) => median(rounds.map((times) => times[at])))
    return [few, many, many / few]
  }
  let next = MANY
  const figures = [
    ...bytes.map((all) => all / MANY),
    ...timesOf((size) => [find(`${size}`, Math.floor(Math.random() * size))]),
    ...timesOf((size) => change(`${size}`, next++))
  ]
  console.log(row(name, figures.map((figure) => figure.toFixed(1))))
}

if (values.type !== undefined) {
  await measure(values.type)
} else {
  console.log(`Bytes per item among ${MANY}, and µs per command among ${FEW} and ${MANY} items`)
  console.log(row("", "bytes,counted,find few,many,ratio,change few,many,ratio".split(",")))
  for (const type of Object.keys(TYPES)) {
    const flags = ["--items", values.items, "--rounds", values.rounds, "--type", type]
    const args = ["--expose-gc", "--single-threaded", import.meta.filename, ...flags]
    execFileSync(process.execPath, args, { stdio: "inherit" })
  }
}
