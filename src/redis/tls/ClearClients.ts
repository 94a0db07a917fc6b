/**
 * Refuses the clients that do not speak TLS at a port that requires it. One error would not reach
 * the application: libraries begin with commands such as `CLIENT SETINFO`, and ignore their errors.
 * So the first few requests are all answered with the error.
 */
import { TLS_REQUIRED } from "../../live/RedisClient.ts"
import * as SystemTime from "../../live/SystemTime.ts"
import type { Socket } from "../../live/Transport.ts"
import * as Resp from "../../wire/Resp.ts"

/** The connection is closed after this many requests, or after this time. */
export const REQUESTS_LIMIT = 16
const OPEN_MILLIS = 1_000

const ERROR = Buffer.from(`-${TLS_REQUIRED}. Connect with rediss://, or with redis-cli --tls\r\n`)

export class ClearClients {
  #count = 0

  /** How many of them are still connected. */
  get count(): number {
    return this.#count
  }

  refuse(socket: Socket): void {
    const parser = new Resp.Parser(() => true)
    const cancelDeadline = SystemTime.after(OPEN_MILLIS, () => socket.destroy())
    let left = REQUESTS_LIMIT
    this.#count++
    socket.read({
      received: (chunk) => {
        if (left > 0) parser.push(chunk)
        while (left > 0) {
          const progress = parser.next()
          if (progress === "Incomplete") return
          socket.write(ERROR)
          left = progress === "Broken" ? 0 : left - 1
        }
        socket.end()
      },
      ended: () => socket.end(),
      closed: () => {
        cancelDeadline()
        this.#count--
      }
    })
  }
}
