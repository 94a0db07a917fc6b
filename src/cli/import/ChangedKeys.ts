/**
 * The keys that have changed at the source and must be copied again. The source names them on a
 * connection of their own (`CLIENT TRACKING ON BCAST`). If there are too many, if that connection
 * is lost, or if the source is flushed, it is unknown which keys have changed.
 */
import { Effect, Iterable, type Scope, ScopedRef } from "effect"
import type { Address } from "../../live/RedisClient.ts"
import type { Value } from "../../wire/RespValue.ts"
import { isError } from "../../wire/RespValue.ts"
import { CommandError } from "../CommandError.ts"
import * as Server from "./Server.ts"

/** Limit for the names that wait. Each counts as its length plus `NAME_BYTES`. */
export const LIMIT_BYTES = 64 * 1024 * 1024
const NAME_BYTES = 64

const CHANNEL = "__redis__:invalidate"

export class ChangedKeys {
  readonly #keys = new Set<string>()
  readonly #limitBytes: number
  #bytes = 0
  /** Whether keys have changed that are not listed. */
  #isIncomplete = false

  constructor(limitBytes = LIMIT_BYTES) {
    this.#limitBytes = limitBytes
  }

  get size(): number {
    return this.#keys.size
  }

  get isIncomplete(): boolean {
    return this.#isIncomplete
  }

  add(key: string): void {
    if (this.#isIncomplete || this.#keys.has(key)) return
    this.#keys.add(key)
    this.#bytes += key.length + NAME_BYTES
    if (this.#bytes > this.#limitBytes) this.addAll()
  }

  /** Any key may have changed. */
  addAll(): void {
    this.clear()
    this.#isIncomplete = true
  }

  /** Call it before all keys are copied. */
  clear(): void {
    this.#keys.clear()
    this.#bytes = 0
    this.#isIncomplete = false
  }

  /** Removes and returns the keys that have waited longest. Call it before they are read. */
  take(count: number): ReadonlyArray<string> {
    const keys = [...Iterable.take(this.#keys, count)]
    for (const key of keys) {
      this.#keys.delete(key)
      this.#bytes -= key.length + NAME_BYTES
    }
    return keys
  }
}

export interface Tracking {
  /** Completes when the changed keys cover every write that the source has acknowledged so far. */
  readonly awaitChanges: Effect.Effect<void, CommandError>
}

/** Adds the source's changes to `changed` until the scope closes. */
export const track = (
  address: Address,
  changed: ChangedKeys
): Effect.Effect<Tracking, CommandError, Scope.Scope> =>
  Effect.gen(function*() {
    const subscribing = subscribe(address, changed)
    const connection = yield* ScopedRef.fromAcquire(subscribing)
    // The source sends the names before the replies to later requests.
    const awaitChanges = Effect.flatMap(ScopedRef.get(connection), ({ ask }) => ask("PING")).pipe(
      Effect.catch(() =>
        Effect.tap(ScopedRef.set(connection, subscribing), Effect.sync(() => changed.addAll()))
      ),
      Effect.asVoid
    )
    return { awaitChanges }
  })

const subscribe = (address: Address, changed: ChangedKeys) =>
  Effect.gen(function*() {
    const takePush = (push: Value): boolean => {
      if (!Array.isArray(push) || push[0] !== "message") return false
      const keys: Value = push[2]
      if (!Array.isArray(keys)) changed.addAll()
      else for (const key of keys) if (typeof key === "string") changed.add(key)
      return true
    }
    const server = yield* Server.open("the source", address, takePush)
    const [id] = yield* server.send([["CLIENT", "ID"]])
    const replies = yield* server.send([
      ["CLIENT", "TRACKING", "ON", "REDIRECT", String(id), "BCAST"],
      ["SUBSCRIBE", CHANNEL]
    ])
    const refusal = [id, ...replies].find(isError)
    if (refusal === undefined) return server
    return yield* new CommandError({
      message: `the source does not report its changes (${refusal.message}). Allow CLIENT ID, ` +
        `CLIENT TRACKING and the channel ${CHANNEL}, or stop its writers and omit --follow`
    })
  })
