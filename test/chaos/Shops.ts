/**
 * Customers of the shops sign in, place orders and look at likes, while servers and shops are killed
 * and cut off. Counters must be exact, no shop may ship after one with a higher token has begun, and
 * the near caches must keep their promises.
 */
import { setTimeout } from "node:timers/promises"
import { connect } from "raftcache/promise"
import { eventually } from "../process/Eventually.ts"
import { oneOf, shuffled } from "./Draw.ts"
import { faults } from "./Faults.ts"
import * as NearReads from "./NearReads.ts"
import {
  ask,
  draw,
  finish,
  flags,
  fleet,
  MAX_AGE_MILLIS,
  problems,
  send,
  shipments,
  shops
} from "./ShopFleet.ts"

const ROUNDS = { full: 2, short: 1 }

const CUSTOMERS = 4
const SIGN_INS = 8
const ORDERS = 2
/** Between two visits of a customer, so that one shop can ship all orders. */
const REST_MILLIS = 600
const PEACE_MILLIS = 800
const OUTAGE_MILLIS = 2_800
/** The TTL of the shop's counter of sign-ins. */
const WINDOW_MILLIS = 60_000

const ITEMS = ["coffee", "tea"]
const BROWSERS = 4
/** A browser stays at a shop for this many calls, so that it meets a warm near cache. */
const LOOKS = 50
const LOOK_MILLIS = 15
/** Average number of calls of a browser for each call that is a like. */
const LOOKS_PER_LIKE = 25
const LIKE_MILLIS = 200
/** With fewer hits, the run says too little about near caches. */
const HITS_PERCENT_MIN = 50
const VIOLATIONS_SHOWN = 5

const rounds = flags.short ? ROUNDS.short : ROUNDS.full
const auditor = await connect({ at: fleet.at, log: () => {} })

const calls: Array<NearReads.Call> = []
const numbers: Array<number> = []
const counters = { exact: 0, bounded: 0 }
let isCalm = false

const audit = (key: string) =>
  eventually(() => auditor.get(key).then((text) => Number(text ?? 0), () => undefined))

/** A request that got no answer from its shop may have been counted or not. */
const visit = async (account: string): Promise<void> => {
  const beganAt = performance.now()
  const signIns = await Promise.all(
    Array.from({ length: SIGN_INS }, () => ask<string>("POST", `/sessions/${account}`))
  )
  const most = signIns.reduce((sum, { sent }) => sum + sent, 0)
  const count = await audit(`sign-ins:${account}`)
  if (performance.now() - beganAt < WINDOW_MILLIS) {
    counters[most === SIGN_INS ? "exact" : "bounded"]++
    if (count < SIGN_INS || count > most) {
      problems.push(`${account}: ${count} sign-ins were counted, of ${SIGN_INS} to ${most}`)
    }
  }
  const session = signIns.find(({ status }) => status === 200)?.result
  for (let id = 0; session !== undefined && id < ORDERS; id++) {
    const { result, status } = await ask<{ number: number }>(
      "PUT",
      `/orders/${id}?item=tea`,
      session
    )
    if (status === 200) numbers.push(result.number)
    else problems.push(`${account}: an order was answered with ${status} ${result}`)
  }
}

/** Reads the likes of an item, or adds one, and records the answer. */
const look = async (shop: number, isWrite: boolean): Promise<void> => {
  const [key, sentAt] = [oneOf(ITEMS, draw), performance.now()]
  const answer = await send<number>(shop, isWrite ? "POST" : "GET", `/likes/${key}`)
  if (answer === undefined) return
  const { result: count, status } = answer
  if (status !== 200) problems.push(`likes were answered with ${status} ${count}`)
  else calls.push({ client: shop, key, isWrite, count, sentAt, answeredAt: performance.now() })
}

const browse = async (shop: number): Promise<void> => {
  for (let looks = 0; looks < LOOKS && !isCalm; looks++, await setTimeout(LOOK_MILLIS)) {
    await look(shop, draw(LOOKS_PER_LIKE) === 0)
  }
}

/** The sum of a figure of the near caches, in the processes that run now. */
const figure = async (name: string): Promise<number> => {
  const answers = await Promise.all(shops.map((shop) => send<string>(shop, "GET", "/metrics")))
  const pattern = new RegExp(`^raftcache_near_${name}_total (\\d+)`, "m")
  return answers.reduce((sum, answer) => sum + Number(pattern.exec(answer?.result ?? "")?.[1]), 0)
}

/** Applies a fault to the shop that ships. It can wait until another shop has taken over. */
const atShipper = async (
  fault: (client: number, takenOver: () => Promise<unknown>) => Promise<unknown>
): Promise<void> => {
  const known = shipments().length
  const { program, token } = await eventually(async () => shipments().slice(known).at(-1))
  await fault(
    fleet.clients.indexOf(program),
    () => eventually(async () => shipments().find((each) => each.token > token))
  )
}

const ofServers = Object.entries(faults).filter(([name]) => /^kill|cut off/.test(name))

const all: Readonly<Record<string, () => Promise<unknown>>> = {
  ...Object.fromEntries([
    ...ofServers.map(([name, fault]) => [name, () => fault(fleet.servers, draw)]),
    ...Object.entries(fleet.faults(OUTAGE_MILLIS)).map(([name, fault]) => [name, () => fault(draw)])
  ]),
  "kill -9 of a shop": () => oneOf(fleet.clients, draw).signal("SIGKILL"),
  "SIGSTOP of all shops but one": async () => {
    const paused = shuffled(fleet.clients, draw).slice(1)
    for (const program of paused) program.pause()
    await setTimeout(OUTAGE_MILLIS)
    for (const program of paused) program.resume()
  },
  "kill -9 of the shop that ships": () =>
    atShipper((client, takenOver) => fleet.clients[client]!.signal("SIGKILL").then(takenOver)),
  "the shop that ships cut off": () =>
    atShipper((client, takenOver) => fleet.isolateClient(client, takenOver))
}

const customers = Array.from({ length: CUSTOMERS }, async (_, customer) => {
  for (let visits = 0; !isCalm; visits++, await setTimeout(REST_MILLIS)) {
    await visit(`customer-${customer}-${visits}`)
  }
})
const browsers = Array.from({ length: BROWSERS }, async () => {
  while (!isCalm) await browse(oneOf(shops, draw))
})
// The likes do not wait for each other, so their count goes on changing while some shops are cut
// off.
const liking = setInterval(() => void look(oneOf(shops, draw), true), LIKE_MILLIS)
for (let round = 0; round < rounds; round++) {
  for (const name of shuffled(Object.keys(all), draw)) {
    await all[name]!()
    await fleet.heal()
    await setTimeout(PEACE_MILLIS)
  }
}
isCalm = true
clearInterval(liking)
await Promise.all([...customers, ...browsers])

const counted = await audit("count:orders")
if (counted !== numbers.length || new Set(numbers).size !== counted) {
  problems.push(`${numbers.length} orders got ${new Set(numbers).size} numbers, of ${counted}`)
}
const shipped = () => new Set(shipments().map(({ order }) => order)).size
for (let before = -1; shipped() < counted && problems.length === 0;) {
  before = shipped()
  await eventually(async () => shipped() > before || undefined)
    .catch(() => problems.push(`only ${before} of ${counted} orders were shipped`))
}
if (counters.exact === 0) problems.push("no counter of sign-ins could be compared exactly")

const [hits, misses] = [await figure("hits"), await figure("misses")]
const hitsPercent = Math.round(100 * hits / (hits + misses))
if (!(hitsPercent >= HITS_PERCENT_MIN)) problems.push(`only ${hitsPercent}% of the reads were hits`)
const violations = NearReads.violations(calls, MAX_AGE_MILLIS)
const reads = calls.filter(({ isWrite }) => !isWrite).length

console.log(`${shops.length} shops, ${rounds} times each of: ${Object.keys(all).join(", ")}`)
console.log(
  `  counters of sign-ins: ${counters.exact} exact, ${counters.bounded} with a repetition`
)
console.log(
  `  near caches${flags.controls ? " with a defect" : ""}: ${calls.length - reads} writes, ` +
    `${reads} reads, ${hitsPercent}% hits, ${violations.length} violations`
)
for (const each of violations.slice(0, VIOLATIONS_SHOWN)) {
  console.log(`    ${NearReads.describe(each)}`)
}
console.log(`  ${counted} orders`)
await auditor.close()
await finish()
process.exit(problems.length === 0 && violations.length > 0 === flags.controls ? 0 : 1)
