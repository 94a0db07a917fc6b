/** One run of the function of a transaction (Transaction.ts): what it has read, and its writes. */
import { Duration, Option, Result } from "effect"
import type { Found } from "../../access/Access.ts"
import * as Command from "../../contract/Command.ts"
import type * as Key from "../../contract/Key.ts"
import { Invalid } from "../CacheError.ts"
import type { Entry, Value, WriteOptions } from "../CacheService.ts"
import * as KeyRequests from "../keys/KeyRequests.ts"
import * as Arguments from "../requests/Arguments.ts"
import * as CallOptions from "../requests/CallOptions.ts"
import type { Use } from "./Conflicts.ts"

/**
 * The object through which the function of a transaction reads and writes keys. Reads show all keys
 * as they were at one moment, changed by the transaction's own writes. A call with an invalid
 * argument ends the transaction with `Invalid`.
 */
export interface Transaction {
  /** The time by this node's clock, in milliseconds since 1970. */
  readonly now: number
  readonly get: (key: string) => Option.Option<string>
  /** Returns a key's value, and its revision before the transaction: 0 if the key did not exist. */
  readonly getEntry: (key: string) => Option.Option<Entry>
  /** Returns the remaining time to live, which is infinite if the key does not expire. */
  readonly ttl: (key: string) => Option.Option<Duration.Duration>
  readonly set: (key: string, value: Value, options?: WriteOptions) => void
  readonly delete: (key: string) => void
  /** Sends a message if the transaction succeeds. */
  readonly publish: (channel: string, message: Value) => void
}

/** The keys at one moment. */
export type View = (key: Key.Key) => Found | undefined

export class Draft implements Transaction {
  readonly now: number
  readonly calls: Array<Command.Words> = []
  /** The revision of each key that was read. */
  readonly revisions = new Map<Key.Key, number>()
  /** The new state of each key that the transaction has written; undefined for a deleted key. */
  readonly #written = new Map<Key.Key, Found | undefined>()
  #view: View | undefined
  /** The encoded size of all writes. */
  #bytes = 0

  constructor(view: View, now: number) {
    this.#view = view
    this.now = now
  }

  /**
   * Makes all further calls fail, because the function of the transaction may have kept this
   * object.
   */
  end(): void {
    this.#view = undefined
  }

  /** How it has used each key. */
  *uses(): Generator<readonly [Key.Key, Use]> {
    for (const key of this.revisions.keys()) yield [key, this.#written.has(key) ? "Both" : "Read"]
    for (const key of this.#written.keys()) if (!this.revisions.has(key)) yield [key, "Write"]
  }

  readonly get = (name: string) => Option.map(this.#entry(name), KeyRequests.textOf)

  /** A key that the transaction has written still has its old revision. */
  readonly getEntry = (name: string) =>
    Option.map(this.#entry(name), ({ value }) => {
      const key = Arguments.orThrow(Arguments.key(name))
      const revision = this.revisions.get(key) ?? this.#open()(key)?.revision ?? 0
      return KeyRequests.copyOf({ value, revision })
    })

  readonly ttl = (name: string) => {
    const seen = this.#read(Arguments.orThrow(Arguments.key(name)))
    return Option.map(
      Option.fromNullishOr(seen),
      ({ expiresAtMillis = Infinity }) => Duration.millis(Math.max(0, expiresAtMillis - this.now))
    )
  }

  readonly set = (name: string, given: Value, options?: WriteOptions) => {
    const { keepTtl, key, ttlMillis, value, words } = Arguments.orThrow(
      Arguments.write(name, given, options, CallOptions.inTransaction)
    )
    const before = keepTtl ? this.#read(key) : undefined
    const expiresAtMillis = before === undefined ? this.now + ttlMillis : before.expiresAtMillis
    this.#add(words)
    this.#written.set(key, ttlMillis === 0 ? undefined : { value, revision: 0, expiresAtMillis })
  }

  readonly delete = (name: string, misplaced?: unknown) => {
    Arguments.orThrow(Arguments.noOptions(misplaced, CallOptions.deleteInTransaction))
    const key = Arguments.orThrow(Arguments.key(name))
    this.#add(Command.words("del", key))
    this.#written.set(key, undefined)
  }

  readonly publish = (channel: string, message: Value) => {
    this.#add(Arguments.orThrow(Arguments.publish(channel, message)))
  }

  /**
   * The write that exceeds the limit is kept. So if the function catches the error, the whole
   * transaction is still refused, and no part of it is applied.
   */
  #add(words: Command.Words): void {
    this.#open()
    if (this.#bytes <= Command.LIMIT_BYTES) this.calls.push(words)
    this.#bytes += Command.sizeOfWords(words)
    if (this.#bytes > Command.LIMIT_BYTES) throw Arguments.requestTooLarge()
  }

  #open(): View {
    if (this.#view !== undefined) return this.#view
    throw new Error("a transaction was used after its function had returned")
  }

  #entry(name: string): Option.Option<Entry> {
    return Arguments.orThrow(
      KeyRequests.entryOf(name, this.#read(Arguments.orThrow(Arguments.key(name))))
    )
  }

  #read(key: Key.Key): Found | undefined {
    const view = this.#open()
    if (this.#written.has(key)) return this.#written.get(key)
    const stored = view(key)
    this.revisions.set(key, stored?.revision ?? 0)
    return stored
  }
}

export type Body<A, E> = (tx: Transaction) => Result.Result<A, E>

const NO_RESULT = "the function of a transaction did not return a Result. It must be " +
  "synchronous, and return Result.succeed(result), or Result.fail(error) to write nothing"

export interface Run<A, E> {
  readonly draft: Draft
  readonly result: Result.Result<A, E | Invalid>
}

/** Runs `body`. Afterwards, `body` can no longer use the draft that it received. */
export const run = <A, E>(body: Body<A, E>, view: View, now: number): Run<A, E> => {
  const draft = new Draft(view, now)
  try {
    const result = body(draft)
    return { draft, result: Result.isResult(result) ? result : Arguments.invalid(NO_RESULT) }
  } catch (error) {
    if (error instanceof Invalid) return { draft, result: Result.fail(error) }
    throw error
  } finally {
    draft.end()
  }
}
