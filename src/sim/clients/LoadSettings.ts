/** The two loading caches of a simulated program (LoadProgram.ts). */
import * as Latin1 from "../../base/bytes/Latin1.ts"
import { LOAD_TAGS } from "../../cache/cached/loader/Inheritance.ts"
import type { Definition } from "../../cache/cached/loader/Ports.ts"
import type { Key } from "../../contract/Key.ts"
import * as TagKeys from "../../contract/TagKeys.ts"
import { COMPUTED } from "../cache/CacheDraws.ts"
import type { Rng } from "../engine/Rng.ts"
import type { Loaded } from "./LoadOracle.ts"

export const ROW = `${COMPUTED}:` as Key
export const ROWS = ["1", "2", "3"].map((id) => ROW + id as Key)

/** The load of a page reads rows, and the pages that follow it in `PAGES`. */
export const PAGE = `${COMPUTED}page:` as Key
export const PAGES = ["1", "2"].map((id) => PAGE + id as Key)

export const TAGS = ["a", "b"].map((name) => TagKeys.PREFIX + name as Key)

/** With a wait, values are soon stale and stay so, or few runs would reach a fallback. */
export const refreshWaitOf = (process: number): number => [0, 50, 0, 300, 50][process % 5]!

export const definitionOf = (rng: Rng, process: number, prefix: Key): Definition => {
  const refreshWaitMillis = refreshWaitOf(process)
  return {
    prefix,
    keyNow: (id) => id as Key,
    pack: (value) => ({
      format: "json",
      payload: Latin1.encode(JSON.stringify(value)),
      tags: (value as Loaded).tags,
      freshMillis: (value as Loaded).freshMillis,
      staleMillis: rng.oneOf([0, 1_000]) + 100 * refreshWaitMillis
    }),
    unpack: ({ payload }) => JSON.parse(Latin1.decode(payload, 0, payload.length)),
    copy: (value) => value,
    // Without it, the tags of a hit take a second read, as for a value of another deployment.
    hasTags: process % 4 < 3,
    // The lower limit needs wildcards, but leaves each page room for all explicit tags.
    inheritedTags: rng.chance(300) ? PAGES.length * TAGS.length : LOAD_TAGS,
    loadsMany: rng.chance(500),
    failsIfUnavailable: rng.chance(200),
    maxWaitMillis: rng.oneOf([100, 1_000]),
    loadsWithinCall: rng.chance(300) && refreshWaitMillis === 0,
    refreshWaitMillis,
    retryAfterMillis: 100,
    meter: () => {}
  }
}
