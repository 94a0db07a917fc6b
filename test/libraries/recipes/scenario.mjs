/**
 * Takes the clients of all recipes through one fault of a new cluster, and prints the result of
 * each client as JSON. Run.mjs starts this program in its own namespaces.
 */
import { Queue } from "bullmq"
import { Redis } from "ioredis"
import { join } from "node:path"
import { setTimeout } from "node:timers/promises"
import { FaultyCluster } from "../../chaos/FaultyCluster.ts"
import { Namespaces } from "../../chaos/Namespaces.ts"
import { eventually } from "../../process/Eventually.ts"
import { MAIN, Program } from "../../process/Program.ts"
import { startProxy } from "./Haproxy.mjs"
import * as Languages from "./Languages.mjs"
import * as Manual from "./Manual.mjs"
import { HTTP_PORT, startService } from "./Service.mjs"

if (process.pid !== 1) throw new Error("this program changes the network. Start it with Run.mjs")

const PAUSE_MILLIS = 500
const LIMIT_MILLIS = 60_000
/** Longer than each timeout of the recipes, and than a node needs to close its connections. */
const TIMEOUTS_MILLIS = 16_000
/** With a delayed job, a worker blocks for 10 s at a time. The second of these replies is late. */
const IDLE_MILLIS = 19_000

const TRANSFERS = 4

/** More than a node applies ahead of its disk, with the window that it may still get then. */
const BEYOND_BOUND_MIB = 64

const { fault, flags = [], millis, password, programs, ...options } = JSON.parse(process.argv[2])
const { hasAllLanguages, isAtFollower, pauseMillis = PAUSE_MILLIS } = options

Namespaces.prepare()
const network = new Namespaces(3)
const hanging = {
  NODE_OPTIONS: `--require ${join(import.meta.dirname, "../../process/HungDisk.cjs")}`
}
const login = password ? { RAFTCACHE_REQUIREPASS: password } : {}
const optionsOf = network.options.bind(network)
network.options = (node) => ({ ...optionsOf(node), environment: { ...hanging, ...login } })
const cluster = new FaultyCluster(3, network, options.main ?? MAIN, "/run", [
  "--http",
  `0.0.0.0:${HTTP_PORT}`,
  ...flags
])
for (const node of password ? cluster.nodes : []) {
  const connect = node.connect.bind(node)
  node.connect = () => connect().then((client) => client.send("AUTH", password).then(() => client))
}
await cluster.complete()
const leader = await cluster.agreed()
const victim = fault === "follower partition" ? cluster.others(leader)[0] : leader
const others = cluster.others(victim)
const nodes = [victim, ...others].map(({ address }) => address)
const service = await startService(nodes)
const proxy = options.proxy && await startProxy(Program, options.proxy, cluster.nodes)

/** The events of each client, by its name. */
const events = {}
const errors = (line) => {
  if (!line.startsWith(`{"name"`)) return console.error(line)
  const event = JSON.parse(line)
  events[event.name] ??= []
  events[event.name].push(event)
}
const setup = JSON.stringify({ nodes, service: service.address, pauseMillis, ...options })
Languages.writeModules("/run/python", nodes)
const environment = {
  ...password && { REDIS_PASSWORD: password },
  ...proxy && { PROXY_URL: `redis://${password ? `:${password}@` : ""}${proxy.address}` }
}
const start = ([command, ...words]) =>
  new Program(words, { command, environment, errors, workingFolder: "/run/python" })
const python = (program, ...words) => start([join(programs.python, program), ...words])
const addresses = nodes.map(({ host, port }) => `${host}:${port}`)
const processes = [
  ...(proxy ? ["URL"] : ["ioredis", "node-redis", "BullMQ"]).map((library) =>
    start([process.execPath, join(import.meta.dirname, "clients.mjs"), setup, library])
  ),
  python("python", "clients.py", setup),
  ...(hasAllLanguages ? programs.commands : [])
    .map((command) => start([...command, String(pauseMillis), ...addresses]))
]
for (const { ended } of processes) void ended.then(() => process.exit(1))
await Promise.all(processes.map((each) => each.said(/started/)))
const names = Object.keys(events).sort()

if (hasAllLanguages && !proxy) {
  void python("celery", "--app", "tasks", "worker", "--pool", "solo").ended.then(() =>
    process.exit(1)
  )
  // Like Restart=always of systemd.
  const rq = () => python(...Manual.RQ_WORKER, "--quiet").ended.then(() => setTimeout(100)).then(rq)
  void rq()
}

// Messages and jobs come from the healthy side of the cluster.
const ignore = () => {}
const redis = new Redis({ ...nodes[1], password, maxRetriesPerRequest: null }).on("error", ignore)
const queueOf = (name) => new Queue(name, { connection: redis }).on("error", ignore)
const queues = names.filter((name) => /^BullMQ.*worker$/.test(name)).map(queueOf)
const feed = () =>
  setInterval(() => {
    redis.publish("news", Date.now()).catch(ignore)
    for (const queue of queues) queue.add("job", Date.now()).catch(ignore)
  }, PAUSE_MILLIS)
const feeding = feed()

const eventsOf = (name, kind) => events[name].filter((event) => event.kind === kind)
const writers = names.filter((name) => eventsOf(name, "writer").length > 0)
const firstSince = (time, name, kind) => eventsOf(name, kind).find(({ began }) => began > time)

const untilEach = (clients, what, holds) => {
  const missing = () => clients.filter((name) => !holds(name))
  const details = () =>
    missing().map((name) => `${name} does not ${what}: ${JSON.stringify(events[name].slice(-3))}`)
  return eventually(async () => missing().length === 0 || undefined, details, LIMIT_MILLIS)
}

const allWork = (time = Date.now()) =>
  untilEach(names, "work", (name) => firstSince(time, name, "ok"))

/** A write that a client still holds could yet be repeated. */
const allSettle = () => {
  const last = new Map(writers.map((name) => [name, eventsOf(name, "ok").at(-1)]))
  return untilEach(writers, "settle its writes", (name) => {
    const { began, serial } = last.get(name)
    return events[name].filter((event) => event.began <= began).length > serial
  })
}

/** `change` is "cut" or "mend". */
const links = (change, node) => {
  for (const peer of cluster.others(node)) {
    network[change](cluster.numberOf(node), cluster.numberOf(peer))
    network[change](cluster.numberOf(peer), cluster.numberOf(node))
  }
}

const powerOff = (node) => {
  network.cutFromClients(cluster.numberOf(node))
  links("cut", node)
  return node.end("SIGKILL")
}

/** On a busy machine, a node takes long to replay the scripts of BullMQ. */
const restart = async () => {
  for (const node of cluster.nodes) if (node.running === undefined) node.launch()
  await cluster.agreed(cluster.nodes, 2 * LIMIT_MILLIS)
}

/** The error of a write that each Sentinel client began late in a quorum loss. */
const refusals = {}

const loseQuorum = async (end) => {
  await Promise.all(others.map(end))
  await setTimeout(TIMEOUTS_MILLIS)
  const time = Date.now()
  // When node-redis has lost its sentinel, it waits for a leader, even if its node keeps it.
  const waits = (name) => name.includes("reversed") && !options.isBounded
  const clients = writers.filter((name) => name.endsWith("Sentinel") && !waits(name))
  await untilEach(
    clients,
    "get an error",
    (name) => refusals[name] = firstSince(time, name, "failed")?.error
  )
}

const FAULTS = {
  kill: () => victim.end("SIGKILL"),
  shutdown: () => victim.end("SIGTERM"),
  "power loss": () => powerOff(victim),
  "power loss after a reload": () => proxy.reload().then(() => powerOff(victim)),
  freeze: () => victim.program.pause(),
  partition: () => links("cut", victim),
  "follower partition": () => links("cut", victim),
  async "hung disk"() {
    void victim.program.signal("SIGUSR2")
    // The signal takes a moment, in which requests still succeed.
    await victim.program.said(/the disk hangs/)
  },
  /** The node applies writes ahead of its disk until they exceed its memory for the log. */
  async "hung disk under load"() {
    await FAULTS["hung disk"]()
    for (let left = BEYOND_BOUND_MIB; left > 0; left--) {
      await redis.set("ballast", Buffer.alloc(1024 * 1024)).catch(ignore)
    }
    await victim.program.said(/closing the Redis connections/)
  },
  async "paused disk"() {
    await FAULTS["hung disk"]()
    await setTimeout(millis)
    void victim.program.signal("SIGUSR2")
  },
  /** For clients at a follower. */
  election: () => others[1].end("SIGKILL"),
  async transfers() {
    for (let left = TRANSFERS; left > 0; left--) {
      await (await cluster.agreed()).ask((client) => client.send("RAFT", "TRANSFER"))
      await allWork()
    }
  },
  async "healed partition"() {
    links("cut", victim)
    await setTimeout(millis)
    links("mend", victim)
    await cluster.agreed()
  },
  async "isolation of all nodes"() {
    const ring = (change) => [1, 2, 3].forEach((number) => network[change](number, number % 3 + 1))
    ring("cut")
    await setTimeout(TIMEOUTS_MILLIS)
    ring("mend")
    await cluster.agreed()
  },
  async "rolling restart"() {
    for (const node of [victim, ...others]) {
      await node.end("SIGTERM")
      if (node === victim) await Promise.all([allWork(), setTimeout(TIMEOUTS_MILLIS)])
      await restart()
    }
  },
  async "slow replies"() {
    clearInterval(feeding)
    for (const queue of queues) await queue.add("job", 0, { delay: 10 * LIMIT_MILLIS })
    await setTimeout(IDLE_MILLIS)
    for (const { program } of cluster.nodes) program.pause()
    await setTimeout(millis)
    for (const { program } of cluster.nodes) program.resume()
    feed()
  },
  async "killed majority"() {
    await loseQuorum((node) => node.end("SIGKILL"))
    await restart()
  },
  async "silent majority"() {
    await loseQuorum(({ program }) => program.pause())
    for (const { program } of others) program.resume()
  }
}

await allWork()
// The start of the clients can cause an election on a busy machine.
const leaderInFault = isAtFollower ? others[1] : leader
await eventually(async () =>
  await cluster.agreed() === leaderInFault ||
  void await redis.call("RAFT", "TRANSFER", leaderInFault.id).catch(ignore)
)
service.spread()
const beganAt = Date.now()
await FAULTS[fault]()
const injectedAt = Date.now()
await allWork()
await allSettle()
await allWork()
proxy?.assertKeptRunningNodes()

/** The serial numbers of a writer. */
const storedBy = async (name) => {
  if (/^BullMQ.*producer$/.test(name)) {
    return (await queueOf(name).getWaiting()).map((job) => job.name)
  }
  const items = await redis.lrange(name === "RQ, producer" ? "rq:queue:RQ" : name, 0, -1)
  return name === "Celery, producer" ? items.map((item) => JSON.parse(item).headers.id) : items
}

const resultOf = async (name) => {
  const acknowledged = eventsOf(name, "ok").flatMap(({ serial }) => serial?.toString() ?? [])
  const stored = await storedBy(name)
  const distinct = new Set(stored)
  return {
    name,
    seconds: (firstSince(injectedAt, name, "ok").at - beganAt) / 1_000,
    lost: acknowledged.filter((serial) => !distinct.has(serial)).length,
    repeated: stored.length - distinct.size,
    errors: [...new Set(events[name].flatMap(({ at, error }) => at > beganAt && error || []))],
    refusal: refusals[name]
  }
}

process.stdout.write(JSON.stringify(await Promise.all(names.map(resultOf))), () => process.exit(0))
