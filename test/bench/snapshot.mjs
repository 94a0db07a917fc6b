/**
 * `npm run bench -- snapshot`: measures how long a snapshot blocks a node's event loop, and how
 * long a node needs to start from a snapshot. Uses one node on a real disk, and a new process for
 * each start. Each turn of the event loop is measured as the run time of its thread, with and
 * without garbage collection, and as wall time, which means little on a busy machine.
 * It does so with strings, and then with one sorted set of as many members.
 *
 *   npm run bench -- snapshot [--keys N] [--bytes N] [--later N] [--type string | zset]...
 */
import { Context, Effect, Exit, Layer, References, Scheduler, Scope } from "effect"
import { spawn } from "node:child_process"
import { once } from "node:events"
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs"
import { tmpdir, totalmem } from "node:os"
import { join } from "node:path"
import { constants, performance, PerformanceObserver } from "node:perf_hooks"
import { parseArgs } from "node:util"
import { setFlagsFromString } from "node:v8"
import { runInNewContext } from "node:vm"
import * as LocalStore from "../../src/access/replica/LocalStore.ts"
import * as Command from "../../src/contract/Command.ts"
import * as ImmediateScheduler from "../../src/live/ImmediateScheduler.ts"
import * as Garbage from "../../src/live/memory/GarbageLimit.ts"
import * as NodeDisk from "../../src/live/NodeDisk.ts"
import { Node } from "../../src/node/Node.ts"
import * as NodeProgram from "../../src/node/NodeProgram.ts"
import * as Timeouts from "../../src/node/Timeouts.ts"
import { Network } from "../../src/service/Network.ts"

const { values } = parseArgs({
  options: {
    keys: { type: "string", default: "1000000" },
    bytes: { type: "string", default: "256" },
    later: { type: "string", default: "100000" },
    type: { type: "string", multiple: true, default: ["string", "zset"] },
    /** Set for the child processes: the task and its folder. */
    fill: { type: "string" },
    restart: { type: "string" }
  }
})
const keys = Number(values.keys)
const later = Number(values.later)
/** One after the other. */
const RESTARTS = 3
const value = new Uint8Array(Number(values.bytes)).fill(7)

const folder = values.fill ?? values.restart

const MEMBER_BYTES = 12

let written = 0

/** A new score at each call, so that members move all over the set. */
const scored = (at) => [
  String(Math.imul(++written, 0x9e3779b1)),
  String(at).padStart(MEMBER_BYTES, "m")
]

/** For each type: its description, the commands that write one item and many, and an item. */
const TYPES = {
  string: {
    title: `${keys} keys of ${value.length} bytes`,
    one: ["SET"],
    many: ["MSET"],
    item: (at) => [`key:${at}`, value]
  },
  zset: {
    title: `one sorted set of ${keys} members of ${MEMBER_BYTES} bytes`,
    one: ["ZADD", "scores"],
    many: ["ZADD", "scores"],
    item: scored
  }
}

const type = TYPES[values.type[0]]

const program = Effect.provideService(
  NodeProgram.make({ ...Timeouts.defaults, requestTimeoutMillis: 600_000 }),
  Scheduler.Scheduler,
  ImmediateScheduler.scheduler
)

const open = async () => {
  Effect.runFork(Garbage.collectEarly(totalmem()))
  const scope = Effect.runSync(Scope.make())
  const storage = NodeDisk.layerStorage(folder, {
    clusterId: "00000000000000be",
    nodeId: "n1",
    members: { n1: "127.0.0.1:1" }
  })
  const silence = {
    run: () => Effect.void,
    setPeers: () => {},
    disconnect: () => {},
    send: () => {}
  }
  const network = Layer.succeed(Network, silence)
  const layer = Layer.effect(Node, program).pipe(
    Layer.provide(Layer.merge(storage, network)),
    Layer.provideMerge(LocalStore.layer()),
    Layer.provide(Layer.succeed(References.MinimumLogLevel, "Warn"))
  )
  const context = await Effect.runPromise(Layer.buildWithScope(layer, scope))
  return {
    node: Context.get(context, Node),
    store: Context.get(context, LocalStore.LocalStore),
    close: () => Effect.runPromise(Scope.close(scope, Exit.void))
  }
}

const write = (node, ...words) =>
  new Promise((resolve, reject) =>
    node.write(
      Command.encodeCall(Command.words(...words)),
      (outcome) => outcome._tag === "Done" ? resolve() : reject(new Error(JSON.stringify(outcome)))
    )
  )

const readable = (node) => new Promise((resolve) => node.read(resolve))

const snapshot = (node) => new Promise((resolve) => node.snapshot(resolve))

const sleep = (millis) => new Promise((resolve) => setTimeout(resolve, millis))

const PAIRS = 500

const fill = async (node) => {
  for (let from = 0; from < keys;) {
    const batch = []
    for (let i = 0; i < 20 && from < keys; i++, from += PAIRS) {
      const pairs = Array.from(
        { length: Math.min(PAIRS, keys - from) },
        (_, at) => type.item(from + at)
      )
      batch.push(write(node, ...type.many, ...pairs.flat()))
    }
    await Promise.all(batch)
  }
}

const set = (node, at) => write(node, ...type.one, ...type.item(at % keys))

const addSets = async (node, count) => {
  for (let from = 0; from < count; from += 1_000) {
    await Promise.all(
      Array.from({ length: Math.min(1_000, count - from) }, (_, at) => set(node, (from + at) * 7))
    )
  }
}

/** Total run time of this thread in milliseconds, without waiting for a processor. Linux only. */
const ranMillis = () =>
  Number(readFileSync("/proc/thread-self/schedstat", "utf8").split(" ")[0]) / 1e6

/** Garbage collections that have blocked the event loop. They are reported with a short delay. */
const collections = []
new PerformanceObserver((list) => collections.push(...list.getEntries()))
  .observe({ type: "gc" })

/** Time of garbage collection between `began` and `ended`. */
const collectionMillis = ({ began, ended }) => {
  let millis = 0
  for (const { duration, startTime } of collections) {
    millis += Math.max(0, Math.min(ended, startTime + duration) - Math.max(began, startTime))
  }
  return millis
}

/** Measures the turns of the event loop while `run` is running. */
const turnsOf = async (run) => {
  const turns = []
  let [last, lastRan] = [performance.now(), ranMillis()]
  let isOver = false
  const look = () => {
    const [now, ran] = [performance.now(), ranMillis()]
    turns.push({ began: last, ended: now, ran: ran - lastRan })
    ;[last, lastRan] = [now, ran]
    if (!isOver) setImmediate(look)
  }
  collections.length = 0
  setImmediate(look)
  const [began, beganRan] = [last, lastRan]
  await run()
  isOver = true
  const whole = { millis: performance.now() - began, ranMillis: ranMillis() - beganRan }
  await sleep(100)
  return { ...whole, turns }
}

const longest = (numbers) =>
  numbers.sort((one, other) => other - one).slice(0, 5).map((each) => each.toFixed(1)).join(", ")

/** Shorter turns are ignored. */
const NOTICED_MILLIS = 2

const show = (title, { millis, ranMillis: ran, turns }) => {
  const long = turns.filter((turn) => turn.ended - turn.began > NOTICED_MILLIS)
  const ours = long.map((turn) => Math.max(0, turn.ran - collectionMillis(turn)))
  const walls = long.map(({ began, ended }) => ended - began)
  console.log(
    `${title}: ${(millis / 1000).toFixed(2)} s (its thread ran ${(ran / 1000).toFixed(2)} s)\n` +
      `  longest turns: ${longest(ours)} ms of running without collection\n` +
      `                 ${longest(long.map((turn) => turn.ran))} ms of running\n` +
      `                 ${longest(walls)} ms of wall time\n` +
      `  longest collections: ${
        longest(collections.map(({ duration }) => duration))
      } ms of wall time`
  )
}

const sizeOf = (ending) =>
  readdirSync(folder).filter((name) => name.endsWith(ending))
    .reduce((sum, name) => sum + statSync(join(folder, name)).size, 0)

const megabytes = (bytes) => `${(bytes / 1e6).toFixed(0)} MB`

const seconds = (millis) => `${(millis / 1000).toFixed(2)} s`

/** The modules are loaded before the measurement, because main.js is a single file. */
const restart = async () => {
  const [began, beganRan] = [performance.now(), ranMillis()]
  const node = await open()
  await readable(node.node)
  console.log(
    `restart with ${later} writes after the snapshot: ready after ` +
      `${seconds(performance.now() - began)} (its thread ran ${
        seconds(ranMillis() - beganRan)
      }): ` +
      `${node.store.keys.size} keys, snapshot ${megabytes(sizeOf(".snapshot"))}, log ` +
      `${megabytes(sizeOf(".log"))}, memory ${megabytes(process.memoryUsage().rss)}`
  )
  await node.close()
}

/** Sends a hundred concurrent writes at a time until `isOver`. */
const writeUntil = async (node, isOver) => {
  for (let at = 0; !isOver(); at += 100) {
    await Promise.all(Array.from({ length: 100 }, (_, i) => set(node, (at + i) * 7)))
  }
}

const snapshotUnderWrites = async (node) => {
  let isTaken = false
  const taken = snapshot(node).then(() => {
    isTaken = true
  })
  await writeUntil(node, () => isTaken)
  await taken
}

const isOfWholeHeap = ({ detail }) => detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR

/** Writes until there was a full garbage collection. */
const collectionUnderWrites = (node) => writeUntil(node, () => collections.some(isOfWholeHeap))

const collectGarbage = async () => {
  setFlagsFromString("--expose-gc")
  runInNewContext("gc")()
  await sleep(100)
}

/** Fills the node and measures snapshots. Ends with `later` writes after the last snapshot. */
const fillAndSnapshot = async () => {
  const { close, node, store } = await open()
  await readable(node)
  await fill(node)
  console.log(`${type.title}, counted as ${megabytes(store.usedBytes)}`)
  // This also waits for the snapshot that began during the filling.
  await snapshot(node)
  // Collect garbage now, so that it does not disturb the next measurements.
  await collectGarbage()
  await set(node, 0)
  show("one second without requests", await turnsOf(() => sleep(1_000)))
  show("a snapshot without requests", await turnsOf(() => snapshot(node)))
  await set(node, 1)
  await collectGarbage()
  show("a snapshot under writes", await turnsOf(() => snapshotUnderWrites(node)))
  show(
    "writes until a full garbage collection",
    await turnsOf(() => collectionUnderWrites(node))
  )
  await snapshot(node)
  await addSets(node, later)
  await close()
}

/** Runs a task in a new process, which begins with empty memory. */
const inProcess = async (...words) => {
  const options = ["keys", "bytes", "later"].flatMap((name) => [`--${name}`, values[name]])
  const path = import.meta.filename
  const child = spawn(process.execPath, [path, ...words, ...options], {
    stdio: ["ignore", "inherit", "inherit"]
  })
  const [code] = await once(child, "close")
  if (code !== 0) throw new Error(`${words.join(" ")} ended with ${code}`)
}

if (values.fill !== undefined) {
  await fillAndSnapshot()
  process.exit(0)
}
if (values.restart !== undefined) {
  await restart()
  process.exit(0)
}
for (const name of values.type) {
  const own = mkdtempSync(join(tmpdir(), "raftcache-bench-"))
  try {
    await inProcess("--fill", own, "--type", name)
    for (let time = 0; time < RESTARTS; time++) await inProcess("--restart", own)
  } finally {
    rmSync(own, { recursive: true })
  }
}
