/**
 * Allocates many small byte arrays from shared buffers. An array with a buffer of its own takes
 * about 300 bytes more memory, and creating the buffer takes most of the time for creating the
 * array. This matters where a million arrays exist at once.
 *
 * A shared buffer stays in memory as long as any array in it is used. So buffers should be no
 * larger than necessary, and an array that is kept independently of the others, such as a stored
 * value, needs a buffer of its own.
 */

/** An array longer than 1/`SHARES_MIN` of a shared buffer gets a buffer of its own. */
const SHARES_MIN = 4

export class Slab {
  readonly #pieceBytes: number
  #piece = new ArrayBuffer(0)
  #end = 0
  #freeBytes = 0

  constructor(pieceBytes: number) {
    this.#pieceBytes = pieceBytes
  }

  /** Returns an array of zeros, which belongs to the caller. */
  take(lengthBytes: number): Uint8Array<ArrayBuffer> {
    if (lengthBytes * SHARES_MIN > this.#pieceBytes) return new Uint8Array(lengthBytes)
    if (lengthBytes > this.#freeBytes) {
      this.#piece = new ArrayBuffer(this.#pieceBytes)
      this.#end = 0
      this.#freeBytes = this.#pieceBytes
    }
    const from = this.#end
    this.#end += lengthBytes
    this.#freeBytes -= lengthBytes
    return new Uint8Array(this.#piece, from, lengthBytes)
  }

  copy(bytes: Uint8Array): Uint8Array<ArrayBuffer> {
    // The constructor does not fill a new buffer with zeros first.
    if (bytes.length * SHARES_MIN > this.#pieceBytes) return new Uint8Array(bytes)
    const copy = this.take(bytes.length)
    copy.set(bytes)
    return copy
  }
}

/**
 * Maximum length of typed arrays whose bytes V8 keeps on its heap. Reading the `buffer` of such an
 * array would allocate an ArrayBuffer.
 */
const ON_HEAP_BYTES = 64

/** How much longer than a kept array its buffer may be. No limit of memory counts that part. */
export const SPARE_FRACTION = 1 / 8

/**
 * Returns the bytes in a form that can be kept for a long time. A long array that takes up nearly
 * all of its buffer is returned as it is. Any other is copied, so that a short array never retains
 * a large buffer.
 */
export const own = (bytes: Uint8Array): Uint8Array =>
  bytes.length > ON_HEAP_BYTES && (1 + SPARE_FRACTION) * bytes.length >= bytes.buffer.byteLength
    ? bytes
    : bytes.slice()
