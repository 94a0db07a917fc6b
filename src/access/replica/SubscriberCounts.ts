/**
 * All subscribers that a node knows of: its Redis clients, those of the typed API (Subscribers.ts),
 * and those that its peers have reported. It stands between the Redis server and the peers, so that
 * both also count the subscribers of the typed API.
 */
import * as Pattern from "../../base/bytes/Pattern.ts"
import type { Words } from "../../contract/Command.ts"
import * as EncodedReply from "../../contract/replies/EncodedReply.ts"
import { keyAt } from "../../contract/Words.ts"
import * as CommandTable from "../../kv/CommandTable.ts"
import type { Reach } from "../../kv/store/Events.ts"
import type { PeerSubscriptions } from "../../service/Endpoints.ts"
import type { Kind } from "../../wire/SubscriptionCounts.ts"

const REACHES: Readonly<Record<string, Reach>> = { publish: "channel", spublish: "shard" }

/** Undefined unless the command publishes a message. */
export const reachOf = (words: Words): Reach | undefined =>
  REACHES[CommandTable.find(words)?.name ?? ""]

export class SubscriberCounts implements PeerSubscriptions {
  /** By name. The typed API subscribes only to channels. */
  readonly #own: Readonly<Record<Kind | "typed", Map<string, number>>> = {
    channel: new Map(),
    pattern: new Map(),
    shard: new Map(),
    typed: new Map()
  }
  #peers: PeerSubscriptions | undefined

  /** Call it before anyone subscribes. */
  join(peers: PeerSubscriptions): this {
    this.#peers = peers
    return this
  }

  set(source: Kind | "typed", name: string, clients: number): void {
    if (clients > 0) this.#own[source].set(name, clients)
    else this.#own[source].delete(name)
    const kind = source === "typed" ? "channel" : source
    this.#peers?.set(kind, name, (this.#own[kind].get(name) ?? 0) + this.#typed(kind, name))
  }

  count(kind: Kind, name: string): number {
    return this.#typed(kind, name) + (this.#peers?.count(kind, name) ?? 0)
  }

  *names(kind: Kind): Iterable<string> {
    if (kind === "channel") yield* this.#own.typed.keys()
    yield* this.#peers?.names(kind) ?? []
  }

  receivers(reach: Reach, channel: string): number {
    return this.#typed(reach, channel) + (this.#peers?.receivers(reach, channel) ?? 0)
  }

  /** The encoded reply to a write. PUBLISH replies 0 in the log, which knows no subscribers. */
  replyTo(words: Words, logged: Uint8Array): Uint8Array {
    const reach = logged[0] === EncodedReply.INTEGER ? reachOf(words) : undefined
    if (reach === undefined) return logged
    const channel = keyAt(words, 1)
    let receivers = this.receivers(reach, channel) + (this.#own[reach].get(channel) ?? 0)
    for (const [pattern, clients] of reach === "channel" ? this.#own.pattern : []) {
      if (Pattern.isChannelMatch(pattern, channel)) receivers += clients
    }
    return EncodedReply.integer(receivers)
  }

  #typed(kind: Kind, name: string): number {
    return kind === "channel" ? this.#own.typed.get(name) ?? 0 : 0
  }
}
