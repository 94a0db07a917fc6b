/** Durations that are measured by the date, which may be set. */
import type { Mutant } from "./Mutant.js"

const file = "live/DateChanges.medium.test.ts"

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "T40",
    title: "The monotonic clock of a node follows the date",
    source: "analysis",
    file: "live/SystemTime.ts",
    find: "ORIGIN_NANOS + toNanos(monotonicMillis())",
    replace: "toNanos(nowMillis())",
    test: { file, name: "while the date is set back the monotonic clock of a node does not jump" }
  },
  {
    id: "T41",
    title: "The Redis server measures its durations by the date",
    source: "analysis",
    file: "live/EventLoopLive.ts",
    find: "  monotonicMillis,\n",
    replace: "  monotonicMillis: nowMillis,\n",
    test: {
      file,
      name: "while the date is set back the monotonic clock of the Redis server does not jump"
    }
  },
  {
    id: "T42",
    title: "A transaction times out when the date is set forward",
    source: "analysis",
    file: "cache/Transaction.ts",
    find: "while ((yield* now)",
    replace: "while ((yield* Clock.currentTimeMillis)",
    test: {
      file,
      name: "while the date is set forward a transaction has time to fetch its keys, and to retry"
    }
  },
  {
    id: "T43",
    title: "Retries end when the date is set forward",
    source: "analysis",
    file: "service/MonotonicTime.ts",
    find: "monotonicNow,\n        (nowMillis)",
    replace: "Clock.currentTimeMillis,\n        (nowMillis)",
    test: { file, name: "while the date is set forward a limited series of retries keeps its time" }
  },
  {
    id: "T44",
    title: "A blocking command of layerRedis times out when the date is set forward",
    source: "analysis",
    file: "cache/commands/Blocking.ts",
    find: "if (!hasTime) return null",
    replace: "if (!hasTime || -Date.now() + Date.now() > 60_000) return null",
    test: {
      file: "effect/Persistence.medium.test.ts",
      name: "a blocking command keeps its timeout while the date jumps by 1 h"
    }
  }
]
