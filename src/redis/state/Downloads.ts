/**
 * The backups that clients are fetching with `RAFT BACKUP`, at most one for each connection. A
 * backup keeps a snapshot on the disk, so it is released as soon as its client cannot need it.
 */
import type { Backup, BackupOutcome, Node } from "../../node/Node.js"
import type { Cancel, EventLoop } from "../../service/EventLoop.js"
import type { Client } from "./ConnectedClient.js"

/** A backup is released if its client asks for no piece for this long. */
export const IDLE_LIMIT_MILLIS = 60_000

/** Maximum size of the piece of a backup in one reply, and of one piece for each download. */
const PIECE_BYTES = 1024 * 1024
const ALL_PIECES_BYTES = 8 * PIECE_BYTES

interface Download {
  readonly backup: Backup
  cancelTimeout: Cancel
}

type TakeBackup = NonNullable<Node["Type"]["backup"]>

export class Downloads {
  readonly #byClient = new Map<Client["id"], Download>()
  readonly #take: TakeBackup
  readonly #after: EventLoop["Type"]["after"]

  constructor(take: TakeBackup, after: EventLoop["Type"]["after"]) {
    this.#take = take
    this.#after = after
  }

  get pieceBytes(): number {
    return Math.min(PIECE_BYTES, Math.ceil(ALL_PIECES_BYTES / this.#byClient.size))
  }

  /** Takes a backup for the client, in place of one that it may have. */
  begin(
    { id, isClosed }: Pick<Client, "id" | "isClosed">,
    answer: (outcome: BackupOutcome) => void
  ): void {
    this.end(id)
    this.#take((outcome) => {
      if (outcome._tag === "Backup") {
        this.#byClient.set(id, { backup: outcome, cancelTimeout: this.#timeout(id) })
        if (isClosed()) this.end(id)
      }
      answer(outcome)
    })
  }

  /** The client's backup, if it has one. Restarts its timeout. */
  use(client: Client["id"]): Backup | undefined {
    const download = this.#byClient.get(client)
    if (download === undefined) return undefined
    download.cancelTimeout()
    download.cancelTimeout = this.#timeout(client)
    return download.backup
  }

  end(client: Client["id"]): void {
    const download = this.#byClient.get(client)
    this.#byClient.delete(client)
    download?.cancelTimeout()
    download?.backup.release()
  }

  #timeout(client: Client["id"]): Cancel {
    return this.#after(IDLE_LIMIT_MILLIS, () => this.end(client))
  }
}
