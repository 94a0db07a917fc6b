/**
 * `raftcache/keyv`: a store for Keyv 5 and 6, and so for cache-manager, Apollo and got
 * (docs/frameworks.md).
 */
import { EventEmitter } from "node:events"
import * as Durations from "../../api/Durations.ts"
import type { Given } from "../Opening.ts"
import { cacheOf, checkOptions } from "../Opening.ts"
import type { Entry } from "./OrderedKeys.ts"
import { OrderedKeys } from "./OrderedKeys.ts"

export interface KeyvStoreOptions {
  /** The prefix of all keys. Default `keyv:`. */
  readonly prefix?: string | undefined
}

export interface KeyvEntry {
  readonly key: string
  readonly value: unknown
  /** In milliseconds. Without it, or with 0, the key does not expire. Below 0, it is deleted. */
  readonly ttl?: number | undefined
}

const NO_TEXT = "the value is not a string. Leave the serialization of Keyv switched on"

const textOf = (value: unknown): string => {
  if (typeof value !== "string") throw new TypeError(NO_TEXT)
  return value
}

/**
 * A TTL from the environment is the text of a number. The cache refuses one that is no duration.
 * For Keyv, 0 means no TTL. For the cache, it means that the key has expired.
 */
const lifeOf = (ttl: number | undefined): Entry[2] => {
  const given = ttl || 0
  const isNumeric = typeof given !== "object" && !Number.isNaN(Number(given))
  const millis = isNumeric ? Number(given) : Durations.toMillis(given)
  if (Number.isNaN(millis)) return { ttl }
  return { ttl: isNumeric && millis === 0 ? Infinity : Math.max(0, millis) }
}

/**
 * A store for Keyv 5 and 6 (docs/frameworks.md). It never closes its cache. Keyv 6 leaves the
 * namespace to a store only if it has all of these methods, and each is `async`.
 *
 * ```ts
 * const store = new KeyvStore(connect({ at: "127.0.0.1:6379", wait: false }))
 * ```
 */
export class KeyvStore extends EventEmitter {
  /** Is set by Keyv. */
  namespace: string | undefined = undefined
  /** Keyv 5 offers its iterator only to the dialects that it knows. */
  readonly opts = { dialect: "redis", url: "" }
  readonly #keys: Promise<OrderedKeys>
  readonly #prefix: string
  #isOfKeyv6 = false

  constructor(cache: Given, options: KeyvStoreOptions = {}) {
    super()
    checkOptions(options, { prefix: "string" })
    this.#prefix = options.prefix ?? "keyv:"
    this.#keys = cacheOf(cache).then((opened) =>
      new OrderedKeys(opened, this.#prefix, this.#report)
    )
    // Each call rejects instead.
    this.#keys.catch(() => {})
    // The versions expect different results of `deleteMany`. Only Keyv 6 asks a store for this.
    Object.defineProperty(this, "capabilities", { get: () => void (this.#isOfKeyv6 = true) })
  }

  async get<Value = string>(key: string): Promise<Value | undefined> {
    return (await (await this.#keys).get([this.#start() + key]))[0] as Value | undefined
  }

  async getMany<Value = string>(keys: ReadonlyArray<string>): Promise<Array<Value | undefined>> {
    return await (await this.#keys).get(this.#keysOf(keys)) as Array<Value | undefined>
  }

  async has(key: string): Promise<boolean> {
    return await this.get(key) !== undefined
  }

  async hasMany(keys: ReadonlyArray<string>): Promise<Array<boolean>> {
    return (await this.getMany(keys)).map((text) => text !== undefined)
  }

  async set(key: string, value: unknown, ttl?: number): Promise<boolean> {
    await this.setMany([{ key, value, ttl }])
    return true
  }

  /**
   * Sets several keys. Keyv 5 returns the result to its caller, although its types declare none.
   */
  async setMany<Result = Array<boolean>>(entries: ReadonlyArray<KeyvEntry>): Promise<Result> {
    const [keys, start] = [await this.#keys, this.#start()]
    await keys.set(entries.map(({ key, ttl, value }) => [start + key, textOf(value), lifeOf(ttl)]))
    return entries.map(() => true) as Result
  }

  async delete(key: string): Promise<boolean> {
    return (await (await this.#keys).delete(this.#keysOf([key])))[0]!
  }

  /** Returns whether any of the keys existed. Under Keyv 6, it returns that for each key. */
  async deleteMany<Result = boolean>(keys: ReadonlyArray<string>): Promise<Result> {
    const existed = await (await this.#keys).delete(this.#keysOf(keys), this.#isOfKeyv6)
    return (this.#isOfKeyv6 ? existed : existed.includes(true)) as Result
  }

  /** Deletes the keys of its namespace. */
  async clear(): Promise<void> {
    await (await this.#keys).clear(this.#start())
  }

  async *iterator<Value = string>(): AsyncGenerator<[string, Awaited<Value>], void> {
    yield* (await this.#keys).entries(this.#start()) as AsyncGenerator<[string, Awaited<Value>]>
  }

  /** Lets the process end when the client has no work left. The client stays open for others. */
  async disconnect(): Promise<void> {
    await this.#keys.then((keys) => keys.disconnect(), () => {})
  }

  readonly #report = (error: unknown): boolean => {
    try {
      return this.emit("error", error)
    } catch {
      // Without a listener, this emitter and Keyv 6 throw. The cache has logged a warning.
      return false
    }
  }

  /** The namespace has no colon of its own, so that none begins with another. */
  #start(): string {
    return `${this.#prefix}${encodeURIComponent(this.namespace ?? "")}:`
  }

  #keysOf(keys: ReadonlyArray<string>): Array<string> {
    const start = this.#start()
    return keys.map((key) => start + key)
  }
}
