/**
 * Decides when a page of the build counts (docs/adr/0047-next.md). Its file is always there, so it
 * must not come back when a newer page is evicted or cannot be stored.
 */
import type { Build } from "./Build.ts"
import type { Connection } from "./Connection.ts"
import type { Fields } from "./Entries.ts"
import type { GetContext, IncrementalHandler } from "./Internals.ts"
import { PATH_TAG } from "./Paths.ts"
import { wallMillis } from "./StartTimes.ts"
import type { Found, Seed } from "./Store.ts"

/** A page whose render has failed is tried again after this time, in the background. */
const RETRY_MILLIS = 60_000

const TELL_AGAIN_MILLIS = 1_000

const FAILED = "the page cannot be rendered again, so the version from `next build` is served. " +
  "If it is outdated, redeploy. Check for files or environment variables that existed only " +
  "during the build"

export interface Prerender extends Seed {
  /** The last of its tags, which no other page has. Rendering the page again invalidates it. */
  readonly ownTag: string
  readonly endsAtMillis: number
}

export const millisOf = (seconds: unknown): number =>
  typeof seconds === "number" ? 1_000 * seconds : Infinity

export const tagsOf = (page: Fields | null): Array<string> =>
  Reflect.get(Object(page?.["headers"]), "x-next-cache-tags")?.split(",") ?? []

export class Prerenders {
  readonly #build: Build
  readonly #connection: Connection
  /**
   * The next three collections hold the `ownTag` of pages, so none has more entries than the build
   * has pages.
   */
  readonly #replaced = new Set<string>()
  readonly #untold = new Set<string>()
  readonly #failedAtMillis = new Map<string, number>()
  #tellAgain: NodeJS.Timeout | undefined

  constructor(build: Build, connection: Connection) {
    this.#build = build
    this.#connection = connection
  }

  async find(
    disk: IncrementalHandler,
    key: string,
    context: GetContext
  ): Promise<Prerender | undefined> {
    const { beganMillis, name, routeOf } = this.#build
    const { cacheControl, isNotFound } = routeOf(key)
    const built = isNotFound && context.kind === "PAGES"
      ? { value: null }
      : await disk.get(key, context)
    if (built === null) return undefined
    const ownTag = `${PATH_TAG}${name}:${key}`
    const tags = [...tagsOf(built.value), ownTag]
    const endsAtMillis = beganMillis + millisOf(cacheControl?.expire)
    const isStatic = !cacheControl?.revalidate && tags.every((tag) => tag.startsWith(PATH_TAG))
    return {
      born: { epoch: undefined, time: beganMillis },
      tags,
      about: { lastModified: beganMillis, cacheControl },
      fields: built.value,
      staticIn: isStatic ? name : undefined,
      ownTag,
      endsAtMillis
    }
  }

  /** Whether it is left to the marks. */
  mayCount({ endsAtMillis, ownTag }: Prerender): boolean {
    return wallMillis() < endsAtMillis && !this.#replaced.has(ownTag)
  }

  /** A newer page was rendered. Other instances learn of that by `tell`. */
  replace(page: Prerender): Promise<void> {
    if (this.mayCount(page)) this.#untold.add(page.ownTag)
    this.#replaced.add(page.ownTag)
    return this.tell()
  }

  /** Does not use `invalidate`, whose failure deletes shards, and so ends static pages. */
  async tell(): Promise<void> {
    if (this.#untold.size === 0) return
    const tags = [...this.#untold]
    this.#untold.clear()
    if (await this.#connection.store?.tags.mark(tags).catch(() => false)) return
    for (const tag of tags) this.#untold.add(tag)
    clearTimeout(this.#tellAgain)
    this.#tellAgain = setTimeout(() => void this.tell(), TELL_AGAIN_MILLIS).unref()
  }

  rendered({ ownTag }: Prerender): void {
    this.#failedAtMillis.delete(ownTag)
  }

  failed(page: Prerender, name: string): void {
    if (this.#failedAtMillis.has(page.ownTag) || !this.#maySpare(page)) return
    this.#failedAtMillis.set(page.ownTag, wallMillis())
    this.#connection.report("NotRefreshed", name, new Error(FAILED))
  }

  /** The page, if the marks do not vouch for it, but a render would fail. */
  spare(page: Prerender): Found | undefined {
    const failedAtMillis = this.#failedAtMillis.get(page.ownTag)
    if (failedAtMillis === undefined || !this.#maySpare(page)) return undefined
    const isStale = wallMillis() >= failedAtMillis + RETRY_MILLIS
    if (isStale) this.#failedAtMillis.set(page.ownTag, wallMillis())
    return { entry: page, isStale }
  }

  #maySpare({ ownTag, staticIn, tags }: Prerender): boolean {
    return !!staticIn && !this.#replaced.has(ownTag) && !this.#connection.invalidated.hasAny(tags)
  }
}
