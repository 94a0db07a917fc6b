/** The option `cacheHandler` of Next.js: pages, `fetch`, `unstable_cache` and images. */
import type { Ticket } from "../../api/ManualCache.ts"
import * as Builds from "./Build.ts"
import type { Connection } from "./Connection.ts"
import type { Fields } from "./Entries.ts"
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
} from "./Internals.ts"
import type { Prerender } from "./Prerenders.ts"
import { millisOf, Prerenders, tagsOf } from "./Prerenders.ts"
import { afterData, afterPage, onResponse } from "./Responses.ts"
import { wallMillis } from "./StartTimes.ts"
import type { Found, Store, Wanted } from "./Store.ts"

/** Pages differ between builds. Data and images do not. */
const SHARED: Readonly<Record<string, string>> = { FETCH: "data", IMAGE: "image" }

/** The time of a page that Next.js must render now, although it knows that the page exists. */
const EXPIRED = -1

/** Stands for "not found" in such a page, which is never served. A render also sets `null`. */
const NO_PAGE: Fields = {}

const [NOT_FOUND, FAILED] = [404, 500]

/** Any junk address makes a page that is not found, so it is kept for no longer. */
export const NOT_FOUND_MILLIS = 60_000

/** Next.js asks itself with this header for `res.revalidate`. */
const ON_DEMAND = "x-prerender-revalidate"

export const graceOf = (durations: Durations): number =>
  durations === undefined ? 0 : Math.max(0, Math.ceil(1_000 * (durations.expire ?? Infinity)))

const statusOf = (page: Fields | null): number => page ? Number(page["status"] ?? 200) : NOT_FOUND

/**
 * The interface has no word for "stale". Whoever is to replace the value gets a time that says so,
 * and all others get one that does not. For a page, that is every caller: Next.js renders it once
 * in each instance, and never for a prefetch.
 */
const cachedOf = ({ entry, isStale, ticket }: Found, context: GetContext): Cached => {
  const cached = { ...entry!.about, value: entry!.fields } as Cached
  if (!isStale || context.kind === "IMAGE") return cached
  const isData = context.kind === "FETCH"
  const own = isData
    ? context.revalidate || cached.value?.["revalidate"]
    : cached.cacheControl?.revalidate
  const revalidate = typeof own === "number" && own > 0 ? own : 1
  return {
    ...cached,
    lastModified: wallMillis() - (isData && ticket === undefined ? 0 : 1_000 * revalidate + 1),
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

/** The last lookup of a page. `built` is that of the build, unless a stored one was found. */
interface Visit {
  readonly found: Found
  readonly built: Prerender | undefined
  isRendered: boolean
}

const NO_NEXT = "the package next cannot be loaded from raftcache/next. Install both side by side"

/** What the handlers of an instance share. */
interface Dependencies {
  readonly connection: Connection
  readonly internals: Internals
  readonly build: Builds.Build
  readonly prerenders: Prerenders
}

const depsOf = (
  connection: Connection,
  internals: Internals,
  serverDistDir: string
): Dependencies => {
  const build = Builds.read(serverDistDir)
  connection.keep(build.name)
  return { connection, internals, build, prerenders: new Prerenders(build, connection) }
}

/** Without `internals`, in a program that only invalidates, it cannot be constructed. */
export const classOf = (
  connection: Connection,
  internals: Internals | undefined,
  serverDistDir?: string
): IncrementalClass => {
  // Whether this is a first deployment shows at the start, which may be long before a request.
  let deps = internals && serverDistDir ? depsOf(connection, internals, serverDistDir) : undefined
  return class extends Incremental {
    constructor(context: HandlerContext) {
      if (internals === undefined) throw new Error(NO_NEXT)
      super(deps ??= depsOf(connection, internals, context.serverDistDir!), context)
    }
  }
}

/** Next.js makes one for each request, so a `set` belongs to the `get` of the same object. */
class Incremental implements IncrementalHandler {
  readonly #deps: Dependencies
  readonly #disk: IncrementalHandler
  readonly #headers: object | undefined
  readonly #asked = new Map<string, Asked>()
  readonly #visits = new Map<string, Visit>()
  /** Nothing that the request computes has begun before this. Its first lookup moves it. */
  #beganMillis: number
  #hasLooked = false

  constructor(deps: Dependencies, context: HandlerContext) {
    this.#deps = deps
    this.#disk = new deps.internals.FileSystemCache({ ...context, flushToDisk: false })
    this.#headers = context._requestHeaders
    this.#beganMillis = deps.connection.store?.startTimes.now() ?? 0
  }

  async get(key: string, context: GetContext): Promise<Cached | null> {
    const { build, connection, internals } = this.#deps
    const { kind, softTags = [], tags = [] } = context
    const store = await connection.storeSoon()
    if (!(kind in SHARED)) return await this.#getPage(store, key, context)
    const needsFresh = kind === "FETCH" && internals.isCaching()
    const found = store && await this.#lookUp(store, kind, key, {
      tags: [...tags, ...softTags],
      needsFresh,
      // With older data, a page would go back behind that of the build.
      sinceMillis: needsFresh ? Math.min(build.beganMillis, performance.timeOrigin) : 0,
      claims: kind === "IMAGE" ? "Never" : "Always"
    })
    return found?.entry === undefined ? null : cachedOf(found, context)
  }

  async set(key: string, value: Fields | null, context: SetContext): Promise<void> {
    const kind = String(value?.["kind"])
    const name = this.#nameOf(kind, key)
    const visit = this.#visits.get(name)
    if (visit !== undefined && !await this.#accept(visit, value)) return
    const { store } = this.#deps.connection
    if (store === undefined) return
    const asked = this.#asked.get(name)
    const ticket = asked?.ticket
    if (asked !== undefined) asked.ticket = undefined
    const { cacheControl, fetchCache } = context
    const life: Partial<CacheControl> = fetchCache ? value! : cacheControl ?? {}
    const longestMillis = statusOf(value) === NOT_FOUND ? NOT_FOUND_MILLIS : Infinity
    const nowMillis = store.startTimes.now()
    await store.save(name, {
      // One handler serves all images, and no tag invalidates them.
      beganMillis: kind === "IMAGE" ? nowMillis : asked?.atMillis ?? this.#beganMillis,
      tags: fetchCache ? context.tags ?? [] : tagsOf(value),
      about: { lastModified: nowMillis, cacheControl },
      fields: value,
      freshMillis: Math.min(millisOf(life.revalidate), longestMillis),
      usableMillis: Math.min(millisOf(life.expire), longestMillis),
      // Of the renders in the background, the first counts: a later one may have begun earlier.
      replaces: this.#isOnDemand() ? undefined : visit?.found.entry && visit.found.revision
    }, ticket)
  }

  revalidateTag(tags: string | ReadonlyArray<string>, durations?: Durations): Promise<void> {
    return this.#deps.connection.invalidate([tags].flat(), graceOf(durations))
  }

  resetRequestCache(): void {}

  #nameOf(kind: string, key: string): string {
    return `${SHARED[kind] ?? `page:${this.#deps.build.name}`}:${key}`
  }

  #isOnDemand(): boolean {
    return ON_DEMAND in Object(this.#headers)
  }

  async #getPage(
    store: Store | undefined,
    key: string,
    context: GetContext
  ): Promise<Cached | null> {
    const { build, connection, prerenders } = this.#deps
    const [name, peeks] = [this.#nameOf(context.kind, key), isPeek(context, this.#headers)]
    let read: Promise<Prerender | undefined> | undefined
    const find = () => read ??= prerenders.find(this.#disk, key, context)
    const spare = () => find().then((page) => page && prerenders.spare(page))
    const found = await (store === undefined ? spare() : this.#lookUp(store, context.kind, key, {
      seed: () => find().then((page) => page && prerenders.mayCount(page) ? page : undefined),
      spare,
      marked: (tag, atMillis) => atMillis > build.beganMillis && connection.invalidated.add(tag),
      claims: peeks ? "Never" : "IfGone"
    })) ?? {}
    const built = await (this.#isOnDemand() ? find() : read)
    const visit = { found, built, isRendered: false }
    this.#visits.set(name, visit)
    if (found.entry !== undefined) return cachedOf(found, context)
    if (built === undefined || peeks) return null
    onResponse(this.#headers, (status) => {
      if (status >= FAILED && !visit.isRendered) prerenders.failed(built, name)
    })
    // Without a page, the Pages Router would take the build's word that it is "not found".
    if (context.kind !== "PAGES") return null
    return { value: built.fields ?? NO_PAGE, lastModified: EXPIRED }
  }

  /** Returns whether the value is to be stored. It then replaces the page of the build. */
  async #accept(visit: Visit, value: Fields | null): Promise<boolean> {
    const [{ built, found }, { prerenders }] = [visit, this.#deps]
    if (built === undefined) return true
    // After a render has failed, Next.js sets what it was given.
    const isRetained = value === (built.fields ?? NO_PAGE)
    if (isRetained || (built.staticIn !== undefined && statusOf(value) >= FAILED)) return false
    visit.isRendered = true
    prerenders.rendered(built)
    if (found.revision === undefined && !this.#isOnDemand()) {
      // Rendered in an outage. A static page may differ only because it lacks the build's files.
      if (built.staticIn !== undefined) return false
      void prerenders.replace(built)
    } else if (found.entry === built || this.#isOnDemand()) await prerenders.replace(built)
    return true
  }

  /** A request that asks again must not wait for its own ticket: its work may have failed. */
  async #lookUp(store: Store, kind: string, key: string, wanted: Wanted): Promise<Found> {
    const name = this.#nameOf(kind, key)
    const hasTicket = this.#asked.get(name)?.ticket !== undefined
    const found = await store.lookUp(name, hasTicket ? { ...wanted, claims: "Never" } : wanted)
    const atMillis = store.startTimes.now()
    if (!this.#hasLooked && !(kind in SHARED)) this.#beganMillis = atMillis
    this.#hasLooked = true
    const { entry, revision, ticket } = found
    if (revision !== undefined) void this.#deps.prerenders.tell()
    if (kind === "IMAGE" || (entry !== undefined && ticket === undefined)) return found
    const asked = this.#asked.getOrInsert(name, { atMillis, ticket: undefined })
    if (ticket === undefined) return found
    asked.ticket = ticket
    // A stale value is replaced after the response, and so is the stale data of a stale page.
    if (found.isStale === true) return found
    if (kind === "FETCH") afterData(this.#deps.internals, ticket.release)
    else afterPage(this.#headers, ticket.release)
    return found
  }
}
