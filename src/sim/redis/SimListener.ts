/** The Redis port of a simulated process (`Listener` in service/Socket.ts). */
import { Effect } from "effect"
import type { Acceptor, Bound } from "../../service/Socket.ts"
import type { SimSocket } from "./SimSocket.ts"

const PORT = 6379

export class SimListener {
  #acceptor: Acceptor | undefined
  #sockets = 0
  #closed: (() => void) | undefined

  readonly listen = (acceptor: Acceptor): Effect.Effect<Bound> =>
    Effect.sync(() => {
      this.#acceptor = acceptor
      const close = (closed: () => void): void => {
        this.#acceptor = undefined
        this.#closed = closed
        if (this.#sockets === 0) closed()
      }
      return { port: PORT, close }
    })

  accept(socket: SimSocket): void {
    if (this.#acceptor === undefined) return socket.destroy()
    this.#sockets++
    socket.onRelease = () => {
      if (--this.#sockets === 0) this.#closed?.()
    }
    this.#acceptor.accept(socket)
  }
}
