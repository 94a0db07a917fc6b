/**
 * No state that is local to a replica may change the result of a log entry
 * (docs/contributing/how-it-is-tested.md#twins). `RAFTCACHE_TWINS_MINUTES=10` runs new seeds for
 * that time, and `RAFTCACHE_TWINS_SEED=7` runs one seed.
 */
import { randomInt } from "node:crypto"
import { it } from "vitest"
import { IS_LONG, runs } from "../../Long.ts"
import { turn } from "../../Turn.ts"
import type { Event, Log } from "./RandomLog.ts"
import { randomLog } from "./RandomLog.ts"
import { failureOf } from "./Twins.ts"

const MINUTES = Number(process.env["RAFTCACHE_TWINS_MINUTES"] ?? 0)
const SEED = process.env["RAFTCACHE_TWINS_SEED"]

const SEEDS = runs(132)

/** Includes the time to shrink a log. */
const LIMIT_MILLIS = (MINUTES + 10) * 60_000

function* seeds(): Generator<number> {
  if (SEED !== undefined) return yield Number(SEED)
  const first = MINUTES > 0 || IS_LONG ? randomInt(2 ** 31) : 1
  const endMillis = performance.now() + MINUTES * 60_000
  let seed = first
  while (MINUTES > 0 ? performance.now() < endMillis : seed < first + SEEDS) yield seed++
  if (MINUTES > 0) process.stdout.write(`The twins agree in ${seed - first} seeds from ${first}.\n`)
}

/** Leaves out the events that a failure does not need. */
const shrink = async (log: Log): Promise<Log> => {
  let { events } = log
  for (const count of [64, 32, 16, 8, 4, 2, 1, 1]) {
    for (let from = events.length - count; from >= 0; from -= count) {
      const fewer = [...events.slice(0, from), ...events.slice(from + count)]
      if (failureOf({ ...log, events: fewer }) !== undefined) events = fewer
      await turn()
    }
  }
  return { ...log, events }
}

const show = (event: Event): string =>
  JSON.stringify(event, (_, value: unknown) => {
    if (typeof value === "string" && value.length > 24) return `<${value.length} bytes>`
    const isLong = Array.isArray(value) && value.length > 12
    return isLong ? [...value.slice(0, 8), `<${value.length - 8} more>`] : value
  })

it("replicas that differ only locally agree on replies, data, memory and work", async () => {
  for (const seed of seeds()) {
    await turn()
    const log = randomLog(seed)
    if (failureOf(log) === undefined) continue
    const least = await shrink(log)
    const head = `RAFTCACHE_TWINS_SEED=${seed} fails. Its shrunk log begins at level ${log.level}:`
    throw new Error([head, ...least.events.map(show)].join("\n"), { cause: failureOf(least) })
  }
}, LIMIT_MILLIS)
