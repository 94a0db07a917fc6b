/**
 * `npm run bench -- scripts`: the processor time that a replica takes to apply a script, against
 * its commands as entries of their own. The script moves a job through a queue.
 */
import * as Command from "../../src/contract/Command.ts"
import * as EncodedReply from "../../src/contract/replies/EncodedReply.ts"
import * as Machine from "../../src/kv/Machine.ts"
import { Store } from "../../src/kv/store/Store.ts"
import * as FeatureLevel from "../../src/raft/FeatureLevel.ts"
import { median, row } from "./Table.mjs"

const JOBS = 10_000
const WARM_UP_ROUNDS = 2
const ROUNDS = 7

const SCRIPT = `
local id, data = ARGV[1], ARGV[2]
local job = "job:" .. id
redis.call("HSET", job, "name", "ship", "data", data, "attempts", 0)
redis.call("LPUSH", KEYS[1], id)
redis.call("XADD", KEYS[3], "MAXLEN", "~", 1000, "*", "event", "added", "id", id)
redis.call("RPOPLPUSH", KEYS[1], KEYS[2])
redis.call("SET", job .. ":lock", "token", "PX", 30000)
redis.call("HINCRBY", job, "attempts", 1)
redis.call("LREM", KEYS[2], -1, id)
return redis.call("DEL", job, job .. ":lock")`

const DATA = "x".repeat(50)

const commandsOf = (id) =>
  [
    `HSET job:${id} name ship data ${DATA} attempts 0`,
    `LPUSH wait ${id}`,
    `XADD events MAXLEN ~ 1000 * event added id ${id}`,
    "RPOPLPUSH wait active",
    `SET job:${id}:lock token PX 30000`,
    `HINCRBY job:${id} attempts 1`,
    `LREM active -1 ${id}`,
    `DEL job:${id} job:${id}:lock`
  ].map((line) => line.split(" "))

const store = new Store()
let index = 0
const encode = (words) => Command.encodeCall(Command.words(...words))
const apply = (entry) => Machine.apply(store, entry, ++index, FeatureLevel.NEWEST)

const sha = Buffer.from(EncodedReply.read(apply(encode(["SCRIPT", "LOAD", SCRIPT]))).value)
const ids = Array.from({ length: JOBS }, (_, id) => String(id))
const single = ids.flatMap(commandsOf).map(encode)
const scripted = ids.map((id) =>
  encode(["EVALSHA", sha, "3", "wait", "active", "events", id, DATA])
)

const microsOf = (entries) => {
  const before = process.cpuUsage()
  let reply
  for (const entry of entries) reply = apply(entry)
  const { system, user } = process.cpuUsage(before)
  if (EncodedReply.read(reply).value !== 2) throw new Error("the last job was not deleted")
  return (user + system) / JOBS
}

const rounds = Array.from({ length: WARM_UP_ROUNDS + ROUNDS }, () => {
  const [commands, script] = [microsOf(single), microsOf(scripted)]
  return [commands, script, script / commands]
}).slice(WARM_UP_ROUNDS)
const medians = [0, 1, 2].map((at) => median(rounds.map((each) => each[at])).toFixed(2))
console.log(row("", ["commands", "script", "ratio"]))
console.log(row("µs for 8 commands", medians))
