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
      isConfirmed[number] =
        await tally.call(() => client.increment(`count:${number}`)) !== undefined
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

const POP_FIRST = `local first = redis.call("ZRANGE", KEYS[1], 0, 0)[1]
  if first then redis.call("ZREM", KEYS[1], first) end
  return first`

/** The commands of each kind of queue. `messageOf` finds the message in the reply to a poll. */
const QUEUES = {
  list: { add: (text) => ["RPUSH", "queue", text], poll: ["LPOP", "queue"] },
  script: { add: (text) => ["ZADD", "queue", text, text], poll: ["EVAL", POP_FIRST, "1", "queue"] },
  stream: {
    create: ["XGROUP", "CREATE", "queue", "workers", "$", "MKSTREAM"],
    add: (text) => ["XADD", "queue", "*", "text", text],
    poll: ["XREADGROUP", "GROUP", "workers", "one", "COUNT", "1", "NOACK", "STREAMS", "queue", ">"],
    messageOf: (reply) => reply.flat(Infinity).at(-1)
  }
}

/**
 * A worker whose polls mostly find nothing. An empty reply is a wrong value if a message was
 * confirmed before that poll began, and was still in the queue after it had ended.
 */
const poller =
  ({ add, create, messageOf = String, poll }) =>
  (open) =>
  async (
    { beside, other, run, tally }
  ) => {
    // The number of an event gives its order, which the clocks of two machines would not.
    let events = 0
    const [confirmedAt, emptyPolls, received] = [new Map(), [], []]
    const take = async (client) => {
      const began = ++events
      const reply = await client.command(poll)
      if (reply === null) emptyPolls.push({ began, ended: ++events })
      else received.push({ began, text: messageOf(reply) })
      return reply !== null
    }
    if (create) await other.command(create)
    await run(async (scene) => {
      const client = await open(scene)
      await client.get("ready")
      tally.every(CALL_MILLIS, () => tally.call(() => take(client)))
    })
    beside(2 * WRITE_MILLIS, async (number) => {
      await other.command(add(`${number}`))
      confirmedAt.set(`${number}`, ++events)
    })
    return async () => {
      // A message that is still in the queue is not lost.
      await settle(async () => !await take(other))
      const texts = new Set(received.map(({ text }) => text))
      const hasMissed = (empty) =>
        received.some(({ began, text }) =>
          confirmedAt.get(text) < empty.began && empty.ended < began
        )
      tally.add("wrong values", emptyPolls.filter(hasMissed).length)
      tally.add("lost messages", [...confirmedAt.keys()].filter((text) => !texts.has(text)).length)
      tally.add("repeated effects", received.length - texts.size)
    }
  }

const LOCK_MILLIS = 5_000
const HOLD_MILLIS = 700
const UNLOCK = `return redis.call("GET", KEYS[1]) == ARGV[1] and redis.call("DEL", KEYS[1])`

/**
 * Two processes try to take a lock with `SET NX`, and mostly find it taken. Two holders at once are
 * a wrong value, and so is a refusal that names a holder who had released the lock before.
 */
const lockWaiter = (open) => async ({ beside, other, run, tally }) => {
  let holders = 0
  // Only the tokens of `other`: a Redis client can repeat its `SET`, even after the release.
  const released = new Set()
  /** Resolves to whether it has held the lock and sent its release. */
  const attempt = async (send, token) => {
    const [began, releasedBefore] = [Date.now(), new Set(released)]
    const holder = await send(["SET", "lock", token, "NX", "GET", "PX", `${LOCK_MILLIS}`])
    tally.add("wrong values", releasedBefore.has(holder))
    if (holder !== null && holder !== token) return false
    // After a late reply, the lock could expire while it is held.
    if (Date.now() - began < LOCK_MILLIS / 2) {
      tally.add("wrong values", ++holders > 1)
      await sleep(HOLD_MILLIS)
      holders--
    }
    await send(["EVAL", UNLOCK, "1", "lock", token])
    return true
  }
  await run(async (scene) => {
    const client = await open(scene)
    await client.get("ready")
    const send = async (words) => (await tally.call(() => client.command(words)))?.value
    tally.every(CALL_MILLIS, (number) => attempt(send, `own:${number}`))
  })
  beside(WRITE_MILLIS, async (number) => {
    const token = `other:${number}`
    if (await attempt((words) => other.command(words), token)) released.add(token)
  })
}

/** Programs whose requests mostly change nothing (docs/adr/0057-dry-runs.md). */
const WAITERS = {
  ...Object.fromEntries(
    Object.entries(QUEUES).map(([kind, queue]) => [`${kind} poller`, poller(queue)])
  ),
  "lock waiter": lockWaiter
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

/** Default number of keys. Each is asked for again after 3 s, and expires after 4 s. */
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

const PAGE_ROWS = 200
/** The interval of the changes of the page's own rows. */
const PAGE_CHANGE_MILLIS = 2_500

/**
 * A cached page whose load reads its rows through another cache, which also has other rows. Another
 * process changes those often, and one of the page's rows now and then. `loads` counts the loads of
 * the page, except for the first one after each change of its own rows.
 */
const nestedPage = async ({ beside, other, run, tally }) => {
  const [source, invalidated] = [Array(2 * PAGE_ROWS).fill(1), Array(2 * PAGE_ROWS).fill(1)]
  let isLoadDue = false
  const options = { ttl: "1h", onError: ignore }
  const rowsOf = (cache) =>
    cache.cached({
      ...options,
      prefix: "row:",
      load: async (id) => {
        const row = source[id]
        await sleep(LOAD_MILLIS)
        return row
      }
    })
  await run(async ({ connect }) => {
    const cache = await connect()
    const rows = rowsOf(cache)
    const load = () => {
      tally.add("loads", !isLoadDue)
      isLoadDue = false
      return Promise.all(Array.from({ length: PAGE_ROWS }, (_, id) => rows.get(id)))
    }
    const pages = cache.cached({ ...options, prefix: "page:", load })
    await pages.get("home")
    tally.every(CALL_MILLIS, async () => {
      const least = [...invalidated]
      const result = await tally.call(() => pages.get("home"))
      if (result === undefined) return
      tally.add("wrong values", result.value.some((row, id) => !(row >= least[id])))
    })
  })
  const rows = rowsOf(other)
  const change = async (id) => {
    const row = ++source[id]
    await rows.invalidate(id)
    invalidated[id] = Math.max(invalidated[id], row)
  }
  beside(CALL_MILLIS, async (number) => {
    const id = PAGE_ROWS + number % PAGE_ROWS
    await rows.get(id)
    await change(id)
  })
  beside(PAGE_CHANGE_MILLIS, (number) => {
    isLoadDue = true
    // The ids come from all parts of the page.
    return change(67 * number % PAGE_ROWS)
  })
}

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
  ...Object.fromEntries(
    ["ioredis", "connect"].flatMap((client) =>
      Object.entries(WAITERS).map((
        [name, program]
      ) => [`${client}: ${name}`, program(CLIENTS[client])])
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
  "connect: cached, nested page": nestedPage,
  "connect: getOrSet": getOrSet,
  "connect: lock": lock,
  "connect: script": script(false),
  "connect: script beside a server": script(true)
}
