/** Clients that enter at the Redis server, which decides whether they are bulk loads. */
import * as Replies from "../../src/sim/redis/Replies.ts"
import type { LoadCluster } from "./LoadCluster.ts"
import type { Call } from "./Writers.ts"
import { record } from "./Writers.ts"

/** What one read of a socket returns at most. */
const PIECE_BYTES = 64 << 10

const encode = (...words: Array<string>): string =>
  `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join("")}`

const tagOf = (reply: Replies.Reply): string =>
  reply === "OK" ? "Done" : String(reply).startsWith("-UNKNOWN") ? "UnknownOutcome" : "Refused"

export const redisClient = (it: LoadCluster, nth: number, name?: string) => {
  const answers: Array<(outcome: { _tag: string }) => void> = []
  const calls: Array<Call> = []
  let unparsed = ""
  const socket = it.connectRedis(nth, (text) => {
    unparsed += text
    for (let next; (next = Replies.parse(unparsed, 0)) !== undefined;) {
      unparsed = unparsed.slice(next.end)
      answers.shift()!({ _tag: tagOf(next.reply) })
    }
  })
  if (name !== undefined) {
    answers.push(() => {})
    socket.write(encode("CLIENT", "SETNAME", name))
  }
  /** Sends `count` values without a break. */
  const pipe = (count: number, bytes: number): void => {
    for (let left = count; left > 0; left--) calls.push(record(it, (each) => answers.push(each)))
    const text = encode("SET", "key", "v".repeat(bytes)).repeat(count)
    for (let at = 0; at < text.length; at += PIECE_BYTES) {
      socket.write(text.slice(at, at + PIECE_BYTES))
    }
  }
  return { calls, pipe }
}
