/** A client without a connection: messages wait until the test reads them. */
import * as Net from "node:net"
import { Socket } from "../../src/live/Transport.ts"
import type { Client } from "../../src/redis/state/ConnectedClient.ts"
import * as ConnectedClient from "../../src/redis/state/ConnectedClient.ts"
import type { WriteReply } from "../../src/wire/RespReply.ts"
import { Writer } from "../../src/wire/RespReply.ts"
import { textOf } from "../wire/ReplyText.ts"
import type { Told } from "./Invalidations.ts"
import * as Invalidations from "./Invalidations.ts"

export class FakeClient {
  readonly client: Client
  readonly #socket = new Socket(new Net.Socket())
  readonly #out = new Writer()
  #pushed: Array<WriteReply> = []

  constructor(id: number) {
    this.client = ConnectedClient.make(this.#socket, 0, {
      id,
      kill: () => {},
      usage: () => ({
        queryBytes: 0,
        freeBytes: 0,
        argumentBytes: 0,
        queuedCommands: undefined,
        queuedBytes: 0,
        replyBytes: 0
      }),
      push: (tell) => void this.#pushed.push(tell),
      wake: () => {},
      reads: "linearizable",
      user: "default"
    })
    this.#out.protocol = 3
  }

  /** The invalidation messages since the last call. */
  hear(): ReadonlyArray<Told> {
    for (const tell of this.#pushed) tell(this.#out)
    this.#pushed = []
    return this.#read()
  }

  /** The invalidation messages after the reply to its command at `index` of the log. */
  reply(index: number): ReadonlyArray<Told> {
    this.client.caching?.replied(index, this.#out)
    return this.#read()
  }

  /** Closes the client's connection. */
  go(): void {
    this.#socket.destroy()
  }

  #read(): ReadonlyArray<Told> {
    const said = textOf(this.#out)
    this.#out.clear(false)
    return Invalidations.read(said)
  }
}
