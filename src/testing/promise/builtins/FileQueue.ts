/**
 * Runs the file requests of a run one at a time, in the order in which they were made. In the
 * thread pool of Node.js they would race with each other, and with the program's synchronous calls.
 */
import * as Turns from "../Turns.ts"

const ignore = (): void => {}

export class FileQueue {
  #last: Promise<void> = Promise.resolve()
  #reading: Promise<unknown> | undefined

  /** Starts the request in the real world, after the present turn and the earlier requests. */
  add<A>(request: () => A | Promise<A>): Promise<A> {
    return Turns.inRealWorld(() => {
      const turn = new Promise<void>((resume) => Turns.next(resume))
      const result = this.#last.then(() => turn).then(() => this.#reading).then(request)
      this.#last = result.then(ignore, ignore)
      return result
    })
  }

  /** Resolves when all requests have ended, including those that are added meanwhile. */
  async drain(): Promise<void> {
    const last = this.#last
    await last
    if (last !== this.#last) await this.drain()
  }

  /** Makes the requests wait for a read that Node.js has started by itself. */
  waitFor(read: Promise<unknown>): void {
    this.#reading = Promise.all([this.#reading, read]).then(ignore)
  }
}
