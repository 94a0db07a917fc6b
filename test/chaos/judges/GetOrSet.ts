/**
 * A source changes, and then its key is invalidated. No `getOrSet` that begins after the
 * invalidation was acknowledged returns an older version of the source.
 */
import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { setTimeout } from "node:timers/promises"
import { Refusal } from "../../process/RespClient.ts"
import { oneOf } from "../Draw.ts"
import type { Judge } from "./Judge.ts"
import { now } from "./Judge.ts"

type Event =
  | { readonly _tag: "Got"; readonly key: string; readonly version: number; readonly since: number }
  | { readonly _tag: "Invalidated"; readonly key: string; readonly version: number }

/** Each process changes this many of the sources. */
const SOURCES_EACH = 2
const CALLERS = 5

const keyOf = (source: number): string => `source-${source}:`

export const getOrSet: Judge<Event> = {
  survivesFlush: true,
  progress: "Got",

  application(cache, { draw, folder, number, record, redis, repeat }) {
    const versionOf = (key: string): number =>
      existsSync(join(folder, key)) ? Number(readFileSync(join(folder, key), "utf8")) : 0
    const compute = async (key: string): Promise<string> => {
      const version = versionOf(key)
      await setTimeout(draw(draw(12) > 0 ? 60 : 700))
      if (draw(10) === 0) throw Object.assign(new Error("no database"), { code: "Failed" })
      return String(version)
    }
    const get = async () => {
      const [source, since] = [draw(3 * SOURCES_EACH), now()]
      const key = keyOf(source)
      const text = await cache.getOrSet(key, () => compute(key), {
        ...source % 2 === 0 ? { ttl: 60_000 } : { ttl: 60, staleFor: 60_000 },
        maxWait: draw(3) > 0 ? 5_000 : 30,
        signal: draw(10) > 0 ? undefined : AbortSignal.timeout(draw(40))
      })
      record({ _tag: "Got", key, version: Number(text), since })
      await setTimeout(8)
    }
    for (let caller = 0; caller < CALLERS; caller++) repeat(get, "Failed", "TimeoutError")
    const invalidations: ReadonlyArray<(key: string) => Promise<unknown>> = [
      (key) => cache.delete(key),
      (key) => cache.deleteMany([key]),
      (key) => cache.transaction((tx) => tx.delete(key)),
      (key) => cache.keys.deletePrefix(key),
      (key) => redis("DEL", key),
      (key) => redis("UNLINK", key)
    ]
    repeat(async () => {
      const key = keyOf(SOURCES_EACH * (number - 1) + draw(SOURCES_EACH))
      const [file, version] = [join(folder, key), versionOf(key) + 1]
      writeFileSync(`${file}.new`, String(version))
      renameSync(`${file}.new`, file)
      const reply = await oneOf(invalidations, draw)(key)
      if (!(reply instanceof Refusal)) record({ _tag: "Invalidated", key, version })
      await setTimeout(draw(120))
    })
    return undefined
  },

  *problems(events) {
    const least = new Map<string, number>()
    const begunAt = (event: typeof events[number]) => event._tag === "Got" ? event.since : event.at
    for (const event of events.toSorted((one, other) => begunAt(one) - begunAt(other))) {
      if (event._tag === "Invalidated") least.set(event.key, event.version)
      if (event._tag === "Got" && event.version < (least.get(event.key) ?? 0)) {
        yield `${event.key} had version ${event.version} after its invalidation for version ` +
          least.get(event.key)
      }
    }
  },

  control: {
    // Stores a computed value even if its key was invalidated during the computation.
    defect: (cache) => ({
      ...cache,
      getOrSet: async (key, make) => {
        const found = await cache.get(key)
        if (found !== undefined) return found
        const value = await make(new AbortController().signal)
        await cache.set(key, value)
        return value
      }
    }),
    found: /after its invalidation/
  }
}
