/** First in, first out, in constant time. `Array.shift` moves all items of a long array. */
export class Queue<A> {
  #taken: Array<A> = []
  #added: Array<A> = []

  get size(): number {
    return this.#taken.length + this.#added.length
  }

  get isEmpty(): boolean {
    return this.size === 0
  }

  get first(): A | undefined {
    return this.#taken.at(-1) ?? this.#added[0]
  }

  all(): ReadonlyArray<A> {
    return [...this.#taken.toReversed(), ...this.#added]
  }

  add(item: A): void {
    this.#added.push(item)
  }

  take(): A | undefined {
    if (this.#taken.length === 0) this.#taken = this.#added.splice(0).toReversed()
    return this.#taken.pop()
  }
}
