/**
 * A client's feeds of changes and its subscriptions. Both go on through the next node: a feed from
 * its last `Synced`, and a subscription from its position in the log, if that node has the
 * messages.
 */
import type { Answer, Cancel, Changes, Failure } from "../../access/Access.ts"
import type { Feed, Start, Subscriber } from "../../access/Access.ts"
import type { Key } from "../../contract/Key.ts"
import type { Position } from "../../kv/store/MessageHistory.ts"
import type { Told } from "../Protocol.ts"
import type { Connection, Handler } from "./Connection.ts"
import type { Failover } from "./Failover.ts"

interface Stream {
  /** Infinity once it has begun. */
  deadlineAtMillis: number
  /** Makes its request on a connection, and returns the id. */
  readonly open: (connection: Connection) => number
  readonly lost: () => void
  /** The node has sent all events of the entries before `index`. */
  readonly reached?: (index: number) => void
  /** It has not begun in time, and has been removed. */
  readonly expired: (failure: Failure) => void
  /** Where its request is open. */
  at?: { readonly connection: Connection; readonly id: number } | undefined
}

/** Where a feed goes on that began at `start`, and has delivered these changes. */
const after = (start: Start, { changes, history }: Changes): Start =>
  changes.reduce((position: Start, change): Start => {
    if (change._tag === "Synced") return { _tag: "After", index: change.revision, history }
    return change._tag === "Reset" ? { _tag: "AllKeys" } : position
  }, start)

export class Subscriptions {
  readonly #failover: Pick<Failover, "connection" | "welcome">
  readonly #all = new Set<Stream>()

  constructor(failover: Pick<Failover, "connection" | "welcome">) {
    this.#failover = failover
  }

  get size(): number {
    return this.#all.size
  }

  follow(prefix: Key, start: Start, opened: Answer<Feed>, deadlineAtMillis: number): void {
    let position = start
    let isFollowing = false
    let waiting: Answer<Changes> | undefined
    let isRejected = false
    const answer: Answer<Changes> = (outcome) => {
      const caller = waiting
      waiting = undefined
      caller?.(outcome)
    }
    const askNext = (): void => {
      if (isFollowing && waiting) stream.at?.connection.send(stream.at.id, { _tag: "Next" })
    }
    const next: Feed["next"] = (caller) => {
      waiting = caller
      // A node that has rejected the feed is asked again, so that the answer comes later.
      if (isRejected) this.#add(stream)
      isRejected = false
      askNext()
    }
    const close = (): void => this.#remove(stream)
    const handle = (told: Told): void => {
      const isFirst = stream.deadlineAtMillis < Infinity
      if (told._tag === "Following") {
        stream.deadlineAtMillis = Infinity
        position = told.start
        isFollowing = true
        if (isFirst) opened({ _tag: "Answered", result: { start: position, next, close } })
        else askNext()
      } else if (told._tag === "Changes") {
        position = after(position, told)
        answer({ _tag: "Answered", result: told })
      } else if (told._tag === "Rejected") {
        isRejected = true
        isFollowing = false
        this.#remove(stream)
        if (isFirst) opened(told)
        else answer(told)
      }
    }
    const stream: Stream = {
      deadlineAtMillis,
      open: (connection) => connection.stream({ _tag: "Follow", prefix, start: position }, handle),
      lost: () => void (isFollowing = false),
      expired: opened
    }
    this.#add(stream)
  }

  subscribe(channel: Uint8Array, subscriber: Subscriber, deadlineAtMillis: number): Cancel {
    /** Undefined until it has begun. */
    let position: Position | undefined
    /**
     * The id of the history that `position` refers to. The id of a new cluster's history grows with
     * its first command.
     */
    let history = ""
    /** Whether the node has sent all that was missed, and now sends messages as they come. */
    let isLive = false
    const lose = (): void => {
      this.#remove(stream)
      if (position === undefined) subscriber.begun()
      subscriber.lost()
    }
    const reached = (index: number): void => {
      if (isLive && index > (position?.index ?? 0)) position = { index, count: 0 }
    }
    const handle: Handler = (told, index) => {
      if (!this.#failover.welcome!.history.startsWith(history)) {
        lose()
      } else if (told._tag === "Message") {
        position = { index, count: index === position?.index ? position.count + 1 : 1 }
        subscriber.message(told.payload)
      } else if (told._tag === "Subscribed") {
        const isFirst = position === undefined
        stream.deadlineAtMillis = Infinity
        isLive = true
        reached(index + 1)
        if (isFirst) subscriber.begun()
      } else if (told._tag === "Rejected" && position === undefined) {
        this.#remove(stream)
        subscriber.begun(told)
      } else if (told._tag !== "Refused") {
        lose()
      }
    }
    const stream: Stream = {
      deadlineAtMillis,
      open: (connection) =>
        connection.stream(
          position ? { _tag: "Resume", channel, position } : { _tag: "Subscribe", channel },
          handle
        ),
      lost: () => {
        if (isLive) history = this.#failover.welcome!.history
        isLive = false
      },
      reached,
      expired: lose
    }
    this.#add(stream)
    return () => this.#remove(stream)
  }

  /** `index` is as for `Stream.reached`. */
  send(index: number): void {
    for (const stream of this.#all) {
      stream.reached?.(index)
      this.#open(stream)
    }
  }

  lost(): void {
    for (const stream of this.#all) {
      stream.at = undefined
      stream.lost()
    }
  }

  /** Ends the streams that have not begun by their deadline. Returns the next deadline. */
  expire(nowMillis: number, failure: Failure): number {
    for (const stream of this.#all) {
      if (stream.deadlineAtMillis === Infinity) continue
      if (stream.deadlineAtMillis > nowMillis) return stream.deadlineAtMillis
      this.#remove(stream)
      stream.expired(failure)
    }
    return Infinity
  }

  #add(stream: Stream): void {
    this.#all.add(stream)
    this.#open(stream)
  }

  #open(stream: Stream): void {
    const { connection } = this.#failover
    if (connection !== undefined) stream.at ??= { connection, id: stream.open(connection) }
  }

  #remove(stream: Stream): void {
    this.#all.delete(stream)
    stream.at?.connection.cancel(stream.at.id)
    stream.at = undefined
  }
}
