/** The shop of docs/examples/service as many processes that connect to three servers. */
import { type IncomingMessage, request } from "node:http"
import { join } from "node:path"
import { json } from "node:stream/consumers"
import { setTimeout } from "node:timers/promises"
import { parseArgs } from "node:util"
import { freePorts } from "../process/Cluster.ts"
import { drawFrom, oneOf } from "./Draw.ts"
import { Fleet } from "./Fleet.ts"
import { Namespaces } from "./Namespaces.ts"

const SHOPS = { full: 20, short: 4 }
const RETRY_MILLIS = 30

/** The bound of the near caches that the judge expects, and that of its control. */
export const MAX_AGE_MILLIS = 100
const CONTROL_MAX_AGE_MILLIS = 60_000

const [main = "", folder = "", ...args] = process.argv.slice(2)
const flag = { type: "boolean", default: false } as const
export const { values: flags } = parseArgs({
  args,
  options: {
    shops: flag,
    outages: flag,
    controls: flag,
    short: flag,
    proxies: flag,
    seed: { type: "string", default: "1" }
  }
})
export const draw = drawFrom(Number(flags.seed))

process.env["MAX_AGE_MILLIS"] = String(flags.controls ? CONTROL_MAX_AGE_MILLIS : MAX_AGE_MILLIS)
if (!flags.proxies) Namespaces.prepare()

/** Each shop is known by its port. */
export const shops = await freePorts(flags.short ? SHOPS.short : SHOPS.full)

export const fleet = await Fleet.make({
  main,
  folder,
  redirect: join(main, "../../test/chaos/Redirect.mjs"),
  clients: shops.length,
  script: join(main, "../../docs/examples/service/run.mjs"),
  words: (client, at) => [at, String(shops[client])],
  ready: /accepts requests/
})
await fleet.heal()

export const problems: Array<string> = []

/** Undefined if the request has to be sent again. */
export const send = <A>(shop: number, method: string, path: string, session = "") =>
  new Promise<IncomingMessage>((resolve, reject) => {
    const headers = { authorization: session }
    request({ host: "127.0.0.1", port: shop, method, path, headers }, resolve)
      .on("error", reject).end()
  })
    .then(async (response) => ({ status: response.statusCode, result: await json(response) as A }))
    // It fails if no process listens, or if that was killed before it had answered.
    .then((answer) => answer.status === 503 ? undefined : answer, () => undefined)

/** Sends a request to one shop after another. Returns its result, and how often it was sent. */
export const ask = async <A>(method: string, path: string, session?: string) => {
  for (let sent = 1;; sent++, await setTimeout(RETRY_MILLIS)) {
    const answer = await send<A>(oneOf(shops, draw), method, path, session)
    if (answer !== undefined) return { ...answer, sent }
  }
}

/** What all shops have logged about shipping, in the order of time. */
export const shipments = () =>
  fleet.launched.flatMap((program) =>
    Array.from(
      program.output.matchAll(/timestamp=(\S+) .*ships (\S+) with the token (\d+)/g),
      ([, time, order, token]) => ({ program, at: Date.parse(time!), order, token: Number(token) })
    )
  ).sort((one, other) => one.at - other.at || one.token - other.token)

/** Adds what must hold in every run to the problems, prints them, and ends the servers. */
export const finish = async (): Promise<void> => {
  const tokens = shipments().map(({ token }) => token)
  for (const [at, token] of tokens.entries()) {
    if (token < tokens[at - 1]!) problems.push(`the token ${token} shipped after ${tokens[at - 1]}`)
  }
  for (const { output } of fleet.launched) problems.push(...output.match(/level=ERROR.*/g) ?? [])
  console.log(`  shipped under ${new Set(tokens).size} tokens`)
  for (const problem of problems) console.log(`  ${problem}`)
  await fleet.servers.close()
}
