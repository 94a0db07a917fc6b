/**
 * A digest of 16 hex digits, by which replicas are compared. It is not cryptographically secure.
 * Nodes of different versions compare their digests, so the function must never change.
 */
const hex = (word: number): string => (word >>> 0).toString(16).padStart(8, "0")

const WORD_BYTES = 4

/** Two hashes of 32 bits. Each step is a bijection, so one changed word always shows. */
export class Digest {
  /** The size of all that was added. */
  lengthBytes = 0
  #low = 0x811c9dc5 | 0
  #high = 0x9dc5811c | 0

  /** Adds a safe integer. */
  addNumber(value: number): void {
    this.lengthBytes += 2 * WORD_BYTES
    this.#add(value | 0)
    this.#add(value / 2 ** 32 | 0)
  }

  /** Texts and bytes are added with their lengths, so the places where they end count. */
  addText(text: string): void {
    this.lengthBytes += text.length
    this.#add(text.length)
    for (let at = 0; at < text.length; at++) this.#add(text.charCodeAt(at))
  }

  addBytes(bytes: Uint8Array, from = 0, to = bytes.length): void {
    this.lengthBytes += to - from
    this.#add(to - from)
    let at = from
    for (; at + WORD_BYTES <= to; at += WORD_BYTES) {
      this.#add(bytes[at]! | bytes[at + 1]! << 8 | bytes[at + 2]! << 16 | bytes[at + 3]! << 24)
    }
    for (; at < to; at++) this.#add(bytes[at]!)
  }

  /** Adds an item of a set, which `fill` digests. The order of consecutive calls does not count. */
  addUnordered(fill: (item: Digest) => void): void {
    const item = new Digest()
    fill(item)
    // Spreads the last word over all bits, so that changes of two items do not cancel out.
    item.addNumber(item.lengthBytes)
    this.lengthBytes += item.lengthBytes
    this.#low = this.#low + item.#low | 0
    this.#high = this.#high + item.#high | 0
  }

  toString(): string {
    return hex(this.#high) + hex(this.#low)
  }

  #add(word: number): void {
    const low = Math.imul(this.#low ^ word, 0x9e3779b1)
    const high = Math.imul(this.#high + word | 0, 0x85ebca6b)
    this.#low = low ^ low >>> 15
    this.#high = high ^ high >>> 13
  }
}
