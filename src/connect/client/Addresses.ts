/**
 * The order in which a client tries the nodes. It knows the addresses that the application has
 * given, and those that it has learned from the cluster. The latter may be useless where ports are
 * mapped, so a round begins with the given ones, and returns to them after each learned one.
 */
import type { Draw } from "../../base/PseudoRandom.ts"

export class Addresses {
  readonly #given: ReadonlyArray<string>
  readonly #draw: Draw
  #members: ReadonlyArray<string> = []
  /** What is left of the current round. */
  #round: Array<string> = []

  constructor(given: ReadonlyArray<string>, draw: Draw) {
    this.#given = [...new Set(given)]
    this.#draw = draw
  }

  get isRoundOver(): boolean {
    return this.#round.length === 0
  }

  isGiven(address: string): boolean {
    return this.#given.includes(address)
  }

  learn(members: ReadonlyArray<string>): void {
    this.#members = members
  }

  /** The next address to try. A new round puts `left`, which has just failed, after the others. */
  next(left?: string): string {
    if (this.isRoundOver) {
      const given = this.#shuffled(this.#given).sort((a, b) => +(a === left) - +(b === left))
      const learned = this.#shuffled(this.#members)
        .filter((address) => address !== left && !this.isGiven(address))
      this.#round = learned.length === 0 ? given : [
        ...given.filter((address) => address !== left),
        ...learned.flatMap((address, at) => [address, given.at(-1 - at % given.length)!])
      ]
    }
    return this.#round.shift()!
  }

  /** Forgets the rest of the round, because a node works. */
  endRound(): void {
    this.#round = []
  }

  /**
   * If the application has named only some members, draws one of all. Unless that is `current`,
   * returns true, and makes it the next address and `current` the one after it.
   */
  spread(current: string): boolean {
    if (this.#given.length >= this.#members.length) return false
    const drawn = this.#members[this.#draw(this.#members.length)]!
    if (drawn !== current) this.prefer(drawn, current)
    return drawn !== current
  }

  /** Makes these the next addresses. */
  prefer(...addresses: Array<string>): void {
    this.#round = addresses
  }

  #shuffled(addresses: ReadonlyArray<string>): Array<string> {
    const shuffled: Array<string> = []
    for (const address of addresses) shuffled.splice(this.#draw(shuffled.length + 1), 0, address)
    return shuffled
  }
}
