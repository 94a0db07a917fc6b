/** A client that speaks connect/Protocol.ts by hand, over a real link. */
import { Effect } from "effect"
import type { Asked, Told } from "../../src/connect/Protocol.ts"
import * as Protocol from "../../src/connect/Protocol.ts"
import * as ClientCommand from "../../src/contract/ClientCommand.ts"
import * as Command from "../../src/contract/Command.ts"
import * as Key from "../../src/contract/Key.ts"
import * as RedisLinks from "../../src/live/RedisLinks.ts"
import type { ClientNetwork, Link, LinkFailure } from "../../src/service/ClientNetwork.ts"

const SECRET = "s".repeat(ClientCommand.SECRET_BYTES)

export const keyOf = (text: string): Key.Key => Key.fromBytes(Buffer.from(text))

export const call = (line: string): Command.Command => ({
  _tag: "Call",
  words: Command.words(...line.split(" "))
})

export const fetchOf = (...keys: ReadonlyArray<string>): Extract<Asked, { _tag: "Read" }> => ({
  _tag: "Read",
  query: { _tag: "Fetch", keys: keys.map(keyOf), purpose: "Lookup" },
  mode: "linearizable",
  seen: 0
})

export const commandOf = (line: string): Asked => ({
  _tag: "Command",
  words: Command.words(...line.split(" ")),
  mode: "linearizable",
  draw: 0,
  seen: 0
})

export class RawLink {
  readonly link: Link
  readonly closed: Promise<LinkFailure>
  /** The id of its row in the table of clients. */
  client = 0
  readonly #told = new Map<number, Array<Told>>()
  #notify = (): void => {}
  #lastId = 0
  #sequence = 0

  constructor({ addresses, open }: ClientNetwork["Service"]) {
    let closed!: (failure: LinkFailure) => void
    this.closed = new Promise((resolve) => closed = resolve)
    this.link = open(addresses[0]!, {
      progressed: () => {},
      closed,
      received: (message) => {
        const { id, told } = Protocol.decodeReply(message)!
        this.#told.set(id, [...this.#told.get(id) ?? [], told])
        this.#notify()
      }
    })
  }

  /** Returns the id of the request. */
  send(asked: Asked, id = ++this.#lastId): number {
    this.link.send(Protocol.encodeRequest({ id, asked }))
    return id
  }

  /** The next reply with this id. For one caller at a time. */
  async next(id: number): Promise<Told> {
    for (;;) {
      const told = this.#told.get(id)?.shift()
      if (told !== undefined) return told
      await new Promise<void>((resolve) => this.#notify = resolve)
    }
  }

  ask(asked: Asked, id?: number): Promise<Told> {
    return this.next(this.send(asked, id))
  }

  /** A request for the next write of this client. */
  once(inner: Command.Command | Uint8Array): Asked {
    const [client, sequence] = [this.client, ++this.#sequence]
    const command = "_tag" in inner ? Command.encode(inner) : inner
    const once = { _tag: "Once", client, secret: SECRET, sequence, answered: 0, command } as const
    return { _tag: "Submit", command: Command.encode(once) }
  }

  /** Waits until the node has its feature level, and registers. */
  async register(): Promise<this> {
    const command = Command.encode({ _tag: "OpenClient", secret: SECRET, idleMillis: 60_000 })
    for (;;) {
      const told = await this.ask({ _tag: "Submit", command })
      if (told._tag === "Refused") continue
      if (told._tag !== "Applied") throw new Error(JSON.stringify(told))
      this.client = told.at
      return this
    }
  }
}

export const linkTo = (options: RedisLinks.Options) =>
  Effect.map(RedisLinks.make(options), (network) => new RawLink(network))
