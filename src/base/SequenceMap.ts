/**
 * A map for increasing keys, such as the sequence numbers of pending writes. It is fastest when the
 * oldest item is taken first. It is a ring buffer that clears each slot when its item is taken.
 *
 * A built-in `Map` would retain garbage. V8 replaces a map's hash table when it is full, and links
 * the old table to the new one. Once a table is in the old generation, all later tables and their
 * items survive until the next full garbage collection.
 */

const INITIAL_SLOTS = 16

export class SequenceMap<A extends object> {
  /**
   * The key in each slot of the ring. The length is a power of two, so `#slotOf` can use a mask.
   */
  #numbers: Array<number> = new Array<number>(INITIAL_SLOTS).fill(0)
  #items: Array<A | undefined> = new Array<A | undefined>(INITIAL_SLOTS).fill(undefined)
  /**
   * `#head` is the position of the oldest item, and `#tail` that of the next new one. Positions
   * only increase.
   */
  #head = 0
  #tail = 0
  #size = 0

  get size(): number {
    return this.#size
  }

  /** Adds an item. `number` must be greater than all numbers added before. */
  add(number: number, item: A): void {
    if (this.#tail - this.#head === this.#items.length) this.#grow()
    const slot = this.#slotOf(this.#tail++)
    this.#numbers[slot] = number
    this.#items[slot] = item
    this.#size++
  }

  get(number: number): A | undefined {
    const position = this.#find(number)
    return position === undefined ? undefined : this.#items[this.#slotOf(position)]
  }

  /** Removes the item with this number and returns it; undefined if there is none. */
  take(number: number): A | undefined {
    const position = this.#find(number)
    if (position === undefined) return undefined
    const slot = this.#slotOf(position)
    const item = this.#items[slot]
    if (item === undefined) return undefined
    this.#items[slot] = undefined
    this.#size--
    while (this.#head < this.#tail && this.#items[this.#slotOf(this.#head)] === undefined) {
      this.#head++
    }
    return item
  }

  /** Iterates from the oldest item on. Skips items that are taken during the iteration. */
  *values(): IterableIterator<A> {
    for (let position = this.#head; position < this.#tail; position++) {
      const item = this.#items[this.#slotOf(position)]
      if (item !== undefined) yield item
    }
  }

  clear(): void {
    this.#items.fill(undefined)
    this.#head = this.#tail
    this.#size = 0
  }

  #slotOf(position: number): number {
    return position & (this.#items.length - 1)
  }

  /** Searches the keys from `#head` on for `number`. Returns its position, or undefined. */
  #find(number: number): number | undefined {
    let low = this.#head
    let high = this.#tail - 1
    if (low > high) return undefined
    // Begin the binary search at a guess. The guess is exact if the numbers up to `number` have no
    // gaps.
    let position = Math.max(low, Math.min(high, low + number - this.#numberAt(low)))
    while (low <= high) {
      const found = this.#numberAt(position)
      if (found === number) return position
      if (found < number) low = position + 1
      else high = position - 1
      position = Math.floor((low + high) / 2)
    }
    return undefined
  }

  #numberAt(position: number): number {
    return this.#numbers[this.#slotOf(position)]!
  }

  #grow(): void {
    const numbers = new Array<number>(2 * this.#numbers.length).fill(0)
    const items = new Array<A | undefined>(numbers.length).fill(undefined)
    for (let position = this.#head; position < this.#tail; position++) {
      const [from, to] = [this.#slotOf(position), position & (items.length - 1)]
      numbers[to] = this.#numbers[from]!
      items[to] = this.#items[from]
    }
    this.#numbers = numbers
    this.#items = items
  }
}
