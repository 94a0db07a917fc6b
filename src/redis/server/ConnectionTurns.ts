/**
 * Schedules when each client connection processes its requests. In one turn, a connection starts
 * requests and writes replies. It gets a turn as soon as it has work. All connections together have
 * limited time in each iteration of the event loop. So a client that sends a hundred thousand
 * requests at once, or thousands of clients, do not delay other clients or the messages between
 * nodes.
 */
import { performance } from "node:perf_hooks"
import type { Store } from "../../kv/store/Store.js"
import type { RedisConnection } from "./RedisConnection.js"

/** Time limit for all connections together in one iteration of the event loop. */
const LIMIT_MILLIS = 8

type Connection = Pick<RedisConnection, "scheduled" | "turn">

export class ConnectionTurns {
  readonly #store: Pick<Store, "isChanging">
  #ready: Array<Connection> = []
  /** Whether `#run` is scheduled. */
  #isScheduled = false
  /**
   * When the time limit of this event loop iteration is reached, by `performance.now`; 0 until
   * `isOver` is first called in the iteration.
   */
  #endsAtMillis = 0

  constructor(store: Pick<Store, "isChanging">) {
    this.#store = store
  }

  /**
   * Whether connections must wait with the rest of their work: the time limit of this event loop
   * iteration is reached, or a log entry is only partly applied, so that replies could show an
   * inconsistent store.
   */
  isOver(nowMillis: number): boolean {
    if (this.#endsAtMillis === 0) {
      this.#endsAtMillis = nowMillis + LIMIT_MILLIS
      setImmediate(() => {
        this.#endsAtMillis = 0
      })
    }
    return nowMillis >= this.#endsAtMillis || this.#store.isChanging
  }

  /** Gives the connection a turn soon. Further calls before that turn have no effect. */
  readonly schedule = (connection: Connection): void => {
    if (connection.scheduled) return
    connection.scheduled = true
    this.#ready.push(connection)
    if (this.#isScheduled) return
    this.#isScheduled = true
    queueMicrotask(this.#run)
  }

  readonly #run = (): void => {
    const ready = this.#ready
    let taken = 0
    // A turn can schedule further connections, which are added at the end of `ready`.
    while (taken < ready.length) {
      const nowMillis = performance.now()
      if (this.isOver(nowMillis)) break
      const connection = ready[taken++]!
      connection.scheduled = false
      connection.turn(nowMillis)
    }
    this.#ready = ready.slice(taken)
    this.#isScheduled = this.#ready.length > 0
    if (this.#isScheduled) setImmediate(this.#run)
  }
}
