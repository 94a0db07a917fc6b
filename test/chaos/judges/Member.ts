/**
 * A process of a trial, which runs the application of one judge. It takes the flags of the command
 * `raftcache` and embeds a node, or it connects to the servers `--at`.
 */
import { openSync, writeSync } from "node:fs"
import { join } from "node:path"
import { setTimeout } from "node:timers/promises"
import { parseArgs } from "node:util"
import { connect, open } from "raftcache/promise"
import type { Reply } from "../../process/RespClient.ts"
import { ConnectionLost, RespClient } from "../../process/RespClient.ts"
import { drawFrom } from "../Draw.ts"
import type { Common, Member } from "./Judge.ts"
import { now } from "./Judge.ts"
import type { Trial } from "./Judges.ts"
import { CONNECTED, EVENTS_FILE, judges, OUTAGE_MILLIS, SIGNALS } from "./Judges.ts"

/** The process looks at the clock this often, and records a longer gap as a pause. */
const WATCH_MILLIS = 20
const PAUSE_MILLIS = 100

const RETRY_MILLIS = 30
const SETTLE_LIMIT_MILLIS = 10_000

const text = { type: "string", default: "" } as const
const { values: flags } = parseArgs({
  options: { id: text, at: text, data: text, peers: text, redis: text, "protected-mode": text }
})
const { connects, folder, hasDefect, judge: name, seed }: Trial = JSON.parse(
  process.env["CHAOS_TRIAL"]!
)
const judge = judges[name]!

const file = openSync(join(folder, `${EVENTS_FILE}${process.pid}`), "a")
const record = (event: Common | { readonly _tag: string }): void =>
  void writeSync(file, `${JSON.stringify({ ...event, pid: process.pid, at: now() })}\n`)
const problem = (text: string): void => record({ _tag: "Problem", text })

process.on("uncaughtException", (error) => {
  problem(`the process has ended: ${error.stack}`)
  process.exit(1)
})

let seenAt = now()
setInterval(() => {
  if (now() - seenAt > PAUSE_MILLIS) record({ _tag: "Paused", since: seenAt })
  seenAt = now()
}, WATCH_MILLIS)

const signalled = (signal: NodeJS.Signals): Promise<void> =>
  new Promise((resolve) => process.on(signal, () => resolve()))

const [calm, check, stop] = [
  signalled(SIGNALS.calm),
  signalled(SIGNALS.check),
  signalled("SIGTERM")
]
let [isCalm, isClosed] = [false, false]

process.on(SIGNALS.block, () => {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, OUTAGE_MILLIS)
})

const { at, data, id, peers } = flags

const embed = async () => {
  const port = Number(flags.redis.split(":")[1])
  // Only the members are in its network.
  const own = { id, data, peers, protectedMode: false, redis: { port }, log: () => {} }
  const cache = await open({ ...judge.options, ...own })
  const client = await RespClient.connect(port)
  return { cache, redis: (...words: ReadonlyArray<string>) => client.send(...words) }
}

const attach = async () => {
  const cache = await connect({ at, log: () => {} })
  const redis = (...words: ReadonlyArray<string>) => cache.command(words) as Promise<Reply>
  return { cache, redis }
}

const { cache, redis } = await (connects ? attach() : embed())
cache.stopped.catch((error) => problem(`the cache has stopped: ${error}`))

const loop = async (
  isOver: () => boolean,
  step: () => Promise<unknown>,
  allowed: ReadonlyArray<string>
): Promise<void> => {
  while (!isOver() && !isClosed) {
    await step().catch((error: Error & { code?: string }) => {
      const { code, name, stack } = error
      const isAllowed = ["Unavailable", "UnknownOutcome", ...allowed].some((each) =>
        each === code || each === name
      )
      // Closing the cache also closes the connection to its Redis port.
      const isExpected = isAllowed || isClosed && error instanceof ConnectionLost
      if (!isExpected) problem(`an unexpected error: ${stack}`)
      return setTimeout(RETRY_MILLIS)
    })
  }
}

const repeated: Array<Promise<void>> = []
const followed: Array<Promise<void>> = []
const number = Number(id.slice(1))

const member: Member<{ readonly _tag: string }> = {
  number,
  folder,
  draw: drawFrom(seed + number),
  isCalm: () => isCalm || isClosed,
  record,
  problem,
  redis,
  repeat: (step, ...allowed) => void repeated.push(loop(() => isCalm, step, allowed)),
  follow: (step, ...allowed) => void followed.push(loop(() => false, step, allowed)),
  eventually: async (question) => {
    const until = now() + SETTLE_LIMIT_MILLIS
    for (let found; (found = await question()) !== undefined; await setTimeout(RETRY_MILLIS)) {
      if (now() > until) return problem(found)
    }
  }
}

const finalCheck = judge.application(hasDefect ? judge.control.defect(cache) : cache, member)

void stop.then(async () => {
  isClosed = true
  await cache.close()
  const ended = Promise.all([...repeated, ...followed])
  if (!await Promise.race([ended, setTimeout(SETTLE_LIMIT_MILLIS, false)])) {
    problem("a call was still pending long after close()")
  }
  process.exit(0)
})

console.log(CONNECTED)
await calm
isCalm = true
await Promise.all(repeated)
record({ _tag: "Quiet" })
await check
await finalCheck?.()
record({ _tag: "Checked" })
