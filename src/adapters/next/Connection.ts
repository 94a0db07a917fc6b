/**
 * The store of a process. An instance of Next.js serves requests before its cache is open. Any
 * other process is connected only while it invalidates, so that a script ends by itself.
 */
import { setTimeout as sleep } from "node:timers/promises"
import { TAG_PREFIX } from "../../api/Shelf.js"
import type { Mishap, Options } from "../../api/Shelf.js"
import type { OpenCache } from "../../promise/PromiseCache.js"
import { isInvalid } from "../Failures.js"
import { partsOf } from "../ManyKeys.js"
import { cacheOf } from "../Opening.js"
import type { Given } from "../Opening.js"
import { Paths } from "./Paths.js"
import { Store } from "./Store.js"
import { keysOf } from "./Tags.js"

/** For how long after the start lookups wait for the cache, and each invalidation does. */
const LOOKUP_MILLIS = 1_000
const INVALIDATION_MILLIS = 5_000

/** When a process that only invalidates closes its client, and repeats what has failed. */
const IDLE_MILLIS = 250
const RETRY_MILLIS = 3_000

/** So many keys wait for a connection, and beyond that only the shards, which are few. */
export const UNSENT_KEYS = 10_000

const NOT_OPEN = "the cache is not open yet. The invalidation will be sent when it is"

const OVERFLOW = "too many tags wait for a connection. Their pages will be invalidated, but not " +
  "their values of cached. Clear those when the cluster is back"

type State =
  | { readonly _tag: "Closed" | "Opening" }
  | { readonly _tag: "Open"; readonly cache: OpenCache; readonly store: Store }
  | { readonly _tag: "Failed"; readonly error: unknown }

export class Connection {
  readonly invalidated = new Paths()
  readonly #open: () => Given
  readonly #options: Options
  #state: State = { _tag: "Closed" }
  /** The first lookups wait until the cache is open, and then for the cluster's first answer. */
  #started: Promise<void> | undefined
  #reached: Promise<void> | undefined
  /** Are called when the state is `Opening` no longer. */
  readonly #waiting = new Set<() => void>()
  /** The keys of the invalidations that have failed, unless the cache repeats them itself. */
  readonly #unsent = new Set<string>()
  readonly #warned = new Set<string>()
  /** The name of the build, until the store has it. */
  #build: string | undefined
  #staysOpen = false
  #mayClose: Promise<boolean> | undefined
  #uses = 0
  #idle: NodeJS.Timeout | undefined
  #isRetryDue = false

  constructor(open: () => Given, options: Options) {
    this.#open = open
    this.#options = options
    this.#connect()
  }

  /** Undefined until the cache is open. */
  get store(): Store | undefined {
    return this.#state._tag === "Open" ? this.#state.store : undefined
  }

  /** From now on, the cache stays open. An instance that starts names its build. */
  keep(build = this.#build): void {
    this.#staysOpen = true
    this.#build = build
    this.#connect()
    if (this.store === undefined) return
    // A first deployment would undo these invalidations.
    if (this.#unsent.size > 0) this.store.shelf.repeat(this.#takeUnsent())
    else if (build !== undefined) {
      const late = sleep(LOOKUP_MILLIS, undefined, { ref: false })
      this.#reached = Promise.race([this.store.tags.start(build), late])
    }
    this.#build = undefined
  }

  async storeSoon(): Promise<Store | undefined> {
    this.keep()
    if (this.store === undefined) await this.#started
    await this.#reached
    return this.store
  }

  invalidate(tags: ReadonlyArray<string>, graceMillis: number): Promise<void> {
    for (const tag of tags) this.invalidated.add(tag)
    return this.#use(
      ({ store }) => store.tags.invalidate(tags, graceMillis),
      () => this.#repeat(keysOf(this.#options.prefix, tags))
    )
  }

  /** Like that of the shelf, also without one. */
  report(mishap: Mishap, key: string, error: Error): void {
    if (this.store !== undefined) return this.store.shelf.report(mishap, key, error)
    const { onError = () => Promise.reject(error) } = this.#options
    Promise.resolve().then(() => onError(error, { key })).catch(() => this.#warn(mishap, error))
  }

  #warn(kind: string, { message }: { readonly message: string }): void {
    if (!this.#warned.has(kind)) console.error(`raftcache: ${message}`)
    this.#warned.add(kind)
  }

  #connect(): void {
    if (this.#state._tag !== "Closed") return
    void cacheOf(this.#open()).then((cache) => {
      this.#state = { _tag: "Open", cache, store: new Store(cache, this.#options, this.#repeat) }
      if (this.#staysOpen) this.keep()
    }).catch((error: unknown) => {
      this.#state = { _tag: "Failed", error }
      const message = `Next.js runs without a cache, because that could not be opened: ${error}. ` +
        "With connect, pass wait: false"
      this.#warn("Failed", { message })
    }).finally(() => {
      for (const goOn of this.#waiting) goOn()
      this.#closeSoon()
    })
    this.#state = { _tag: "Opening" }
    this.#started = this.#wait(LOOKUP_MILLIS)
  }

  #wait(millis: number): Promise<void> {
    return new Promise((resolve) => {
      const goOn = (): void => {
        clearTimeout(timer)
        this.#waiting.delete(goOn)
        resolve()
      }
      const timer = setTimeout(goOn, millis)
      this.#waiting.add(goOn)
    })
  }

  async #use(
    work: (open: State & { _tag: "Open" }) => Promise<void>,
    notOpen?: () => void
  ): Promise<void> {
    this.#uses++
    try {
      this.#connect()
      if (this.#state._tag === "Opening") await this.#wait(INVALIDATION_MILLIS)
      if (this.#state._tag === "Open") return await work(this.#state)
      notOpen?.()
      throw this.#state._tag === "Failed" ? this.#state.error : new Error(NOT_OPEN)
    } finally {
      this.#uses--
      this.#closeSoon()
    }
  }

  readonly #repeat = (keys: ReadonlyArray<string>): void => {
    if (this.#staysOpen && this.store !== undefined) return this.store.shelf.repeat(keys)
    let lost: string | undefined
    for (const key of keys) {
      if (this.#unsent.size < UNSENT_KEYS || !key.startsWith(TAG_PREFIX)) this.#unsent.add(key)
      else if (!this.#unsent.has(key)) lost ??= key
    }
    if (lost !== undefined) this.report("NotInvalidated", lost, new Error(OVERFLOW))
    if (this.#staysOpen || this.#isRetryDue) return
    this.#isRetryDue = true
    setTimeout(this.#sendAgain, RETRY_MILLIS).unref()
  }

  readonly #sendAgain = (): void => {
    const keys = this.#takeUnsent()
    this.#isRetryDue = false
    this.#use(async ({ cache }) => {
      for (const part of partsOf(keys, ({ length }) => length)) await cache.deleteMany(part)
    }).catch((error: Error) =>
      isInvalid(error) ? this.report("NotInvalidated", keys[0]!, error) : this.#repeat(keys)
    )
  }

  #takeUnsent(): Array<string> {
    const keys = [...this.#unsent]
    this.#unsent.clear()
    return keys
  }

  #closeSoon(): void {
    clearTimeout(this.#idle)
    if (!this.#staysOpen) this.#idle = setTimeout(() => void this.#close(), IDLE_MILLIS).unref()
  }

  async #close(): Promise<void> {
    const state = this.#state
    if (this.#staysOpen || state._tag === "Opening") return
    if (state._tag === "Open" && !await (this.#mayClose ??= this.#isOwn(state))) this.keep()
    if (this.#staysOpen || this.#uses > 0 || this.#state !== state) return
    this.#state = { _tag: "Closed" }
    if (state._tag === "Open") await state.cache.close()
  }

  /** A node must go on. So must a client that the application shares: it returns that each time. */
  async #isOwn({ cache, store }: State & { _tag: "Open" }): Promise<boolean> {
    if (!store.shelf.isClient) return false
    const next = await Promise.resolve().then(this.#open).catch(() => undefined)
    if (next?.close === cache.close) return false
    await next?.close()
    return true
  }
}
