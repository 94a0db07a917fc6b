/**
 * Records when `next build` began. A prerendered page counts from then, and not from the time of
 * its file, which a copy can raise.
 */
import { linkSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import type { IncrementalClass } from "./Internals.js"

export interface Build {
  /** Differs between builds, also if `generateBuildId` does not. */
  readonly name: string
  /** 0 if the build has run without this adapter. */
  readonly beganMillis: number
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

export const read = (serverDistDir: string): Build => {
  const beganMillis = Number(textIn(join(folderOf(serverDistDir), FILE)))
  return {
    name: `${textIn(join(serverDistDir, "../BUILD_ID")).trim()}:${beganMillis}`,
    beganMillis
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
  return read(serverDistDir).beganMillis
}

/**
 * Next.js's own cache, but without what earlier builds have fetched. No invalidation has reached
 * that, so a page would be older than it says.
 */
export const handlerOf = (FileSystemCache: IncrementalClass): IncrementalClass => {
  const loadedMillis = Math.floor(performance.timeOrigin + performance.now())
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
