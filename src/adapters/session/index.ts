/**
 * `raftcache/session`: a store for express-session and @fastify/session (docs/frameworks.md). A
 * session that was loaded is saved by its changes, and only while it exists.
 */
import { EventEmitter } from "node:events"
import type { OpenCache } from "../../promise/PromiseCache.js"
import { entriesOf, partsOf } from "../ManyKeys.js"
import { cacheOf, checkOptions } from "../Opening.js"
import type { Given } from "../Opening.js"
import { cookieOf, merge } from "./Changes.js"
import type { Fields } from "./Changes.js"

export interface SessionStoreOptions {
  /** The beginning of all its keys. Default `sess:`, as in connect-redis. */
  readonly prefix?: string | undefined
  /** The lifetime of a session whose cookie has none, in milliseconds. Default one day. */
  readonly ttl?: number | undefined
}

/** Without one, a method returns a promise of the result. */
export type Callback<A = void> = (error: Error | null, result?: A) => void

const DAY_MILLIS = 24 * 60 * 60 * 1_000

/** A logout must count at once, also with a near cache. */
const CURRENT = { reads: "linearizable" } as const

/** A session as a request has loaded it, or last saved it. JSON leaves it out. */
class Baseline {
  readonly id: string
  readonly #text: string

  constructor(id: string, text: string) {
    this.id = id
    this.#text = text
  }

  fields(): Fields {
    return JSON.parse(this.#text)
  }

  toJSON(): undefined {}
}

/** Fastify copies the fields of what was loaded into an object of its own, and so this one, too. */
const BASELINE = "__raftcacheBaseline"

/** @fastify/session 11.2 keeps the key of a session that is regenerated, and changes this. */
const generationOf = (id: string, fields: Fields): unknown =>
  Reflect.get(Object(fields["__fastifySessionMetadata"]), "generation") ?? id

const ended = (): Error =>
  Object.assign(new Error("the session has ended, or was regenerated"), { code: "ENOENT" })

interface ExpressStore {
  readonly createSession: (request: object, data: object) => object
  readonly load: (id: string, callback: Callback<never>) => void
  readonly regenerate: (request: object, callback: Callback) => void
}

/** Only Express calls what needs this. A bundler tolerates a missing package within `try`. */
const express = (): ExpressStore => {
  try {
    return require("express-session").Store.prototype
  } catch (cause) {
    throw new Error("express-session cannot be loaded. Run: npm install express-session", { cause })
  }
}

const answer = <A>(result: Promise<A>, callback: Callback<A> | undefined): Promise<A> => {
  if (callback !== undefined) result.then((value) => callback(null, value), callback)
  return result
}

/**
 * A request that ends after a logout does not bring the session back, and concurrent requests that
 * change different fields keep both changes.
 *
 * ```ts
 * const store = new SessionStore(connect({ at: "127.0.0.1:6379", wait: false }))
 * ```
 */
export class SessionStore extends EventEmitter {
  readonly #cache: Promise<OpenCache>
  readonly #prefix: string
  readonly #ttlMillis: number
  readonly #baselines = new WeakMap<object, Baseline>()

  constructor(cache: Given, options: SessionStoreOptions = {}) {
    super()
    checkOptions(options, { prefix: "string", ttl: "number" })
    this.#cache = cacheOf(cache)
    this.#prefix = options.prefix ?? "sess:"
    this.#ttlMillis = options.ttl ?? DAY_MILLIS
  }

  get<S = Fields>(id: string, callback?: Callback<S | null>): Promise<S | null> {
    const loaded = this.#cache.then(async (cache) => {
      const text = await cache.get(this.#prefix + id, CURRENT)
      if (!text) return null
      const data = JSON.parse(text)
      this.#baselines.set(data, new Baseline(id, text))
      return data as S
    })
    // Express has given the store this function, and tells of its own object by `createSession`.
    if (callback === undefined || "generate" in this) return answer(loaded, callback)
    return answer(loaded, (error, data) => {
      if (data) Reflect.set(data, BASELINE, this.#baselines.get(data))
      callback(error, data)
      if (data) Reflect.deleteProperty(data, BASELINE)
    })
  }

  /** Does nothing if the session was loaded, and has ended since. */
  set(id: string, session: object, callback?: Callback): Promise<void> {
    return answer(this.#save(id, session).then(() => {}), callback)
  }

  /** For Fastify. Fails with the code `ENOENT` if the session has ended or was regenerated. */
  compareAndSet(
    id: string,
    generation: string,
    session: object,
    callback?: Callback
  ): Promise<void> {
    const saved = this.#save(id, session, generation).then((isSaved) => {
      if (!isSaved) throw ended()
    })
    return answer(saved, callback)
  }

  touch(id: string, session: object, callback?: Callback): Promise<void> {
    return this.#run(
      callback,
      async (cache) => void await cache.expire(this.#prefix + id, this.#ttlOf(session as Fields))
    )
  }

  destroy(id: string, callback?: Callback): Promise<void> {
    return this.#run(callback, async (cache) => void await cache.delete(this.#prefix + id))
  }

  /** This and the next three look at every key of the cluster. Each session also has its `id`. */
  all<S = Array<Fields>>(callback?: Callback<S>): Promise<S> {
    return this.#run(callback, async (cache) => {
      const sessions: Array<Fields> = []
      for await (const [id, text] of entriesOf(cache, this.#prefix)) {
        sessions.push({ ...JSON.parse(text), id })
      }
      return sessions as S
    })
  }

  ids(callback?: Callback<Array<string>>): Promise<Array<string>> {
    return this.#run(callback, async ({ keys }) => {
      const ids: Array<string> = []
      for await (const key of keys.withPrefix(this.#prefix)) {
        ids.push(key.slice(this.#prefix.length))
      }
      return ids
    })
  }

  length(callback?: Callback<number>): Promise<number> {
    return this.#run(callback, ({ keys }) => keys.size(this.#prefix))
  }

  /**
   * `deletePrefix` leaves the keys that are written meanwhile, and a request under way may write
   * its session.
   */
  clear(callback?: Callback): Promise<void> {
    return this.#run(callback, async (cache) => {
      const keys = (await this.ids()).map((id) => this.#prefix + id)
      for (const part of partsOf(keys, ({ length }) => length)) await cache.deleteMany(part)
    })
  }

  /** This and the next two are those of Express's own `Store`. */
  createSession<S>(request: object, data: object): S {
    const session = express().createSession.call(this, request, data)
    const baseline = this.#baselines.get(data)
    if (baseline !== undefined) this.#baselines.set(session, baseline)
    return session as S
  }

  load<S = Fields>(id: string, callback: Callback<S>): void {
    express().load.call(this, id, callback)
  }

  regenerate(request: object, callback: Callback): void {
    express().regenerate.call(this, request, callback)
  }

  #run<A>(callback: Callback<A> | undefined, work: (cache: OpenCache) => Promise<A>): Promise<A> {
    return answer(this.#cache.then(work), callback)
  }

  #ttlOf(fields: Fields): number {
    const { expires } = cookieOf(fields)
    const leftMillis = expires ? new Date(expires).getTime() - Date.now() : NaN
    return Number.isNaN(leftMillis) ? this.#ttlMillis : Math.max(0, leftMillis)
  }

  /** Returns false if the session has ended. `generation` is the one that must be stored. */
  async #save(id: string, session: object, generation?: string): Promise<boolean> {
    const text = JSON.stringify(session)
    const saved: Fields = JSON.parse(text)
    const known = this.#baselines.get(session) ?? Reflect.get(session, BASELINE)
    const loaded = known instanceof Baseline && known.id === id ? known.fields() : undefined
    const [cache, key] = [await this.#cache, this.#prefix + id]
    if (loaded === undefined && generation === undefined) {
      await cache.set(key, text, { ttl: this.#ttlOf(saved) })
    } else {
      const isSaved = await cache.transaction((tx) => {
        const stored: Fields | null = JSON.parse(tx.get(key) || "null")
        if (stored === null) return false
        const current = generationOf(id, stored)
        if (generation !== undefined && current !== generation) return false
        const isNew = loaded === undefined || generationOf(id, saved) !== current
        const merged = isNew ? saved : merge(stored, loaded, saved)
        tx.set(key, JSON.stringify(merged), { ttl: this.#ttlOf(merged) })
        return true
      })
      if (!isSaved) return false
    }
    this.#baselines.set(session, new Baseline(id, text))
    return true
  }
}
