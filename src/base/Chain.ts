/**
 * A doubly linked list, for short-lived items that leave in any order. In a long-lived `Set` or
 * `Map`, such items would survive until a full garbage collection (SequenceMap.ts says why).
 */

/** The place of an item in a chain. */
export class Link<A> {
  readonly item: A
  previous: Link<A> = this
  next: Link<A> = this

  constructor(item: A) {
    this.item = item
  }

  /** Takes the item out of its chain. Does nothing if it has been removed before. */
  remove(): void {
    this.previous.next = this.next
    this.next.previous = this.previous
    this.previous = this.next = this
  }
}

export class Chain<A> {
  /** The links form a ring, in which this one precedes the oldest and follows the newest. */
  readonly #end = new Link(undefined as A)

  get oldest(): Link<A> | undefined {
    return this.#end.next === this.#end ? undefined : this.#end.next
  }

  add(item: A): Link<A> {
    return this.moveToEnd(new Link(item))
  }

  moveToEnd(link: Link<A>): Link<A> {
    link.remove()
    link.previous = this.#end.previous
    link.next = this.#end
    return link.previous.next = this.#end.previous = link
  }

  /** Returns the items, the oldest first. */
  toArray(): Array<A> {
    const items: Array<A> = []
    for (let link = this.#end.next; link !== this.#end; link = link.next) items.push(link.item)
    return items
  }

  /** Removes each item and then visits it, the oldest first. Includes items that `visit` adds. */
  drain(visit: (item: A) => void): void {
    for (let link = this.oldest; link !== undefined; link = this.oldest) {
      link.remove()
      visit(link.item)
    }
  }
}
