/**
 * A Redis client for tests: RESP2 over one connection, with any number of pending requests and
 * without retries. It returns the replies of the server unchanged.
 */
import * as Net from "node:net"
import * as Tls from "node:tls"

/** An error reply of the server. A value instead of an exception, because tests often expect it. */
export class Refusal {
  readonly message: string

  constructor(message: string) {
    this.message = message
  }
}

/** Simple strings and bulk strings are both returned as text. */
export type Reply = string | number | null | Refusal | ReadonlyArray<Reply>

/** The connection was lost before the reply, so the outcome of the request is unknown. */
export class ConnectionLost extends Error {}

interface Pending {
  readonly resolve: (reply: Reply) => void
  readonly reject: (error: ConnectionLost) => void
}

export class RespClient {
  readonly #socket: Net.Socket
  /** The requests of which the first `#answered` have their replies. */
  #pending: Array<Pending> = []
  #answered = 0
  #received: Buffer = Buffer.alloc(0)
  /** Arrays with missing elements, the innermost last. */
  readonly #incomplete: Array<{ readonly elements: Array<Reply>; readonly length: number }> = []
  /** The reason why the connection can no longer be used. */
  #ended: ConnectionLost | undefined

  static connect(
    port: number,
    host = "127.0.0.1",
    tls?: Tls.ConnectionOptions
  ): Promise<RespClient> {
    return new Promise((resolve, reject) => {
      const socket = tls ? Tls.connect({ host, port, ...tls }) : Net.connect({ host, port })
      socket.setNoDelay()
      socket.once("error", reject)
      socket.once(tls ? "secureConnect" : "connect", () => {
        socket.off("error", reject)
        resolve(new RespClient(socket))
      })
    })
  }

  private constructor(socket: Net.Socket) {
    this.#socket = socket
    socket.on("data", (bytes: Buffer) => this.#take(bytes))
    socket.on("error", (error) => this.#end(error.message))
    socket.on("close", () => this.#end("closed by the server"))
  }

  get isOpen(): boolean {
    return this.#ended === undefined
  }

  /** Rejects with `ConnectionLost` if there will be no reply. */
  send(...words: ReadonlyArray<string>): Promise<Reply> {
    return new Promise((resolve, reject) => {
      if (this.#ended !== undefined) return reject(this.#ended)
      this.#pending.push({ resolve, reject })
      const bulks = words.map((word) => `$${Buffer.byteLength(word)}\r\n${word}\r\n`)
      this.#socket.write(`*${words.length}\r\n${bulks.join("")}`)
    })
  }

  /** Sends all requests at once. Returns the replies in order. */
  sendAll(requests: ReadonlyArray<ReadonlyArray<string>>): Promise<ReadonlyArray<Reply>> {
    this.#socket.cork()
    const replies = requests.map((words) => this.send(...words))
    this.#socket.uncork()
    return Promise.all(replies)
  }

  close(): void {
    this.#socket.destroy()
  }

  #end(why: string): void {
    this.#ended ??= new ConnectionLost(why)
    for (const { reject } of this.#pending.splice(0).slice(this.#answered)) reject(this.#ended)
  }

  #take(bytes: Buffer): void {
    this.#received = Buffer.concat([this.#received, bytes])
    let at = 0
    while (true) {
      const parsed = parse(this.#received, at)
      if (parsed === undefined) break
      at = parsed.end
      if (parsed.length > 0) this.#incomplete.push({ elements: [], length: parsed.length })
      else this.#add(parsed.reply)
    }
    this.#received = this.#received.subarray(at)
  }

  /** Adds an element to the array that it belongs to, or answers the next request. */
  #add(reply: Reply): void {
    const array = this.#incomplete.at(-1)
    if (array === undefined) return this.#answer(reply)
    array.elements.push(reply)
    if (array.elements.length < array.length) return
    this.#incomplete.pop()
    this.#add(array.elements)
  }

  #answer(reply: Reply): void {
    const request = this.#pending[this.#answered]
    if (request === undefined) return
    this.#answered += 1
    if (this.#answered === this.#pending.length) {
      this.#pending = []
      this.#answered = 0
    }
    request.resolve(reply)
  }
}

interface Parsed {
  readonly reply: Reply
  /** The number of elements that follow, if the reply is an array. */
  readonly length: number
  readonly end: number
}

/** Parses the reply or element at `start`. Returns undefined if it is incomplete. */
const parse = (bytes: Buffer, start: number): Parsed | undefined => {
  const lineEnd = bytes.indexOf("\r\n", start)
  if (lineEnd === -1) return undefined
  const line = bytes.toString("utf8", start + 1, lineEnd)
  const end = lineEnd + 2
  switch (bytes.toString("latin1", start, start + 1)) {
    case "+":
      return { reply: line, length: 0, end }
    case "-":
      return { reply: new Refusal(line), length: 0, end }
    case ":":
      return { reply: Number(line), length: 0, end }
    case "$": {
      const size = Number(line)
      if (size === -1) return { reply: null, length: 0, end }
      const next = end + size + 2
      if (bytes.length < next) return undefined
      return { reply: bytes.toString("utf8", end, end + size), length: 0, end: next }
    }
    case "*":
      return { reply: [], length: Number(line), end }
    default:
      throw new Error(`no RESP2 reply: ${JSON.stringify(line)}`)
  }
}
