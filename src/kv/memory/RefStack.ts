/**
 * A stack of references to records (`Ref` in Pages.ts), stored in blocks outside of the V8 heap. It
 * may contain millions of references, and never copies them when it grows. A JavaScript array would
 * be copied each time it is full, which takes tens of milliseconds for an array of that length.
 */
import type { Ref } from "./Pages.ts"

/**
 * Number of refs in the first block. Each further block is twice as long as the previous one, up to
 * `BLOCK_LIMIT`.
 */
const FIRST_BLOCK = 16

const BLOCK_LIMIT = 16 * 1024

export class RefStack {
  /** The first word of each block is the number of its refs. The refs follow. No block is empty. */
  readonly #blocks: Array<Uint32Array> = []
  #size = 0

  get size(): number {
    return this.#size
  }

  push(ref: Ref): void {
    let block = this.#blocks.at(-1)
    if (block === undefined || block[0] === block.length - 1) {
      const room = block === undefined ? FIRST_BLOCK : Math.min(BLOCK_LIMIT, 2 * block[0]!)
      block = new Uint32Array(1 + room)
      this.#blocks.push(block)
    }
    block[++block[0]!] = ref
    this.#size++
  }

  pop(): Ref | undefined {
    const block = this.#blocks.at(-1)
    if (block === undefined) return undefined
    const ref = block[block[0]!--]!
    if (block[0] === 0) this.#blocks.pop()
    this.#size--
    return ref
  }

  /** The refs from the bottom of the stack to its top. */
  *inOrder(): Generator<Ref> {
    for (const block of this.#blocks) yield* block.subarray(1, 1 + block[0]!)
  }

  /** Moves all refs of `other` to this stack. */
  takeAll(other: RefStack): void {
    for (const block of other.#blocks.splice(0)) this.#blocks.push(block)
    this.#size += other.#size
    other.#size = 0
  }
}
