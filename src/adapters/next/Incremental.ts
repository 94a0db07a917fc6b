/** The option `cacheHandler` of Next.js: pages, `fetch`, `unstable_cache` and images. */
import type { Ticket } from "../../api/Shelf.js"
import * as Builds from "./Build.js"
import type { Connection } from "./Connection.js"
import type { Entry, Fields } from "./Entries.js"
import type {
  CacheControl,
  Cached,
  Durations,
  GetContext,
  HandlerContext,
  IncrementalClass,
  IncrementalHandler,
  Internals,
  SetContext
} from "./Internals.js"
import { afterData, afterPage } from "./Responses.js"
import type { Found, Store } from "./Store.js"

/** Pages differ between builds. Data and images do not. */
const SHARED: Readonly<Record<string, string>> = { FETCH: "data", IMAGE: "image" }

/** The time of a page that Next.js must render now, although it knows that the page exists. */
const EXPIRED = -1

export const graceOf = (durations: Durations): number =>
  durations === undefined ? 0 : Math.max(0, Math.ceil(1_000 * (durations.expire ?? Infinity)))

const millisOf = (seconds: unknown): number =>
  typeof seconds === "number" ? 1_000 * seconds : Infinity

const tagsOf = (page: Fields | null): Array<string> =>
  Reflect.get(Object(page?.["headers"]), "x-next-cache-tags")?.split(",") ?? []

/**
 * The interface has no word for "stale". The holder of the ticket gets a time that says so, and all
 * others get one that does not.
 */
const cachedOf = (
  { entry, isStale, ticket }: Found,
  context: GetContext,
  nowMillis: number
): Cached => {
  const cached = { ...entry!.about, value: entry!.fields } as Cached
  if (!isStale || context.kind === "IMAGE") return cached
  const own = context.kind === "FETCH"
    ? context.revalidate || cached.value?.["revalidate"]
    : cached.cacheControl?.revalidate
  const revalidate = typeof own === "number" && own > 0 ? own : 1
  return {
    ...cached,
    lastModified: ticket === undefined ? nowMillis : nowMillis - 1_000 * revalidate - 1,
    cacheControl: { revalidate, expire: cached.cacheControl?.expire }
  }
}

/** A server action or a navigation looks at a partial prerender, but never makes one. */
const isPeek = ({ isRoutePPREnabled }: GetContext, headers: object = {}): boolean =>
  isRoutePPREnabled === true &&
  ["rsc", "next-action", "content-type"].some((name) => name in headers)

/** A lookup after which Next.js computes the value. */
interface Asked {
  readonly atMillis: number
  ticket: Ticket | undefined
}

const NO_NEXT = "the package next cannot be loaded from raftcache/next. Install both side by side"

/** What the handlers of an instance share. */
interface Parts {
  readonly connection: Connection
  readonly internals: Internals
  readonly build: Builds.Build
}

/** Without `internals`, in a program that only invalidates, it cannot be constructed. */
export const classOf = (
  connection: Connection,
  internals: Internals | undefined
): IncrementalClass => {
  let parts: Parts | undefined
  return class extends Incremental {
    constructor(context: HandlerContext) {
      if (internals === undefined) throw new Error(NO_NEXT)
      super(
        parts ??= { connection, internals, build: Builds.read(context.serverDistDir!) },
        context
      )
    }
  }
}

/** Next.js makes one for each request, so a `set` belongs to the `get` of the same object. */
class Incremental implements IncrementalHandler {
  readonly #parts: Parts
  readonly #disk: IncrementalHandler
  readonly #headers: object | undefined
  readonly #asked = new Map<string, Asked>()
  /** Nothing that the request computes has begun before this. Its first lookup moves it. */
  #beganMillis: number
  #hasLooked = false

  constructor(parts: Parts, context: HandlerContext) {
    this.#parts = parts
    this.#disk = new parts.internals.FileSystemCache({ ...context, flushToDisk: false })
    this.#headers = context._requestHeaders
    this.#beganMillis = parts.connection.store?.births.now() ?? 0
  }

  async get(key: string, context: GetContext): Promise<Cached | null> {
    const store = await this.#parts.connection.storeSoon()
    const found = store === undefined ? {} : await this.#lookUp(store, key, context)
    if (found.entry !== undefined) return cachedOf(found, context, store!.births.now())
    // Without its prerendered page, a route with `fallback: false` would be "not found".
    const built = context.kind === "PAGES" ? await this.#disk.get(key, context) : null
    return built && { ...built, lastModified: EXPIRED }
  }

  async set(key: string, value: Fields | null, context: SetContext): Promise<void> {
    const { store } = this.#parts.connection
    if (store === undefined) return
    const kind = String(value?.["kind"])
    const name = this.#nameOf(kind, key)
    const asked = this.#asked.get(name)
    const ticket = asked?.ticket
    if (asked !== undefined) asked.ticket = undefined
    const { cacheControl, fetchCache } = context
    const life: Partial<CacheControl> = fetchCache ? value! : cacheControl ?? {}
    const nowMillis = store.births.now()
    await store.save(name, {
      // One handler serves all images, and no tag invalidates them.
      beganMillis: kind === "IMAGE" ? nowMillis : asked?.atMillis ?? this.#beganMillis,
      tags: fetchCache ? context.tags ?? [] : tagsOf(value),
      about: { lastModified: nowMillis, cacheControl },
      fields: value,
      freshMillis: millisOf(life.revalidate),
      usableMillis: millisOf(life.expire)
    }, ticket)
  }

  revalidateTag(tags: string | ReadonlyArray<string>, durations?: Durations): Promise<void> {
    return this.#parts.connection.invalidate([tags].flat(), graceOf(durations))
  }

  resetRequestCache(): void {}

  #nameOf(kind: string, key: string): string {
    return `${SHARED[kind] ?? `page:${this.#parts.build.name}`}:${key}`
  }

  /** A request that asks again must not wait for its own ticket: its work may have failed. */
  async #lookUp(store: Store, key: string, context: GetContext): Promise<Found> {
    const { kind, softTags = [], tags = [] } = context
    const name = this.#nameOf(kind, key)
    const seed = kind in SHARED ? undefined : () => this.#seed(key, context)
    const hasTicket = this.#asked.get(name)?.ticket !== undefined
    const claims = kind === "IMAGE" || hasTicket
      ? "Never"
      : isPeek(context, this.#headers)
      ? "IfStale"
      : "Always"
    const needsFresh = kind === "FETCH" && this.#parts.internals.isCaching()
    const found = await store.lookUp(name, {
      tags: [...tags, ...softTags],
      needsFresh,
      seed,
      claims
    })
    const atMillis = store.births.now()
    if (!this.#hasLooked && seed !== undefined) this.#beganMillis = atMillis
    this.#hasLooked = true
    const { entry, ticket } = found
    if (kind === "IMAGE" || (entry !== undefined && ticket === undefined)) return found
    if (!this.#asked.has(name)) this.#asked.set(name, { atMillis, ticket: undefined })
    if (ticket === undefined) return found
    this.#asked.get(name)!.ticket = ticket
    // A stale value is replaced after the response.
    if (entry !== undefined) return found
    if (kind === "FETCH") afterData(this.#parts.internals, ticket.release)
    else afterPage(this.#headers, ticket.release)
    return found
  }

  async #seed(key: string, context: GetContext): Promise<Entry | undefined> {
    const built = await this.#disk.get(key, context)
    if (built === null) return undefined
    const { value, ...about } = built
    const born = { epoch: undefined, time: this.#parts.build.beganMillis }
    return { born, tags: tagsOf(value), about, fields: value }
  }
}
