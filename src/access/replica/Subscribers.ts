/**
 * The subscriptions and the watches of leases of a node, by channel and by process. The store sees
 * them as one listener, so an event costs nothing for unrelated channels and processes.
 */
import * as Latin1 from "../../base/bytes/Latin1.ts"
import type { Listener } from "../../kv/store/Events.ts"
import type { NodeStore } from "./LocalStore.ts"

type Member = Partial<Omit<Listener, "notified">>

const nameOf = (channel: Uint8Array): string => Latin1.decode(channel, 0, channel.length)

export class Subscribers implements Listener {
  /** By the name of a channel, or the id of a process. */
  readonly #groups = new Map<string | number, Set<Member>>()
  readonly #renewers = new Set<Member>()
  readonly #store: NodeStore

  constructor(store: NodeStore) {
    this.#store = store
  }

  readonly notified = (): void => {}

  readonly published: Listener["published"] = (message) => {
    if (message.reach !== "channel") return
    for (const each of this.#groups.get(nameOf(message.channel)) ?? []) each.published?.(message)
  }

  readonly leased: NonNullable<Listener["leased"]> = (request, isOver) => {
    const { process: { id } } = request
    for (const each of this.#groups.get(id) ?? []) each.leased?.(request, isOver)
  }

  readonly isRenewing = (): boolean => [...this.#renewers].some((each) => each.isRenewing?.())

  readonly skipped = (): void => {
    for (const group of this.#groups.values()) for (const each of group) each.skipped?.()
  }

  /** Listens to the messages of a channel, or to the leases of a process. */
  listen(to: Uint8Array | number, member: Member): () => void {
    const [groups, { subscriberCounts, listeners }] = [this.#groups, this.#store]
    const name = typeof to === "number" ? to : nameOf(to)
    const group = groups.get(name) ?? new Set()
    groups.set(name, group.add(member))
    if (member.isRenewing !== undefined) this.#renewers.add(member)
    listeners.add(this)
    const count = (): void => {
      if (typeof name === "string") subscriberCounts.set("typed", name, groups.get(name)?.size ?? 0)
    }
    count()
    return () => {
      this.#renewers.delete(member)
      if (group.delete(member) && group.size === 0) groups.delete(name)
      count()
      if (groups.size === 0) listeners.delete(this)
    }
  }
}
