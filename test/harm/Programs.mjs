/**
 * The programs that users write. Each gets the scene of Run.mjs, starts its work, and returns a
 * function that counts the harm when the cluster is healthy again.
 */
import { createRequire } from "node:module"
import { addressesOf, CLIENTS, EMBEDDED, quiet, sentinelsOf } from "./Clients.mjs"
import { settle, sleep } from "./Tally.mjs"

/** The interval of a program's calls, and of the writes of other programs beside it. */
const CALL_MILLIS = 200
const WRITE_MILLIS = 500

/** Shorter than a reconnection, so that each one shows as lost messages. */
const MESSAGE_MILLIS = 50
/** A subscriber that has not got a message by then has lost it. */
const DELIVERY_MILLIS = 15_000

const ignore = () => {}

const counter = (open) => async ({ other, run, tally }) => {
  const isConfirmed = []
  await run(async (scene) => {
    const client = await open(scene)
    await client.get("ready")
    tally.every(CALL_MILLIS, async () => {
      const number = isConfirmed.push(false) - 1
      isConfirmed[number] = await tally.call(() =>
        client.increment(`count:${number}`)
      ) !== undefined
    })
  })
  return async () => {
    const counts = await other.command(["MGET", ...isConfirmed.map((_, at) => `count:${at}`)])
    for (const [number, count] of counts.entries()) {
      tally.add("lost writes", isConfirmed[number] && count === null)
      tally.add("repeated effects", count > 1)
    }
  }
}

const reader = (open) => async ({ beside, other, run, tally }) => {
  let confirmed = await other.increment("version")
  await other.set("session", "open", { ttl: "1h" })
  await run(async (scene) => {
    const client = await open(scene)
    await client.get("ready")
    tally.every(CALL_MILLIS, async (number) => {
      const [read, least] = number % 2
        ? [() => client.ttl("session"), 1]
        : [() => client.get("version"), confirmed]
      const result = await tally.call(read)
      if (result !== undefined) tally.add("wrong values", !(Number(result.value) >= least))
    })
  })
  beside(WRITE_MILLIS, async () => {
    const version = await other.increment("version")
    confirmed = Math.max(confirmed, version)
  })
}

const subscriber = (open) => async ({ beside, other, run, tally }) => {
  const [confirmed, heard] = [[], []]
  await run(async (scene) => (await open(scene)).subscribe("news", (text) => heard.push(text)))
  beside(MESSAGE_MILLIS, async (number) => {
    await other.messages.channel("news").publish(`${number}`)
    confirmed.push(`${number}`)
  })
  return async () => {
    const lost = () => confirmed.filter((text) => !heard.includes(text)).length
    await settle(() => heard.includes(confirmed.at(-1)), DELIVERY_MILLIS)
    tally.add("lost messages", lost())
    tally.add("repeated effects", heard.length - new Set(heard).size)
  }
}

/** Only these programs need the packages of this folder. A run cannot load modules. */
const loadBullMq = () => createRequire(import.meta.url)("bullmq")

const JOB_MILLIS = 1_000

const bullMq = (connectionOf, options) => {
  const program = async ({ other, run, tally }) => {
    const [{ Queue, Worker }, confirmed, runs] = [loadBullMq(), [], []]
    await run(async ({ urls }) => {
      const connection = connectionOf(urls)
      const work = ({ data }) => sleep(100).then(() => void runs.push(data))
      const queue = quiet(new Queue("jobs", { connection }))
      await quiet(new Worker("jobs", work, { connection, ...options })).waitUntilReady()
      await queue.waitUntilReady()
      tally.every(JOB_MILLIS, async (number) => {
        if (await tally.call(() => queue.add("job", { number }))) confirmed.push(number)
      })
    })
    return async () => {
      // A job whose end was not recorded stays active, until it counts as stalled and runs again.
      await settle(async () =>
        await other.command(["EXISTS", "bull:jobs:wait", "bull:jobs:active"]) === 0
      )
      const numbers = new Set(runs.map(({ number }) => number))
      tally.add("lost messages", confirmed.filter((number) => !numbers.has(number)).length)
      tally.add("repeated effects", runs.length - numbers.size)
    }
  }
  return Object.assign(program, { prepare: loadBullMq })
}

/** Each of so many keys is asked for again after 3 s, and expires after 4 s. */
const KEYS = 15
const LOAD_MILLIS = 20

/**
 * A cache in front of a source whose rows change. `open(cache, load)` returns `get` and
 * `invalidate` for ids. With `isShared`, another process loads the same keys.
 */
const inFrontOfSource =
  (open, { isShared, keys = KEYS, loadMillis = LOAD_MILLIS } = {}) =>
  async ({ beside, other, run, tally }) => {
    const [rows, invalidated] = [Array(keys).fill(1), Array(keys).fill(1)]
    const load = async (id) => {
      tally.add("loads")
      const row = rows[id]
      await sleep(loadMillis)
      return row
    }
    await run(async ({ connect }) => {
      const { get } = open(await connect(), load)
      tally.every(CALL_MILLIS, async (number) => {
        const [id, least] = [number % keys, invalidated[number % keys]]
        const result = await tally.call(() => get(id))
        if (result !== undefined) tally.add("wrong values", !(result.value >= least))
      })
    })
    const { get, invalidate } = open(other, load)
    if (isShared) beside(WRITE_MILLIS, (number) => get(number % keys))
    beside(2 * WRITE_MILLIS, async (number) => {
      const id = 7 * number % keys
      const row = ++rows[id]
      await invalidate(id)
      invalidated[id] = Math.max(invalidated[id], row)
    })
  }

const cached = (options, deadlineMillis, source) =>
  inFrontOfSource((cache, load) => {
    const rows = cache.cached({ prefix: "row:", ttl: "4s", load, onError: ignore, ...options })
    return {
      get: (id) => rows.get(id, deadlineMillis && { signal: AbortSignal.timeout(deadlineMillis) }),
      invalidate: (id) => rows.invalidate(id)
    }
  }, source)

const getOrSet = inFrontOfSource((cache, load) => ({
  get: (id) => cache.getOrSet(`row:${id}`, async () => `${await load(id)}`, { ttl: "4s" }),
  invalidate: (id) => cache.delete(`row:${id}`)
}))

/** A lost lock counts as a failed call. Two holders at once count as a wrong value. */
const lock = async ({ beside, other, run, tally }) => {
  let lease
  await run(async ({ connect }) => void (lease = await (await connect()).lease.acquire("report")))
  beside(2 * WRITE_MILLIS, async () => {
    const second = await other.lease.acquireIfFree("report")
    if (second) tally.add("wrong values", !lease.lost.aborted)
    await second?.release()
  })
  return () => tally.add("failed calls", lease.lost.aborted)
}

const SCRIPT_MILLIS = 2_000
/** Less than `maxWait`, after which a script would rightly load beside the server. */
const REPORT_MILLIS = 4_000

/** With `hasServer`, a server refreshes a slow report whenever it is stale. */
const script = (hasServer) => async ({ beside, other, run, tally }) => {
  const reportOf = (cache, load) =>
    cache.cached({ prefix: "report:", ttl: "1s", staleFor: "1h", load, onError: ignore })
  const millis = hasServer ? REPORT_MILLIS : LOAD_MILLIS
  await reportOf(other, async () => 1).get("sales")
  if (hasServer) {
    const server = reportOf(other, () => sleep(millis).then(() => 1))
    void server.refresh("sales").catch(ignore)
    beside(millis + CALL_MILLIS, () => server.refresh("sales"))
  }
  const load = () => (tally.add("loads"), sleep(millis).then(() => 1))
  await run(({ connect }) =>
    tally.every(SCRIPT_MILLIS, async () => {
      const cache = (await tally.call(connect))?.value
      if (cache === undefined) return
      await tally.call(() => reportOf(cache, load).get("sales"))
      await tally.call(() => cache.close())
    })
  )
}

export const PROGRAMS = {
  ...Object.fromEntries(
    Object.entries(CLIENTS).flatMap(([client, open]) =>
      Object.entries({ counter, reader, subscriber }).map(([name, program]) => [
        `${client}: ${name}`,
        Object.assign(program(open), { isEmbedded: client === EMBEDDED })
      ])
    )
  ),
  "BullMQ": bullMq((urls) => addressesOf(urls)[0]),
  "BullMQ Sentinel": bullMq(
    (urls) => ({ ...sentinelsOf(urls), socketTimeout: 15_000 }),
    { runRetryDelay: 1_000 }
  ),
  "connect: cached": cached({}),
  "connect: cached, deadline": cached({}, 2_000),
  "connect: cached, deadline, hot keys": cached({}, 2_000, { keys: 3 }),
  "connect: cached, slow source": cached({}, 10_000, {
    isShared: true,
    keys: 3,
    loadMillis: 1_500
  }),
  "connect: cached, staleFor": cached({ staleFor: "1h" }),
  "connect: cached, staleFor, deadline": cached({ staleFor: "1h" }, 2_000),
  "connect: getOrSet": getOrSet,
  "connect: lock": lock,
  "connect: script": script(false),
  "connect: script beside a server": script(true)
}
