/**
 * Checks that a subscription gets each message once and in order, through all changes of its node,
 * until it is told that messages were lost. Each publisher sends one message at a time.
 */
import type { World } from "../engine/World.ts"

interface Publisher {
  sent: number
  readonly acknowledged: Array<number>
}

export class MessageOracle {
  readonly #world: World
  readonly #publishers: Array<Publisher> = []

  constructor(world: World) {
    this.#world = world
  }

  /** Returns the source of a new publisher's messages. */
  publisher(): () => { readonly text: string; readonly acknowledged: () => void } {
    const own: Publisher = { sent: 0, acknowledged: [] }
    const id = this.#publishers.push(own) - 1
    return () => {
      const number = ++own.sent
      return { text: `${id} ${number}`, acknowledged: () => void own.acknowledged.push(number) }
    }
  }

  /** A subscription of `client` has begun. Returns the check for its messages. */
  begun(client: string): (text: string) => void {
    const sentBefore = this.#publishers.map(({ sent }) => sent)
    const received: Array<number> = []
    return (text) => {
      const [id, number] = text.split(" ").map(Number) as [number, number]
      const last = received[id] ?? 0
      received[id] = number
      const owedAfter = Math.max(last, sentBefore[id] ?? 0)
      const missed = this.#publishers[id]!.acknowledged.find((n) => n > owedAfter && n < number)
      if (number > last && missed === undefined) return
      const why = missed === undefined ? `after ${last}` : `without ${missed}`
      const what = `${client} gets the message ${number} of publisher ${id} ${why}`
      this.#world.violate("subscription", what)
    }
  }
}
