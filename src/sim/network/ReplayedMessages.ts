/**
 * Records the messages that arrive on a link during an `Echo` fault (faults/Scenario.ts). They are
 * delivered a second time when the last such fault on the link ends.
 */
import type { Limits } from "../../raft/Limits.ts"
import * as PeerMessage from "../../wire/PeerMessage.ts"
import type { Message } from "./SimHandshake.ts"

/**
 * How many messages a replay may cause. Each old message may be answered. After an old rejection,
 * the leader may also send its whole window of appends again, and the follower answers each.
 */
export const answersTo = (replayed: ReadonlyArray<Message>, limits: Limits): number => {
  const rejections = replayed.flatMap(({ payload }) => PeerMessage.decode(payload) ?? [])
    .filter(({ _tag }) => _tag === "AppendRejected")
  return replayed.length + rejections.length * 2 * limits.inflightAppends
}

export class ReplayedMessages<A> {
  /** By link: the number of `Echo` faults in progress. */
  readonly #recording: Uint8Array
  readonly #recorded: ReadonlyArray<Array<A>>
  readonly #limit: number

  /** Records at most the last `limit` messages of each link. */
  constructor(links: number, limit: number) {
    this.#recording = new Uint8Array(links)
    this.#recorded = Array.from({ length: links }, () => [])
    this.#limit = limit
  }

  begin(link: number): void {
    this.#recording[link]! += 1
  }

  record(link: number, message: A): void {
    if (this.#recording[link] === 0) return
    const recorded = this.#recorded[link]!
    if (recorded.push(message) > this.#limit) recorded.shift()
  }

  /**
   * Ends one `Echo` fault on the link. Returns the recorded messages, to be delivered again in this
   * order, or none while another `Echo` fault on the link lasts.
   */
  end(link: number): ReadonlyArray<A> {
    this.#recording[link] = Math.max(0, this.#recording[link]! - 1)
    return this.#recording[link] === 0 ? this.#recorded[link]!.splice(0) : []
  }

  discard(link: number): void {
    this.#recording[link] = 0
    this.#recorded[link]!.length = 0
  }
}
