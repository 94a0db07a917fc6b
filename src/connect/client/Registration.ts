/**
 * A client's row in the cluster's table of clients (kv/clients/ClientTable.ts), and the watch over
 * the leases that belong to the row. Both are asked for only when a write needs them, so a client
 * that only reads leaves nothing in the cluster.
 */
import type { Cancel, Failure, LeaseWatcher } from "../../access/Access.ts"
import type { Credentials } from "../../contract/ClientCommand.ts"
import * as ClientCommand from "../../contract/ClientCommand.ts"
import * as EncodedReply from "../../contract/replies/EncodedReply.ts"
import type { Connection } from "./Connection.ts"
import type { Failover } from "./Failover.ts"

export interface Dependencies {
  readonly failover: Pick<Failover, "seen" | "welcome">
  readonly idleMillis: number
  /** Returns `SECRET_BYTES` random bytes, as Latin-1. */
  readonly secret: () => string
  /** `prepare` has got further. */
  readonly advanced: () => void
  /** The cluster does not register this client. */
  readonly refused: (failure: Failure) => void
}

export class Registration {
  readonly #deps: Dependencies
  #row: Credentials & { readonly history: string } | undefined
  /** Whether the current connection has been asked for a row. */
  #isOpening = false
  readonly #watchers = new Set<LeaseWatcher>()
  #needsWatch = false
  #watch: { readonly cancel: Cancel; isCurrent: boolean } | undefined

  constructor(deps: Dependencies) {
    this.#deps = deps
  }

  get row(): Credentials | undefined {
    return this.#row
  }

  /** Whether the row is of another history than the connected node. */
  get isForeign(): boolean {
    return this.#row !== undefined && this.#row.history !== this.#deps.failover.welcome?.history
  }

  addWatcher(watcher: LeaseWatcher): Cancel {
    this.#watchers.add(watcher)
    return () => void this.#watchers.delete(watcher)
  }

  get usesLeases(): boolean {
    return this.#needsWatch
  }

  /** Must be called before a lease is taken. */
  needWatch(): void {
    this.#needsWatch = true
  }

  /**
   * Returns the row if writes may be sent, and else asks for what is missing. Writes wait for the
   * watch, because a holder takes a successful renewal as proof that its leases last. It must first
   * have heard of those that ended while it had no connection.
   */
  prepare(connection: Connection): Credentials | undefined {
    if (this.#row === undefined) return void this.#open(connection)
    this.watch(connection)
    return !this.#needsWatch || this.#watch?.isCurrent === true ? this.#row : undefined
  }

  /** Watches the leases of the row, if it has ever taken one. */
  watch(connection: Connection): void {
    if (this.#row === undefined || !this.#needsWatch || this.#watch !== undefined) return
    const { advanced, failover: { seen } } = this.#deps
    const watch = { cancel: () => connection.cancel(id), isCurrent: false }
    const asked = { _tag: "WatchLeases", process: this.#row.client, seen } as const
    const id = connection.stream(asked, (told, index) => {
      if (told._tag === "LeaseChanged") {
        for (const each of this.#watchers) each.changed(told.number, told.token, told.isOver)
      } else if (told._tag === "Leases") {
        watch.isCurrent = true
        this.#list(new Map(told.requests.map(({ number, token }) => [number, token])), index)
        advanced()
      } else {
        const message = `the node at ${connection.address} does not report on leases`
        connection.end({ reason: "Behind", message })
      }
    })
    this.#watch = watch
  }

  lost(): void {
    this.#isOpening = false
    this.#watch = undefined
  }

  /** The row has ended, and its leases with it. The next write gets a new one. */
  forget(): void {
    this.#row = undefined
    this.#watch?.cancel()
    this.#watch = undefined
    this.#list(new Map(), 0)
  }

  #list(tokens: ReadonlyMap<number, number>, index: number): void {
    for (const watcher of this.#watchers) watcher.listed(tokens, index)
  }

  /** If the reply is lost, the next connection asks for another row, and the first one expires. */
  #open(connection: Connection): void {
    if (this.#isOpening) return
    this.#isOpening = true
    const { advanced, idleMillis, refused } = this.#deps
    const secret = this.#deps.secret()
    const command = ClientCommand.encode({ _tag: "OpenClient", secret, idleMillis })
    const fail = (failure: Failure): void => {
      this.#isOpening = false
      refused(failure)
    }
    connection.ask({ _tag: "Submit", command }, (told) => {
      if (told._tag === "Rejected") return fail(told)
      if (told._tag !== "Applied") return
      const answer = EncodedReply.read(told.answer)
      if (answer._tag === "Error") {
        return fail({ _tag: "Refused", reason: "Overloaded", message: answer.message })
      }
      // A new cluster gets its history id with its first command, which may be this one.
      connection.hello(({ history }) => {
        this.#isOpening = false
        this.#row = { client: told.at, secret, history }
        advanced()
      })
    })
  }
}
