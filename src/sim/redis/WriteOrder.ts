/**
 * Notes which writes a new write must not pass, from the moment that the server starts it. That is
 * before the node sees it, if the server holds it (redis/server/HeldWrites.ts). ConnectionOracle.ts
 * checks that each of them takes effect first or never.
 *
 * These are the writes of its own connection, and those that a client may have given up
 * (docs/reference/consistency.md#a-write-that-has-timed-out). A node cannot know whether a close is
 * on its way, so an old write counts even if its connection stays open.
 */
import type { Sender } from "../../node/requests/Sender.ts"
import type { HeldWrites } from "../../redis/server/HeldWrites.ts"
import type { World } from "../engine/World.ts"
import * as RedisRequests from "./RedisRequests.ts"
import type { Call } from "./Transcript.ts"

const OLD_MILLIS = 50

/** A write that may still take effect. */
export interface Open {
  readonly tag: string
  readonly call: Call
  readonly sender: Sender
  readonly sinceMillis: number
  /** Whether it was part of a bulk load when it ended. */
  wasBulk?: boolean
}

/**
 * The node gets this write. In a backlog, it may let it pass the writes that it has got from
 * another connection, unless it has seen that connection close (node/requests/Writes.ts).
 */
export const logged = (call: Call, own: Sender | undefined): void => {
  call.isAtNode = true
  call.follows &&= call.follows.filter((old) =>
    old.sender === own || old.sender.hasEnded || !old.call.isAtNode
  )
}

/** `started` returns the call with this tag. */
export const watch = (world: World, writes: HeldWrites, started: (tag: string) => Call): void => {
  const all = new Set<Open>()
  const start = writes.start.bind(writes)
  writes.start = (write, candidate) => {
    const { command, sender, sinceMillis } = write
    if (sender?.isRedisConnection !== true) return start(write, candidate)
    const tag = RedisRequests.tagIn(command)!
    const open: Open = { tag, call: started(tag), sender, sinceMillis }
    const follows = open.call.follows = [...all].filter((old) =>
      old.sender === sender || old.sender.hasEnded || old.sinceMillis < sinceMillis - OLD_MILLIS
    )
    if (follows.some((old) => old.sender !== sender && old.sender.hasEnded)) {
      world.marks.hit("write behind that of a closed connection")
    }
    all.add(open)
    const answer: typeof write.answer = (outcome, isDry) => {
      open.wasBulk ||= sender.isBulk
      if (outcome._tag !== "UnknownOutcome") all.delete(open)
      write.answer(outcome, isDry)
    }
    start({ ...write, answer }, candidate)
  }
}
