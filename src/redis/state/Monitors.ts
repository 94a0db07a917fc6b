/**
 * MONITOR: shows the requests of this node's clients as they arrive. The lines are push messages,
 * so a monitor that reads too slowly is disconnected (server/Output.ts).
 */
import type { Words } from "../../contract/Command.ts"
import type { Client } from "./ConnectedClient.ts"
import type { Shown } from "./SlowLog.ts"
import { shorten } from "./SlowLog.ts"

/** A line has at most this many arguments, and this many bytes of each. */
export const LIMITS = { words: 256, wordBytes: 4_096 }

const ESCAPES: Readonly<Record<string, string>> = {
  "\\": "\\\\",
  "\"": "\\\"",
  "\n": "\\n",
  "\r": "\\r",
  "\t": "\\t",
  "\x07": "\\a",
  "\b": "\\b"
}

/** How Redis shows each byte. */
const SHOWN = Array.from({ length: 256 }, (_, byte) => {
  const character = String.fromCharCode(byte)
  const isPlain = byte >= 0x20 && byte < 0x7f
  return ESCAPES[character] ?? (isPlain ? character : `\\x${byte.toString(16).padStart(2, "0")}`)
})

const quoted = (word: Uint8Array): string =>
  `"${word.reduce((text, byte) => text + SHOWN[byte]!, "")}"`

export class Monitors {
  readonly #clients = new Set<Client>()
  readonly #nowMillis: () => number

  constructor(nowMillis: () => number) {
    this.#nowMillis = nowMillis
  }

  has(client: Client): boolean {
    return this.#clients.has(client)
  }

  add(client: Client): void {
    this.#clients.add(client)
  }

  remove(client: Client): void {
    this.#clients.delete(client)
  }

  /** As in Redis, the commands of administrators are left out. */
  show(command: Shown, words: Words, sender: Client): void {
    if (this.#clients.size === 0 || command.flags.includes("admin")) return
    if (sender.user === undefined && !command.flags.includes("no_auth")) return
    const seconds = (this.#nowMillis() / 1000).toFixed(6)
    const shown = shorten(command.conceal?.(words) ?? words, LIMITS).map(quoted).join(" ")
    const line = `${seconds} [${sender.database} ${sender.address()}] ${shown}`
    for (const client of this.#clients) {
      // ACL LOAD or AUTH may have taken the right away.
      if (client.permissions.commands.has("monitor")) client.push((out) => out.simple(line))
      else client.kill(undefined)
    }
  }
}
