/**
 * Checks the waiters of blocking commands (access/waiters) from outside: by the pops that they
 * propose, by their answers, and by the stores. Every item is unique.
 */
import * as Latin1 from "../../base/bytes/Latin1.ts"
import type { Key } from "../../contract/Key.ts"
import * as EncodedReply from "../../contract/replies/EncodedReply.ts"
import type { WriteOutcome } from "../../node/Node.ts"
import type { World } from "../engine/World.ts"
import { nodeId } from "../faults/Scenario.ts"

/** One blocking request. */
export interface Watched {
  readonly node: number
  readonly keys: ReadonlyArray<Key>
  /** Whether it has a timeout, at which it may pop out of turn. */
  readonly hasTimeout: boolean
  /** Number of items that were acknowledged before it arrived. */
  readonly acknowledged: number
  isPopping: boolean
  hasLeft: boolean
}

/** The items in a reply are the texts that begin with this. */
export const ITEM = "item "

export const itemsIn = (reply: Uint8Array): ReadonlyArray<string> => {
  const within = (decoded: EncodedReply.Decoded): ReadonlyArray<string> =>
    decoded._tag === "Bulk"
      ? [Latin1.decode(decoded.value, 0, decoded.value.length)]
      : decoded._tag === "List"
      ? decoded.items.flatMap(within)
      : []
  return within(EncodedReply.read(reply)).filter((text) => text.startsWith(ITEM))
}

export class WaiterOracle {
  readonly #world: Pick<World, "violate">
  /** The requests that wait, the oldest first. */
  readonly #waiting = new Set<Watched>()
  /** By item: how many were acknowledged before it. */
  readonly #acknowledged = new Map<string, number>()
  readonly #received = new Set<string>()
  readonly #swapped = new Set<string>()

  constructor(world: Pick<World, "violate">) {
    this.#world = world
  }

  acknowledged(item: string): void {
    this.#acknowledged.set(item, this.#acknowledged.size)
  }

  /** SWAPDB has moved the item away. If the item returns, it is new for a waiter, as in Redis. */
  swapped(item: string): void {
    this.#swapped.add(item)
  }

  arrived(node: number, keys: ReadonlyArray<Key>, hasTimeout: boolean): Watched {
    const acknowledged = this.#acknowledged.size
    const watched = { node, keys, hasTimeout, acknowledged, isPopping: false, hasLeft: false }
    this.#waiting.add(watched)
    return watched
  }

  ended(watched: Watched): void {
    this.#waiting.delete(watched)
  }

  processEnded(node: number): void {
    for (const watched of this.#waiting) if (watched.node === node) this.ended(watched)
  }

  isWaiting(watched: Watched): boolean {
    return this.#waiting.has(watched)
  }

  waitingOn(nodes: ReadonlyArray<number>): Watched | undefined {
    return [...this.#waiting].find(({ node }) => nodes.includes(node))
  }

  isPopping(node: number): boolean {
    return [...this.#waiting].some((each) => each.node === node && each.isPopping)
  }

  proposed(watched: Watched): void {
    if (!this.#waiting.has(watched) || watched.hasLeft || watched.isPopping) {
      this.#violate("one-pop", watched, "has left, has ended or is popping, and gets a pop")
    }
    const first = [...this.#waiting].find(({ isPopping, keys, node }) =>
      node === watched.node && keys.join() === watched.keys.join() && !isPopping
    )
    watched.isPopping = true
    if (first !== watched && !watched.hasTimeout) {
      this.#violate("waiters-in-order", watched, "gets a pop before an older one")
    }
  }

  /** `pass` gives the outcome of a pop to the waiters. */
  popped(watched: Watched, outcome: WriteOutcome, pass: () => void): void {
    const wasWaiting = this.#waiting.has(watched)
    watched.isPopping = false
    pass()
    const isLost = outcome._tag === "Done"
      ? itemsIn(outcome.answer).some((item) => !this.#received.has(item))
      : outcome._tag === "UnknownOutcome" && (!wasWaiting || this.#waiting.has(watched))
    if (isLost) this.#violate("item-not-lost", watched, "is not told what its pop may have taken")
  }

  received(watched: Watched, reply: Uint8Array): void {
    const decoded = EncodedReply.read(reply)
    if (decoded._tag === "Nil") this.#violate("waits-on", watched, "is answered nil by its pop")
    for (const item of itemsIn(reply)) {
      if (this.#received.has(item)) this.#violate("item-once", watched, `gets ${item} again`)
      this.#received.add(item)
    }
  }

  /** For a read of new items only. */
  read(watched: Watched, reply: Uint8Array): void {
    const items = itemsIn(reply)
    if (items.length === 0) this.#violate("waits-on", watched, "is woken for nothing")
    const old = this.#oldAmong(items, watched)
    if (old !== undefined) this.#violate("only-new-items", watched, `reads the old ${old}`)
  }

  /** `left` are the items that its keys have in the most advanced store. */
  timedOut(watched: Watched, left: ReadonlyArray<string>): void {
    const old = this.#oldAmong(left, watched)
    if (old !== undefined) this.#violate("no-item-missed", watched, `times out beside ${old}`)
  }

  forgotten(watched: Watched, how: string): void {
    this.#violate("no-waiter-forgotten", watched, how)
  }

  /** An item that was acknowledged before the request arrived. */
  #oldAmong(items: ReadonlyArray<string>, { acknowledged }: Watched): string | undefined {
    return items.find((item) =>
      !this.#swapped.has(item) && (this.#acknowledged.get(item) ?? Infinity) < acknowledged
    )
  }

  #violate(invariant: string, { keys, node }: Watched, what: string): void {
    this.#world.violate(invariant, `a waiter for ${keys.join(", ")} on ${nodeId(node)} ${what}`)
  }
}
