/** A client that sends and receives bytes, one character for each, without parsing them. */
import { Effect, type Scope } from "effect"
import * as Net from "node:net"

/** The request as client libraries write it. */
export const request = (...words: ReadonlyArray<string>): string =>
  `*${words.length}\r\n` + words.map((word) => `$${word.length}\r\n${word}\r\n`).join("")

export class RawClient {
  received = ""
  closed = false
  readonly socket: Net.Socket
  private wake: () => void = () => {}

  private constructor(socket: Net.Socket) {
    this.socket = socket
    socket.setEncoding("latin1")
    socket.on("data", (text) => {
      this.received += String(text)
      this.wake()
    })
    socket.on("error", () => {})
    socket.on("close", () => {
      this.closed = true
      this.wake()
    })
  }

  static connect(where: Net.NetConnectOpts): Promise<RawClient> {
    return new Promise((resolve, reject) => {
      const socket = Net.connect(where)
      socket.once("error", reject)
      socket.once("connect", () => resolve(new RawClient(socket)))
    })
  }

  /** Disconnects when the scope closes. Otherwise, the server would wait for it when it stops. */
  static scoped(where: Net.NetConnectOpts): Effect.Effect<RawClient, never, Scope.Scope> {
    return Effect.acquireRelease(
      Effect.promise(() => RawClient.connect(where)),
      ({ socket }) => Effect.sync(() => socket.destroy())
    )
  }

  send(text: string): void {
    this.socket.write(text, "latin1")
  }

  /** Everything received so far, once it satisfies the condition or the connection is closed. */
  async until(satisfied: (received: string) => boolean): Promise<string> {
    while (!this.closed && !satisfied(this.received)) {
      await new Promise<void>((resolve) => {
        this.wake = resolve
      })
    }
    return this.received
  }

  /** Everything received until the server closed the connection. */
  ended(): Promise<string> {
    return this.until(() => false)
  }

  /**
   * Sends `text`, closes its side, and returns everything that the server sends until it closes.
   */
  static async converse(where: Net.NetConnectOpts, text: string): Promise<string> {
    const client = await RawClient.connect(where)
    client.socket.end(text, "latin1")
    return client.ended()
  }
}
