/**
 * `raftcache/keyv`: a store for Keyv 5 and 6, and so for NestJS, cache-manager, Apollo and got
 * (docs/frameworks.md).
 */
import { EventEmitter } from "node:events"
import type { OpenCache } from "../../promise/PromiseCache.js"
import { entriesOf, partsOf, textsOf } from "../ManyKeys.js"
import { cacheOf, checkOptions } from "../Opening.js"
import type { Given } from "../Opening.js"

export interface KeyvStoreOptions {
  /** The beginning of all its keys. Default `keyv:`. */
  readonly prefix?: string | undefined
}

export interface KeyvEntry {
  readonly key: string
  readonly value: unknown
  /** In milliseconds. Without it, or with 0, the key does not expire. */
  readonly ttl?: number | undefined
}

const NO_TEXT = "the value is not a string. Leave the serialization of Keyv switched on"

const textOf = (value: unknown): string => {
  if (typeof value !== "string") throw new TypeError(NO_TEXT)
  return value
}

const lifeOf = (ttl = 0) => ({ ttl: ttl > 0 ? ttl : Infinity })

/**
 * Keyv 6 leaves the namespace to a store only if it has all of these methods, and each is `async`.
 * It never closes its cache.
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
  readonly #cache: Promise<OpenCache>
  readonly #prefix: string

  constructor(cache: Given, options: KeyvStoreOptions = {}) {
    super()
    checkOptions(options, { prefix: "string" })
    this.#cache = cacheOf(cache)
    this.#prefix = options.prefix ?? "keyv:"
  }

  async get<Value = string>(key: string): Promise<Value | undefined> {
    return await (await this.#cache).get(this.#start() + key) as Value | undefined
  }

  async getMany<Value = string>(keys: ReadonlyArray<string>): Promise<Array<Value | undefined>> {
    return await textsOf(await this.#cache, this.#keysOf(keys)) as Array<Value | undefined>
  }

  async has(key: string): Promise<boolean> {
    return await this.get(key) !== undefined
  }

  async hasMany(keys: ReadonlyArray<string>): Promise<Array<boolean>> {
    return (await this.getMany(keys)).map((text) => text !== undefined)
  }

  async set(key: string, value: unknown, ttl?: number): Promise<boolean> {
    await (await this.#cache).set(this.#start() + key, textOf(value), lifeOf(ttl))
    return true
  }

  /** Keyv 5 declares no result, but passes this one on. */
  async setMany<Result = Array<boolean>>(entries: ReadonlyArray<KeyvEntry>): Promise<Result> {
    const cache = await this.#cache
    const all = entries.map(({ key, ttl, value }) =>
      [this.#start() + key, textOf(value), lifeOf(ttl)] as const
    )
    for (const part of partsOf(all, ([key, text]) => key.length + text.length)) {
      await cache.setMany(part)
    }
    return entries.map(() => true) as Result
  }

  async delete(key: string): Promise<boolean> {
    return await (await this.#cache).delete(this.#start() + key)
  }

  /** Returns whether any of the keys existed. */
  async deleteMany(keys: ReadonlyArray<string>): Promise<boolean> {
    const cache = await this.#cache
    let deleted = 0
    for (const part of partsOf(this.#keysOf(keys), ({ length }) => length)) {
      deleted += await cache.deleteMany(part)
    }
    return deleted > 0
  }

  /** Deletes the keys of its namespace. */
  async clear(): Promise<void> {
    await (await this.#cache).keys.deletePrefix(this.#start())
  }

  async *iterator<Value = string>(): AsyncGenerator<[string, Awaited<Value>], void> {
    yield* entriesOf(await this.#cache, this.#start()) as AsyncGenerator<[string, Awaited<Value>]>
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
