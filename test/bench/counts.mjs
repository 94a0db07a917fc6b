/**
 * `npm run bench -- counts [COMMAND...]`: the processor time of a script for each unit of work that
 * is counted, for every command of the table, as a multiple of that of INCR. The count decides when
 * a trial begins, and only a script on trial can be ended. So a high multiple is a fault.
 *
 * Each command gets a few random requests on each kind of value. The slowest is shown.
 */
import { parseArgs } from "node:util"
import * as PseudoRandom from "../../src/base/PseudoRandom.ts"
import * as Steps from "../../src/base/Steps.ts"
import * as Command from "../../src/contract/Command.ts"
import * as CommandTable from "../../src/kv/CommandTable.ts"
import * as Limits from "../../src/kv/Limits.ts"
import * as Machine from "../../src/kv/Machine.ts"
import { Store } from "../../src/kv/store/Store.ts"
import { NEWEST } from "../../src/raft/FeatureLevel.ts"
import { described } from "../../src/sim/types/TypesRequests.ts"
import { median } from "./Table.mjs"

/** Multiples above this fail the benchmark. */
const LIMIT = 10

const REQUESTS = 3
const LEAST_MICROS = 4_000
/**
 * Maximum number of measurements of a high multiple. The lowest result counts, because the first
 * runs are not compiled.
 */
const TRIES = 5

/** The number of items in each collection and of other keys, and the name of an item. */
const padded = (length) => (at) => String(at).padStart(length, "n")
const SHAPES = {
  "4 items": [4, padded(4)],
  "512 integers": [512, (at) => String(1e15 + at)],
  "500 names of 60": [500, padded(60)],
  "500 names of 1,000": [500, padded(1_000)],
  "500 names of 8,000": [500, padded(8_000)],
  "600 names of 8,000": [600, padded(8_000)],
  "100 names of 60,000": [100, padded(60_000)],
  "20,000 names of 300": [20_000, padded(300)]
}

const ITEMS = ["field", "member", "element", "pivot"]
const KEY_OF = { list: "l1", set: "s1", "sorted-set": "z1", stream: "x1", hash: "h1" }

let index = 0
const encode = (...words) => Command.encodeCall(Command.words(...words))

const filled = (count, nameOf) => {
  // Every script is on trial, so that it can be undone.
  const store = new Store({ ...Limits.standard, trialBytes: 0 })
  const send = (...words) => Machine.apply(store, encode(...words), ++index, NEWEST)
  Machine.apply(store, Command.encode({ _tag: "Time", millis: 1e12 }), ++index, NEWEST)
  for (let at = 0; at < count; at++) {
    const name = nameOf(at)
    send("SET", name, "1")
    send("HSET", "h1", name, "1")
    send("RPUSH", "l1", name)
    send("SADD", "s1", name)
    send("ZADD", "z1", String(at), name)
    send("XADD", "x1", `1-${at + 1}`, name, "1")
  }
  send("SET", "k1", nameOf(0).repeat(count))
  send("XGROUP", "CREATE", "x1", "g1", "0")
  send("XREADGROUP", "GROUP", "g1", "ann", "COUNT", String(count >> 1), "STREAMS", "x1", ">")
  return store
}

const SCRIPT = "for _ = 1, KEYS[1] do redis.pcall(unpack(ARGV)) end"

/** Runs the request `calls` times in one script, and undoes that. Returns the time and the work. */
const run = (store, words, calls) => {
  const entry = encode("EVAL", SCRIPT, "1", String(calls), ...words)
  const [beganAt, used] = [performance.now(), process.cpuUsage()]
  const steps = Machine.begin(store, entry, ++index, NEWEST)
  while (store.trials.current?.isWaiting !== true) steps.next()
  const { system, user } = process.cpuUsage(used)
  // The elapsed time includes other processes, and the CPU time includes V8's other threads.
  const micros = Math.min(1_000 * (performance.now() - beganAt), system + user)
  store.trials.current.dismiss()
  Steps.finish(steps)
  return { micros, work: store.lastWorkBytes }
}

const microsPerUnit = (store, words, leastMicros = LEAST_MICROS) => {
  for (let calls = 4;; calls *= 4) {
    const { micros, work } = run(store, words, calls)
    if (micros >= leastMicros) return micros / work
  }
}

const { positionals: names } = parseArgs({ allowPositionals: true })
const commands = CommandTable.all.filter(({ flags, name }) =>
  !flags.includes("noscript") && (names.length === 0 || names.includes(name))
)

const draw = PseudoRandom.from(1)
const slowest = new Map()
for (const [shape, [count, nameOf]] of Object.entries(SHAPES)) {
  const store = filled(count, nameOf)
  const increment = () => microsPerUnit(store, ["INCR", "counter"], 10 * LEAST_MICROS)
  const usual = median(Array.from({ length: TRIES }, increment))
  for (const command of commands) {
    const isOfAnyType = command.group === "generic" || command.name === "memory|usage"
    const keys = isOfAnyType ? ["k1", ...Object.values(KEY_OF)] : Array(REQUESTS).fill("k1")
    for (const [nth, other] of keys.entries()) {
      let nthKey = 0
      const wordOf = ({ name, type }, word) => {
        if (type !== "key") return ITEMS.includes(name) && nth > 0 ? nameOf(count - nth) : word
        // Some commands need two different keys, and others are costly only with the same twice.
        const isSame = nthKey++ === (command.name.endsWith("store") ? 1 : 0) || nth === 1
        return isSame && (nthKey === 1 || !isOfAnyType) ? KEY_OF[command.group] ?? other : "other"
      }
      const words = described(command, 2, wordOf)(1, draw)
      let multiple = Infinity
      for (let tries = 0; tries < TRIES && multiple > LIMIT / 2; tries++) {
        multiple = Math.min(multiple, microsPerUnit(store, words) / usual)
      }
      if (multiple > (slowest.get(command)?.multiple ?? 0)) {
        slowest.set(command, { multiple, shape, words })
      }
    }
  }
}

const shown = (word) => Buffer.from(word.subarray(0, 12)).toString("latin1")
const rows = [...slowest.values()].sort((one, other) => other.multiple - one.multiple)
for (const { multiple, shape, words } of rows) {
  console.log(
    `${multiple.toFixed(1).padStart(7)}  ${shape.padEnd(21)}${words.map(shown).join(" ")}`
  )
}
if (rows[0].multiple > LIMIT) process.exitCode = 1
