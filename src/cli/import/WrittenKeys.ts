/**
 * The keys that an import has written, and so may delete again. It keeps 64 bits of a hash of each
 * name, in a table with linear probing: a `Set` takes several times the memory, and ends at 2^24.
 */
import * as Crypto from "node:crypto"

const FIRST_SLOTS = 1024

/** The table doubles when this fraction of it is taken. */
const FULL = 0.75

const EMPTY = 0n

/** 64 bits, in hexadecimal. A digest as text is made faster than one in a buffer. */
const HASH_DIGITS = 16

const hashOf = (key: string): bigint =>
  BigInt(`0x${Crypto.hash("sha256", key).slice(0, HASH_DIGITS)}`) || 1n

export class WrittenKeys {
  #slots = new BigUint64Array(FIRST_SLOTS)
  #size = 0

  has(key: string): boolean {
    return this.#slots[this.#find(hashOf(key))] !== EMPTY
  }

  add(key: string): void {
    if (this.#put(hashOf(key))) this.#size++
    if (this.#size < FULL * this.#slots.length) return
    const old = this.#slots
    this.#slots = new BigUint64Array(2 * old.length)
    for (const hash of old) if (hash !== EMPTY) this.#put(hash)
  }

  delete(key: string): void {
    const slots = this.#slots
    const found = this.#find(hashOf(key))
    if (slots[found] === EMPTY) return
    slots[found] = EMPTY
    this.#size--
    // The following hashes may have passed this slot on the way to their own.
    for (let at = this.#after(found); slots[at] !== EMPTY; at = this.#after(at)) {
      const hash = slots[at]!
      slots[at] = EMPTY
      this.#put(hash)
    }
  }

  /** Returns whether the hash is new. */
  #put(hash: bigint): boolean {
    const at = this.#find(hash)
    const isNew = this.#slots[at] === EMPTY
    this.#slots[at] = hash
    return isNew
  }

  /** The slot of the hash, or else the empty one where it belongs. */
  #find(hash: bigint): number {
    let at = Number(hash % BigInt(this.#slots.length))
    while (this.#slots[at] !== EMPTY && this.#slots[at] !== hash) at = this.#after(at)
    return at
  }

  #after(at: number): number {
    return (at + 1) % this.#slots.length
  }
}
