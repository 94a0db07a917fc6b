/**
 * The client-side caching of one client: how it wants to be notified of changes, and the
 * notifications that it has not received yet
 * (https://redis.io/docs/latest/commands/client-tracking).
 *
 * If the client itself changes a key, it receives the notification after the reply to its command.
 * If another client changes a key, the notification precedes any reply that could show the change.
 */
import type { Key } from "../../contract/Key.ts"
import * as Permissions from "../../kv/acl/Permissions.ts"
import type { ScriptReads } from "../../kv/store/ScriptReads.ts"
import type { Writer, WriteReply } from "../../wire/RespReply.ts"
import * as Subscriptions from "./Subscriptions.ts"

/** The part of a client (ConnectedClient.ts) that receives notifications. */
interface Receiver extends Subscriptions.Subscriber {
  readonly id: number
  readonly isClosed: () => boolean
}

export interface Mode {
  /** The client that receives the notifications instead (REDIRECT). */
  readonly redirect: Receiver | undefined
  /**
   * In broadcasting mode (BCAST): the prefixes. The client is notified of all keys that begin with
   * one of them, whether it has read them or not. Undefined in the default mode, in which the
   * client is notified only of keys that it has read.
   */
  readonly prefixes: ReadonlySet<Key> | undefined
  /**
   * Which reads are tracked: all, only those after CLIENT CACHING YES (OPTIN), or all but those
   * after CLIENT CACHING NO (OPTOUT).
   */
  readonly reads: "all" | "optin" | "optout"
  /** NOLOOP: the client is not notified of its own changes. */
  readonly isNoLoop: boolean
}

/** A change by one command of the log. */
export interface Change {
  /** Log index of the command; Infinity until it is applied. */
  index: number
  /** The client that sent the command, if it is connected to this node and uses tracking. */
  writer: ClientCaching | undefined
}

export const unknown = (): Change => ({ index: Infinity, writer: undefined })

/** Notification that a key has changed. An undefined key stands for all keys. */
export interface Notice {
  readonly key: Key | undefined
  readonly change: Change
}

/**
 * Notifications that are sent in one message. All receivers share the batch. Notifications
 * can be added to it until it is sent to the first receiver.
 */
export interface Batch {
  readonly notices: Array<Notice>
  isClosed: boolean
}

export const single = (notice: Notice): Batch => ({ notices: [notice], isClosed: true })

/** The channel in which RESP2 clients receive notifications. */
const CHANNEL = "__redis__:invalidate"

export class ClientCaching {
  readonly client: Receiver
  /** Undefined while tracking is off. */
  mode: Mode | undefined
  /** Whether the client has sent CLIENT CACHING for its next command. */
  isCachingSet = false
  /** Whether a notification was lost because the REDIRECT target has disconnected. */
  isBroken = false
  /** The memory of `mode.prefixes`. */
  prefixesBytes = 0
  #waiting: Array<Batch> = []
  /** Whether the connection is already scheduled to write the waiting batches. */
  #isPushed = false
  /** Log index of the last command that this client was sent a reply to. */
  #repliedIndex = 0

  constructor(client: Receiver) {
    this.client = client
  }

  /** Whether the client is still connected, and tracks the keys that it reads (no BCAST). */
  get isReader(): boolean {
    return this.mode !== undefined && this.mode.prefixes === undefined && !this.client.isClosed()
  }

  /**
   * Whether the client will be notified when this key changes, so that it may cache the value that
   * it reads.
   */
  mayCache(key: Key): boolean {
    const prefixes = this.mode?.prefixes
    if (prefixes !== undefined) return [...prefixes].some((prefix) => key.startsWith(prefix))
    return this.isOptedIn
  }

  /** Whether tracking applies to the current command. */
  get isOptedIn(): boolean {
    if (this.mode === undefined) return false
    const { reads } = this.mode
    return reads === "all" || (reads === "optin") === this.isCachingSet
  }

  /** If the keys were too many to record, notifies the client as if all keys had changed. */
  keysOfScripts(reads: ScriptReads | undefined): Iterable<Key> {
    if (reads === undefined || !this.isOptedIn) return []
    if (reads.keys === undefined) this.add(single({ key: undefined, change: unknown() }))
    return reads.keys ?? []
  }

  add(batch: Batch): void {
    this.#waiting.push(batch)
    if (this.#isPushed) return
    this.#isPushed = true
    this.client.push((out) => {
      this.#isPushed = false
      this.#notify(out)
    })
  }

  /**
   * Called after the reply to the client's command at log index `index` was written. Sends the
   * notifications that had to wait for this reply.
   */
  replied(index: number, out: Writer): void {
    this.#repliedIndex = index
    if (this.#waiting.length > 0) this.#notify(out)
  }

  #notify(out: Writer): void {
    const waiting = this.#waiting
    this.#waiting = []
    for (const batch of waiting) {
      batch.isClosed = true
      const early = batch.notices.filter((notice) => this.#isEarly(notice))
      if (early.length > 0) this.#waiting.push({ notices: early, isClosed: true })
      const due = batch.notices.filter((notice) =>
        !this.#isEarly(notice) && !this.#isUnwanted(notice)
      )
      if (due.length > 0) this.#send(due, out)
    }
  }

  #isEarly({ change }: Notice): boolean {
    return change.writer === this && change.index > this.#repliedIndex
  }

  /**
   * Whether NOLOOP or the user's key patterns suppress the notification. As in Redis, a
   * notification that all keys have changed is never suppressed.
   */
  #isUnwanted({ change, key }: Notice): boolean {
    if (key === undefined) return false
    return (change.writer === this && this.mode?.isNoLoop === true) ||
      !Permissions.showsKey(this.client.permissions, key)
  }

  #send(notices: ReadonlyArray<Notice>, out: Writer): void {
    if (this.mode === undefined) return
    const { redirect } = this.mode
    if (redirect === undefined) {
      if (out.protocol === 3) push(notices, out)
    } else if (!redirect.isClosed()) {
      redirect.push((to) => {
        const shown = notices.map((notice) => shownTo(redirect, notice))
        if (to.protocol === 3) push(shown, to)
        // RESP2 clients receive the notification as a message in `CHANNEL`. A client with any
        // subscription counts as a subscriber of that channel.
        else if (Subscriptions.isSubscribed(redirect)) message(shown)(to)
      })
    } else {
      this.isBroken = true
      if (out.protocol === 3) pushBroken(redirect, out)
    }
  }
}

/**
 * The target of REDIRECT may have another user, who must not learn of the key. It is then notified
 * as if all keys had changed, because without a notification it would keep the old value.
 */
const shownTo = (receiver: Receiver, notice: Notice): Notice =>
  notice.key === undefined || Permissions.showsKey(receiver.permissions, notice.key)
    ? notice
    : { key: undefined, change: notice.change }

const push = (notices: ReadonlyArray<Notice>, out: Writer): void => {
  out.push(2)
  out.text("invalidate")
  writeKeys(notices, out)
}

const message = (notices: ReadonlyArray<Notice>): WriteReply =>
  Subscriptions.pushMessage("message", CHANNEL, (out) => writeKeys(notices, out))

const pushBroken = ({ id }: Receiver, out: Writer): void => {
  out.push(2)
  out.text("tracking-redir-broken")
  out.integer(id)
}

/** Writes each key once, in sorted order, or nil for all keys. */
const writeKeys = (notices: ReadonlyArray<Notice>, out: Writer): void => {
  const keys = new Set<Key>()
  for (const { key } of notices) {
    if (key === undefined) return out.nil()
    keys.add(key)
  }
  out.array(keys.size)
  for (const key of [...keys].sort()) out.text(key)
}
