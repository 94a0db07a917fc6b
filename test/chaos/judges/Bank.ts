/**
 * Transfers by transactions. The sum of the accounts stays the same in every read mode, in a
 * transaction and at each `Synced` of a stream. Each transfer is applied once. Its message arrives
 * in order, and without a silent gap.
 */
import { setTimeout } from "node:timers/promises"
import type { RaftCache, Transaction, Value } from "raftcache/promise"
import { oneOf } from "../Draw.ts"
import type { Judge, Member } from "./Judge.ts"

type Event =
  /** `writer` is the key in which a loop counts its transfers. */
  | { readonly _tag: "Sent" | "Acknowledged" | "Refused"; readonly writer: string }
  | { readonly _tag: "Counted"; readonly writer: string; readonly count: number }

const ACCOUNTS = Array.from({ length: 12 }, (_, at) => `account:${at}`)
const OPENING_BALANCE = 100
const WRITERS = 4

const balanceOf = (text: string | undefined): number =>
  text === undefined ? OPENING_BALANCE : parseInt(text)

const increment = (tx: Transaction, key: string): string => {
  const next = String(Number(tx.get(key) ?? 0) + 1)
  tx.set(key, next)
  return next
}

const transfer = async (cache: RaftCache, { draw, record }: Member<Event>, number: number) => {
  const writer = `writer:${process.pid}:${number}`
  const [from, to, most] = [oneOf(ACCOUNTS, draw), oneOf(ACCOUNTS, draw), 1 + draw(30)]
  // Values of changing length move the records between pages, and out of them.
  const padded = (balance: number) =>
    `${balance} `.padEnd(draw(100) === 0 ? 20_000 : draw(300), ".")
  record({ _tag: "Sent", writer })
  try {
    await cache.transaction((tx) => {
      const amount = Math.min(most, balanceOf(tx.get(from)))
      tx.set(from, padded(balanceOf(tx.get(from)) - amount))
      tx.set(to, padded(balanceOf(tx.get(to)) + amount))
      increment(tx, writer)
      if (number === 0) tx.publish("numbers", increment(tx, "number"))
    })
  } catch (error) {
    if ((error as { code?: string }).code === "Unavailable") record({ _tag: "Refused", writer })
    throw error
  }
  record({ _tag: "Acknowledged", writer })
  await setTimeout(5)
}

export const bank: Judge<Event> = {
  survivesFlush: false,
  progress: "Acknowledged",

  application(cache, member) {
    const { follow, problem, record, repeat } = member
    const audit = (reader: string, values: ReadonlyArray<string | undefined>): Promise<void> => {
      const sum = values.reduce((sum, value) => sum + balanceOf(value), 0)
      if (sum !== ACCOUNTS.length * OPENING_BALANCE) problem(`${reader} saw the sum ${sum}`)
      return setTimeout(reader === "a stream" ? 0 : 20)
    }
    for (let number = 0; number < WRITERS; number++) repeat(() => transfer(cache, member, number))
    for (const reads of ["linearizable", "lease", "stale"] as const) {
      repeat(async () => audit(`a ${reads} read`, await cache.getMany(ACCOUNTS, { reads })))
    }
    repeat(async () =>
      audit("a transaction", await cache.transaction((tx) => ACCOUNTS.map((each) => tx.get(each))))
    )
    follow(async () => {
      const copy = new Map<string, string>()
      for await (const change of cache.keys.changes("account:", { after: 0 })) {
        if (change._tag === "Reset") copy.clear()
        if (change._tag === "Set") copy.set(change.key, Buffer.from(change.value).toString())
        if (change._tag === "Synced") await audit("a stream", ACCOUNTS.map((key) => copy.get(key)))
      }
    })
    follow(async () => {
      let last: number | undefined
      for await (const text of await cache.messages.channel("numbers").subscribe()) {
        if (last !== undefined && Number(text) !== last + 1) {
          problem(`message ${text} after ${last}`)
        }
        last = Number(text)
      }
    }, "MessagesLost")
    return async () => {
      await audit("the last read", await cache.getMany(ACCOUNTS))
      for await (const writer of cache.keys.withPrefix("writer:")) {
        record({ _tag: "Counted", writer, count: Number(await cache.get(writer)) })
      }
    }
  },

  *problems(events) {
    const writers = new Map<string, { least: number; most: number; counts: Set<number> }>()
    for (const event of events) {
      if (!("writer" in event)) continue
      const own = writers.get(event.writer) ?? { least: 0, most: 0, counts: new Set() }
      writers.set(event.writer, own)
      if (event._tag === "Sent") own.most++
      if (event._tag === "Refused") own.most--
      if (event._tag === "Acknowledged") own.least++
      if (event._tag === "Counted") own.counts.add(event.count)
    }
    for (const [writer, { counts, least, most }] of writers) {
      const [count = 0, other] = counts
      if (other !== undefined) yield `${writer}: the nodes count ${count} and ${other} transfers`
      if (count < least || count > most) {
        yield `${writer}: ${count} transfers were applied, ${least} acknowledged, ${most} possible`
      }
    }
  },

  control: {
    // A transaction that does not check whether the keys that it has read have changed.
    defect: (cache) => ({
      ...cache,
      transaction: async (body) => {
        const written = new Map<string, Value>()
        const result = await cache.transaction((tx) =>
          body({
            ...tx,
            get: (key) => written.get(key)?.toString() ?? tx.get(key),
            set: (key, value) => void written.set(key, value),
            publish: () => {}
          })
        )
        await cache.setMany(written)
        return result
      }
    }),
    found: /saw the sum/
  }
}
