/**
 * What is meant to run for ever in the shops. Their subscriptions must live through a rolling
 * restart and lose no message. Their singletons must also live through a time without a majority.
 */
import { setTimeout } from "node:timers/promises"
import { eventually } from "../process/Eventually.ts"
import { ask, finish, fleet, problems, shops } from "./ShopFleet.ts"

const NOTICE_MILLIS = 20
const PEACE_MILLIS = 1_500
/** Longer than `requestTimeout` and the TTL of the lease. */
const NO_MAJORITY_MILLIS = 30_000

/** What a shop logs when its `singleton` has failed. */
const GIVEN_UP = /Shipping continues in a second[^]*?}/

/** Unlike a browser, it does not subscribe again. */
const listen = async (shop: number) => {
  const { body } = await fetch(`http://127.0.0.1:${shop}/notices`)
  let text = ""
  const listener = {
    shop,
    hasEnded: false,
    numbers: () => Array.from(text.matchAll(/"(\d+)"/g), ([, number]) => Number(number))
  }
  void body!.pipeThrough(new TextDecoderStream())
    .pipeTo(new WritableStream({ write: (more) => void (text += more) }))
    .catch(() => {})
    .then(() => listener.hasEnded = true)
  return listener
}

const rollingRestart = async (): Promise<void> => {
  const listeners = await Promise.all(shops.map(listen))
  /** How often each notice was sent. One that got no answer may have been published. */
  const sent: Array<number> = []
  let isOver = false
  const publishing = (async () => {
    for (; !isOver; await setTimeout(NOTICE_MILLIS)) {
      sent.push((await ask("POST", `/notices?text=${sent.length}`)).sent)
    }
  })()
  for (const node of fleet.servers.nodes) {
    await setTimeout(PEACE_MILLIS)
    await node.end("SIGTERM")
    await fleet.servers.heal()
  }
  await setTimeout(PEACE_MILLIS)
  isOver = true
  await publishing
  const isDone = ({ hasEnded, numbers }: typeof listeners[number]) =>
    hasEnded || numbers().includes(sent.length - 1)
  await eventually(async () => listeners.every(isDone) || undefined).catch(() => {})
  for (const { hasEnded, numbers, shop } of listeners) {
    const got = numbers()
    const once = got.filter((number, at) => sent[number] === 1 || got.indexOf(number) === at)
    if (hasEnded) problems.push(`the subscription of ${shop} ended after ${got.length} notices`)
    else if (once.join() !== [...sent.keys()].join()) {
      problems.push(`${shop} did not get ${sent.length} notices once and in order: ${got}`)
    }
  }
  console.log(`  a rolling restart, with ${sent.length} notices`)
}

const noMajority = async (): Promise<void> => {
  await Promise.all(fleet.servers.nodes.slice(1).map((node) => node.end("SIGKILL")))
  await setTimeout(NO_MAJORITY_MILLIS)
  await fleet.servers.heal()
  console.log(`  ${NO_MAJORITY_MILLIS / 1_000} s without a majority`)
}

/** Checks that an order is shipped, and that the singleton of no shop has failed so far. */
const checkShipping = async (when: string): Promise<void> => {
  const { result: session } = await ask<string>("POST", `/sessions/${when}`)
  await ask("PUT", "/orders/1?item=tea", session)
  // Waits for the job's last write, so that no call of the job itself meets the next fault.
  const order = () => ask<{ isShipped: boolean }>("GET", "/orders/1", session)
  await eventually(async () => (await order()).result.isShipped || undefined)
    .catch(() => problems.push(`${when}: no shop ships`))
  const failures = fleet.clients.flatMap(({ output }) => GIVEN_UP.exec(output) ?? [])
  if (failures.length > 0) {
    problems.push(`${when}: ${failures.length} singletons have failed, such as:\n${failures[0]}`)
  }
  const ended = fleet.clients.filter(({ hasEnded }) => hasEnded)
  if (ended.length > 0) problems.push(`${when}: ${ended.length} shops have ended`)
}

console.log(`${shops.length} shops`)
await checkShipping("at-first")
await rollingRestart()
await checkShipping("after-the-restart")
await noMajority()
await checkShipping("after-the-outage")
await finish()
process.exit(problems.length === 0 ? 0 : 1)
