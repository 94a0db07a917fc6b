/**
 * Finds the end of a client's pipeline, where a closing server can dismiss the connection
 * (Closing.ts). If only a part is answered, go-redis and redis-py send all of it again.
 *
 * A *piece* is the input between two moments at which nothing is left to parse. Clients send a
 * pipeline in pieces of several kilobytes, which may end between two requests. So after such a
 * piece, only a pause shows that no more follows.
 */

const PIECE_BYTES = 4096

/** Maximum number of polls for which the server waits for a client that sends and reads nothing. */
export const QUIET_POLLS = 20

export class PipelineEnd {
  /** Whether the server closes, and the connection is dismissed at the end of this pipeline. */
  isAwaited = false
  /** The polls of the closing server since the last turn of the connection. */
  quietPolls = 0
  /** Whether the next request has arrived together with a write that has started. */
  isBehindWrite = false
  #pieceBytes = 0
  /** Whether a request of this piece has started, and more has followed it. */
  #isPipelined = false

  /** `hasInput` says whether earlier input is still waiting. */
  received(bytes: number, hasInput: boolean): void {
    this.#pieceBytes = (hasInput ? this.#pieceBytes : 0) + bytes
    this.#isPipelined &&= hasInput
  }

  started(isWrite: boolean, hasMore: boolean): void {
    this.isBehindWrite = hasMore && (this.isBehindWrite || isWrite)
    this.#isPipelined ||= hasMore
  }

  /** Whether the replies must wait. A client that has them all would begin its next pipeline. */
  withholds(hasInput: boolean): boolean {
    return this.isAwaited && !hasInput && this.isToCome(false)
  }

  /** Whether the pipeline may go on beyond the requests that have started. */
  isToCome(hasInput: boolean): boolean {
    if (hasInput) return this.#isPipelined || this.isAwaited
    return this.#isPipelined && this.#pieceBytes >= PIECE_BYTES
  }
}
