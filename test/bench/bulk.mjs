/**
 * `npm run bench -- bulk` measures commands that work on a large part of a collection, at one node
 * and at one Redis. `--main` names the program of another version, which is measured as well.
 *
 *   npm run bench -- bulk [--rounds 3] [--items 500000] [--main FILE]
 */
import { parseArgs } from "node:util"
import * as Processes from "./Processes.mjs"
import * as Raftcache from "./Raftcache.mjs"
import * as Redis from "./Redis.mjs"
import { median, row } from "./Table.mjs"

const { values: flags } = parseArgs({
  options: {
    rounds: { type: "string", default: "3" },
    items: { type: "string", default: "500000" },
    main: { type: "string" }
  }
})

const ITEMS = Number(flags.items)
const HALF = ITEMS >> 1
const PENDING = Math.ceil(ITEMS / 5)
const AT_ONCE = 1_000

const parts = (count, wordsOf) =>
  Array.from(
    { length: Math.ceil(count / AT_ONCE) },
    (_, part) =>
      Array.from(
        { length: Math.min(AT_ONCE, count - part * AT_ONCE) },
        (_, at) => wordsOf(part * AT_ONCE + at)
      ).join(" ")
  )

const FILL = [
  ...parts(ITEMS, (at) => `${at * 7919 % ITEMS} member:${at}`).map((all) => `ZADD set ${all}`),
  ...Array.from({ length: PENDING }, () => "XADD stream * field value")
]

const DELIVER = [
  "XGROUP CREATE copy group 0",
  ...parts(PENDING, () => "").map(() => `XREADGROUP GROUP group a COUNT ${AT_ONCE} STREAMS copy >`)
]

/** Each row has a command, the number of items that it works on, and what must come before it. */
const ROWS = [
  ["ZRANGESTORE copy set 0 -1", ITEMS, []],
  ["ZUNIONSTORE copy 1 set", ITEMS, []],
  [`ZREMRANGEBYRANK copy 0 ${HALF - 1}`, HALF, ["COPY set copy"]],
  [`ZPOPMIN copy ${HALF}`, HALF, ["COPY set copy"]],
  ["XGROUP DELCONSUMER copy group a", PENDING, ["COPY stream copy", ...DELIVER]]
]

const carryOut = async (client, commands) => {
  for (let from = 0; from < commands.length; from += AT_ONCE) {
    const requests = commands.slice(from, from + AT_ONCE).map((command) => command.split(" "))
    const refusal = (await client.sendAll(requests)).find((reply) => reply?.message !== undefined)
    if (refusal !== undefined) throw new Error(refusal.message)
  }
}

/** The reply is not parsed, so that the client's time does not count. */
const microsOf = async (port, command) => {
  const client = Raftcache.connect(port)
  const beganAt = performance.now()
  const reply = await client.send(command)
  const micros = 1_000 * (performance.now() - beganAt)
  client.close()
  if (reply[0] === "-") throw new Error(reply)
  return micros
}

const startNode = async (script) => {
  const cluster = await Raftcache.startCluster({ size: 1, program: { script } })
  return (await cluster.agreed()).redisPort
}

const redis = await Redis.start(Processes.temporaryFolder(), "always")
const ports = { Redis: redis.port, raftcache: await startNode() }
if (flags.main !== undefined) ports["--main"] = await startNode(flags.main)

const servers = []
for (const port of Object.values(ports)) {
  const client = await Processes.RespClient.connect(port)
  await carryOut(client, FILL)
  servers.push({ client, port })
}

console.log(row("µs for an item", Object.keys(ports)))
for (const [command, items, before] of ROWS) {
  const micros = servers.map(() => [])
  for (let round = 0; round < Number(flags.rounds); round++) {
    for (const [at, { client, port }] of servers.entries()) {
      await carryOut(client, ["DEL copy", ...before])
      micros[at].push(await microsOf(port, command) / items)
    }
  }
  console.log(row(command.split(" copy")[0], micros.map((each) => median(each).toFixed(2))))
}
process.exit(0)
