/**
 * Stands in for the `AbortSignal` of one read, because a real one costs more than the read. It has
 * only what promise/Aborts.ts and promise/Calls.ts use.
 */
export class Interruption {
  aborted = false
  readonly reason = "interrupted"
  #listener: (() => void) | undefined

  get signal(): AbortSignal {
    return this as unknown as AbortSignal
  }

  abort(): void {
    this.aborted = true
    this.#listener?.()
  }

  throwIfAborted(): void {
    if (this.aborted) throw this.reason
  }

  addEventListener(_: "abort", listener: () => void): void {
    this.#listener = listener
  }

  removeEventListener(): void {
    this.#listener = undefined
  }
}
