/**
 * Records when `next build` began. A prerendered page counts from then, and not from the time of
 * its file, which a copy can raise.
 */
import { linkSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import type { CacheControl, IncrementalClass } from "./Internals.ts"
import { wallMillis } from "./StartTimes.ts"

export interface Build {
  /** Differs between builds, also if `generateBuildId` does not. */
  readonly name: string
  /** 0 if the build has run without this adapter. */
  readonly beganMillis: number
  /** What the files of a page do not tell, by its key. */
  readonly routeOf: (key: string) => Route
}

interface Route {
  readonly cacheControl: CacheControl | undefined
  /** Such a page of the Pages Router has no file. */
  readonly isNotFound: boolean
}

/** A shell of a dynamic route has the last two. */
interface Listed {
  readonly initialRevalidateSeconds?: number | false
  readonly initialExpireSeconds?: number
  readonly fallbackRevalidate?: number | false
  readonly fallbackExpire?: number
}

interface Manifest {
  readonly routes?: Record<string, Listed>
  readonly dynamicRoutes?: Record<string, Listed>
  readonly notFoundRoutes?: ReadonlyArray<string>
}

/** Every deployment has this folder, also with `output: "standalone"`. */
const folderOf = (serverDistDir: string): string => join(serverDistDir, "pages")

const FILE = "raftcache-build.txt"

const textIn = (path: string): string => {
  try {
    return readFileSync(path, "utf8")
  } catch (error) {
    if (Reflect.get(Object(error), "code") === "ENOENT") return ""
    throw error
  }
}

/** A key has its route before `/$/`, and one more `/index` if its path is `/` or begins so. */
const pathOf = (key: string): string =>
  key.replace(/^.*?\/\$(?=\/)/, "").replace(/^\/index(?=\/index\b|$)/, "") || "/"

const routesIn = ({ dynamicRoutes, notFoundRoutes, routes }: Manifest): Build["routeOf"] => {
  const [lives, notFound] = [new Map<string, CacheControl>(), new Set(notFoundRoutes)]
  for (const [path, listed] of Object.entries({ ...dynamicRoutes, ...routes })) {
    const revalidate = listed.initialRevalidateSeconds ?? listed.fallbackRevalidate
    const expire = listed.initialExpireSeconds ?? listed.fallbackExpire
    if (revalidate !== undefined) lives.set(path, { revalidate, expire })
  }
  return (key) => ({ cacheControl: lives.get(pathOf(key)), isNotFound: notFound.has(pathOf(key)) })
}

export const read = (serverDistDir: string): Build => {
  const beganMillis = Number(textIn(join(folderOf(serverDistDir), FILE)))
  return {
    name: `${textIn(join(serverDistDir, "../BUILD_ID")).trim()}:${beganMillis}`,
    beganMillis,
    routeOf: routesIn(JSON.parse(textIn(join(serverDistDir, "../prerender-manifest.json")) || "{}"))
  }
}

/** The first worker of a build decides. A link appears whole, or fails if the file is there. */
const begin = (serverDistDir: string, nowMillis: number): number => {
  const file = join(folderOf(serverDistDir), FILE)
  const own = `${file}.${process.pid}`
  mkdirSync(folderOf(serverDistDir), { recursive: true })
  writeFileSync(own, String(nowMillis))
  try {
    linkSync(own, file)
  } catch (error) {
    if (Reflect.get(Object(error), "code") !== "EEXIST") throw error
  } finally {
    rmSync(own)
  }
  return Number(textIn(file))
}

/**
 * Next.js's own cache, but without what earlier builds have fetched. No invalidation has reached
 * that, so a page would be older than it says.
 */
export const handlerOf = (FileSystemCache: IncrementalClass): IncrementalClass => {
  const loadedMillis = Math.floor(wallMillis())
  let beganMillis: number | undefined
  return class extends FileSystemCache {
    constructor(context: ConstructorParameters<IncrementalClass>[0]) {
      super(context)
      if (context.serverDistDir) beganMillis ??= begin(context.serverDistDir, loadedMillis)
    }

    override async get(...given: Parameters<InstanceType<IncrementalClass>["get"]>) {
      const found = await super.get(...given)
      return found === null || found.lastModified < (beganMillis ?? loadedMillis) ? null : found
    }
  }
}
