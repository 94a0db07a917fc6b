/**
 * What one or more clients send to a server, turn by turn, and what they receive. Consecutive
 * requests of one client are sent together, as a pipeline. The next client begins once all of them
 * are answered, so that both servers see the same order. A scan continues to its end, because the
 * servers have different cursors. One more client subscribes to all messages and keyspace
 * notifications.
 */
import type * as Net from "node:net"
import { RawClient, request } from "../RawClient.ts"
import type { Pair, Side } from "./RedisPair.ts"
import * as Reply from "./Reply.ts"

export type Words = ReadonlyArray<string>

export interface Turn {
  /** The number of the client, from 0. */
  readonly client: number
  readonly words: Words
}

export interface Conversation {
  /** The protocol version in which all clients begin. */
  readonly protocol: "2" | "3"
  readonly turns: ReadonlyArray<Turn>
}

export interface Heard {
  /** One for each turn, in order. */
  readonly replies: ReadonlyArray<Reply.Reply>
  /** The push messages of each client, in order. */
  readonly pushes: ReadonlyArray<ReadonlyArray<Reply.Reply>>
  /** The channels and messages that the subscriber received, except for expired keys. */
  readonly told: ReadonlyArray<Words>
}

/** The argument of the subscriber's last PING. No message contains it. */
const END = "that is all"

/** How long a server may take to reply: far more than it needs on a busy machine. */
const ANSWER_LIMIT_MILLIS = 10_000

/** A scan that takes more steps than this will never end. */
const SCAN_STEPS_LIMIT = 1_000

/** The position of the cursor among the words, by the command's name in lower case. */
const CURSORS: Readonly<Record<string, number>> = { scan: 1, hscan: 2, sscan: 2, zscan: 2 }

export const nameOf = (words: Words): string => (words[0] ?? "").toLowerCase()

const isScan = (words: Words): boolean => nameOf(words) in CURSORS

/** Whether a scan begins at cursor 0. */
export const isFromStart = (words: Words): boolean => words[CURSORS[nameOf(words)]!] === "0"

/** The requests of one client on a new connection, beginning in RESP2. */
export const alone = (...turns: ReadonlyArray<Words>): Conversation => ({
  protocol: "2",
  turns: turns.map((words) => ({ client: 0, words }))
})

/** Runs the conversation on both servers, each with an empty database. */
export const withBoth = async (
  pair: Pair,
  conversation: Conversation
): Promise<Record<Side, Heard>> => {
  const [ours, theirs] = await Promise.all([
    hold(pair.ours, conversation),
    hold(pair.theirs, conversation)
  ])
  return { ours, theirs }
}

/** Runs the conversation on one server, with an empty database. */
export const hold = async (
  where: Net.NetConnectOpts,
  { protocol, turns }: Conversation
): Promise<Heard> => {
  const count = Math.max(0, ...turns.map(({ client }) => client)) + 1
  const clients = await Promise.all(Array.from({ length: count }, () => Client.connect(where)))
  const listener = await Client.connect(where)
  await listener.ask([["CONFIG", "SET", "notify-keyspace-events", "KEAnm"], ["PSUBSCRIBE", "*"]])
  const greeting = ["HELLO", protocol]
  await Promise.all(
    clients.map((client, at) =>
      client.ask(
        at === 0 ? [["FLUSHALL"], ["SCRIPT", "FLUSH"], ["FUNCTION", "FLUSH"], greeting] : [greeting]
      )
    )
  )
  const replies: Array<Reply.Reply> = []
  for (const { client, requests } of inRows(turns)) {
    const [first] = requests
    if (isScan(first!)) replies.push(await clients[client]!.scan(first!))
    else replies.push(...await clients[client]!.ask(requests))
  }
  const told = await listener.told()
  for (const { raw } of [...clients, listener]) raw.socket.destroy()
  return { replies, pushes: clients.map(({ pushes }) => pushes), told }
}

interface Row {
  readonly client: number
  readonly requests: Array<Words>
}

const inRows = (turns: ReadonlyArray<Turn>): ReadonlyArray<Row> => {
  const rows: Array<Row> = []
  for (const { client, words } of turns) {
    const last = rows.at(-1)
    const joins = last?.client === client && !isScan(words) && !isScan(last.requests[0]!)
    if (joins) last.requests.push(words)
    else rows.push({ client, requests: [words] })
  }
  return rows
}

class Client {
  readonly raw: RawClient
  readonly pushes: Array<Reply.Reply> = []
  /** How much of the received text has been read. */
  private at = 0

  private constructor(raw: RawClient) {
    this.raw = raw
  }

  static async connect(where: Net.NetConnectOpts): Promise<Client> {
    return new Client(await RawClient.connect(where))
  }

  /** One reply for each request. */
  async ask(requests: ReadonlyArray<Words>): Promise<ReadonlyArray<Reply.Reply>> {
    this.raw.send(requests.map((words) => request(...words)).join(""))
    const replies: Array<Reply.Reply> = []
    let isSilent = false
    const limit = setTimeout(() => {
      isSilent = true
      this.raw.socket.destroy()
    }, ANSWER_LIMIT_MILLIS)
    await this.raw.until(() => this.read(replies, requests.length))
    clearTimeout(limit)
    this.read(replies, requests.length)
    while (replies.length < requests.length) {
      replies.push(isSilent ? Reply.SILENT : Reply.CLOSED)
    }
    return replies
  }

  /** Everything that a scan finds, as if one step had found it, or the error that ended it. */
  async scan(words: Words): Promise<Reply.Reply> {
    const at = CURSORS[nameOf(words)]!
    const found: Array<Reply.Reply> = []
    for (let step = 0, cursor = words[at]; step < SCAN_STEPS_LIMIT; step++) {
      const [reply] = await this.ask([cursor === undefined ? words : words.with(at, cursor)])
      const [next, items] = reply!.items
      if (next === undefined || items === undefined) return reply!
      found.push(...items.items)
      if (next.text === "0") return Reply.list([next, Reply.list(found)])
      cursor = next.text
    }
    throw new Error(`${words.join(" ")} does not end`)
  }

  /** All messages since it subscribed, except for expired keys: when those are removed varies. */
  async told(): Promise<ReadonlyArray<Words>> {
    const told: Array<Reply.Reply> = []
    this.raw.send(request("PING", END))
    await this.raw.until(() => this.read(told, Infinity) || told.at(-1)?.items[1]?.text === END)
    return told.slice(0, -1).map(({ items }) => items.slice(2).map(({ text }) => text))
      .filter((words) => !words.some((word) => word.endsWith("expired")))
  }

  /** Reads what has arrived, and returns whether there are `wanted` replies. */
  private read(replies: Array<Reply.Reply>, wanted: number): boolean {
    while (replies.length < wanted) {
      const reply = Reply.read(this.raw.received, this.at)
      if (reply === undefined) return false
      this.at += reply.raw.length
      if (Reply.isPush(reply)) this.pushes.push(reply)
      else replies.push(reply)
    }
    return true
  }
}
