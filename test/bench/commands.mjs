/**
 * `npm run bench -- commands`: the processor time of every command on data, on a single node and in
 * Redis with `appendfsync always`. Requests are pipelined, so that the command counts and not the
 * round trip. It takes some minutes. Linux only.
 *
 *   npm run bench -- commands [--only REGEX] [--millis N]
 */
import * as Net from "node:net"
import { parseArgs } from "node:util"
import * as CommandTable from "../../src/kv/CommandTable.ts"
import { samples, setupOf, wordsOf } from "./CommandSamples.mjs"
import * as Processes from "./Processes.mjs"
import * as Raftcache from "./Raftcache.mjs"
import * as Redis from "./Redis.mjs"
import { median, row } from "./Table.mjs"

const { values } = parseArgs({
  options: { only: { type: "string", default: "" }, millis: { type: "string", default: "80" } }
})

const SIZES = [
  { items: 10, valueBytes: 16 },
  { items: 500, valueBytes: 4_000 },
  { items: 10_000, valueBytes: 100_000 }
]

/** A pipeline doubles until it takes `PIPELINE_MILLIS`, or has `PIPELINE_LIMIT` samples. */
const PIPELINE_MILLIS = 10
const PIPELINE_LIMIT = 256

/** The first runs also pay for compiling. */
const RUNS = 4
const WARM_UP_MILLIS = 1_000

const WORST_SHOWN = 30
const END = "the end of the pipeline"

const encode = (words) =>
  `*${words.length}\r\n${words.map((word) => `$${`${word}`.length}\r\n${word}\r\n`).join("")}`

/** Returns a function that sends requests, and resolves with all their replies, unparsed. */
const connect = (port) => {
  const socket = Net.connect({ host: "127.0.0.1", port, noDelay: true }).setEncoding("latin1")
  const end = `$${END.length}\r\n${END}\r\n`
  return (requests) =>
    new Promise((resolve) => {
      let [replies, tail] = ["", ""]
      socket.removeAllListeners("data").on("data", (text) => {
        replies += text
        tail = (tail + text).slice(-end.length)
        if (tail === end) resolve(replies.slice(0, -end.length))
      })
      socket.write(requests + encode(["echo", END]), "latin1")
    })
}

/** Creates the keys of a sample, and returns its requests. */
const prepare = async ({ send }, sample, size) => {
  const words = wordsOf(size)
  const setup = setupOf(size, words)
  const used = [...new Set(sample.split(/,? /))]
  await send([["flushall"], ...used.flatMap((word) => setup[word] ?? [])].map(encode).join(""))
  for (const name of used.filter((word) => Array.isArray(words[word]))) {
    words[name] = (await send(encode(words[name]))).replace(/^.*\r\n/, "").slice(0, -2)
  }
  const requests = sample.split(", ").map((each) => each.split(" "))
  return requests.map((each) => encode(each.map((word) => words[word] ?? word))).join("")
}

/** The µs of one sample, or NaN if the server refuses it. The least of some runs counts. */
const measure = async (server, sample, size) => {
  const requests = await prepare(server, sample, size)
  if ((await server.send(requests)).startsWith("-")) return NaN
  // A worker sends one blocking command at a time, and a node starts only one for a connection.
  const limit = /^b[lrz]/.test(sample) ? 1 : PIPELINE_LIMIT
  let pipeline = 1
  const run = async () => {
    const [before, endAt] = [Processes.processorSeconds(server), performance.now() + server.millis]
    let count = 0
    for (let at = performance.now(); at < endAt; at = performance.now()) {
      await server.send(requests.repeat(pipeline))
      count += pipeline
      if (performance.now() - at < PIPELINE_MILLIS && pipeline < limit) pipeline *= 2
    }
    return 1e6 * (Processes.processorSeconds(server) - before) / count
  }
  let least = Infinity
  for (let round = 0; round < RUNS; round++) least = Math.min(least, await run())
  return least
}

const missing = CommandTable.all.map(({ name }) => name.replace("|", " "))
  .filter((name) => !samples.some((sample) => `${sample} `.startsWith(`${name} `)))
if (missing.length > 0) throw new Error(`add ${missing.join(", ")} to CommandSamples.mjs`)

const redis = await Redis.start(Processes.temporaryFolder(), "always")
const cluster = await Raftcache.startCluster({ size: 1, flags: { "compare-replicas": "no" } })
const [{ program, redisPort }] = cluster.nodes
const millis = Number(values.millis)
const ours = { pid: program.pid, send: connect(redisPort), millis }
const theirs = { pid: redis.pid, send: connect(redis.port), millis: millis / 5 }

// The first sample would otherwise pay for compiling what all requests run.
await measure({ ...ours, millis: WARM_UP_MILLIS }, "set t VALUE, get t", SIZES[0])

const shown = (figure) => Number.isNaN(figure) ? "refused" : figure.toFixed(1)
console.log(row("µs", SIZES.flatMap(({ items }) => [`${items} items`, "Redis", "ratio"])))
const ratios = []
for (const sample of samples.filter((each) => new RegExp(values.only).test(each))) {
  const cells = []
  for (const size of SIZES) {
    const [own, other] = [await measure(ours, sample, size), await measure(theirs, sample, size)]
    cells.push(own, other, own / other)
    if (Number.isFinite(own / other)) ratios.push({ sample, ...size, ratio: own / other })
  }
  console.log(row(sample.slice(0, 23), cells.map(shown)))
}
console.log(`\nThe median ratio is ${shown(median(ratios.map(({ ratio }) => ratio)))}. The worst:`)
ratios.sort((one, other) => other.ratio - one.ratio)
for (const { items, ratio, sample } of ratios.slice(0, WORST_SHOWN)) {
  console.log(`${shown(ratio).padStart(8)}  ${sample} (${items} items)`)
}
await Promise.all([cluster.stop("SIGTERM"), redis.stop()])
