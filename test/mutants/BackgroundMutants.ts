/** Bugs by which a load outlives its call, or a refresh is lost with its process. */
import type { Mutant } from "./Mutant.ts"

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "BG01",
    title: "A slow miss loads again after its call, even without staleFor",
    source: "raftcache 434ff92e",
    file: "cache/cached/Settings.ts",
    find: "staleMillis === 0",
    replace: "hasCalls && staleMillis === 0",
    test: {
      file: "promise/SlowCluster.medium.test.ts",
      name: "without staleFor, load runs once for each call, and a repeated miss is stored"
    }
  },
  {
    id: "BG03",
    title: "A load begins for a caller that has aborted",
    source: "raftcache 434ff92e",
    application: "clients",
    file: "cache/cached/loader/Loads.ts",
    find: "host?.caller === flight.owner",
    replace: "host !== undefined"
  },
  {
    id: "BG04",
    title: "A cache without staleFor refreshes a stale value after its call",
    source: "raftcache 434ff92e",
    file: "cache/cached/loader/Lookups.ts",
    find: "isFresh || !this.#definition.loadsWithinCall",
    replace: "true",
    test: {
      file: "promise/LoadContexts.test.ts",
      name: "a value that was stored with staleFor is missing once it is stale"
    }
  },
  {
    id: "BG10",
    title: "close waits for a refresh that is queued behind another process",
    source: "raftcache 1b1a4129",
    file: "cache/cached/loader/Refreshes.ts",
    find: "onClose?.()",
    replace: "void onClose",
    test: {
      file: "promise/Refreshes.medium.test.ts",
      name: "cached close 500 ms after a stale read leaves the refresh to another process"
    }
  },
  {
    id: "BG11",
    title: "close waits for a refresh that queues behind another process meanwhile",
    source: "raftcache 1b1a4129",
    file: "cache/cached/loader/Flights.ts",
    find: "if (this.#cluster.refreshes.isClosing) this.#reviewLater(flight.queue)",
    replace: "",
    test: {
      file: "promise/Refreshes.medium.test.ts",
      name: "cached close 0 ms after a stale read leaves the refresh to another process"
    }
  },
  {
    id: "BG13",
    title: "The timer of maxWait runs during the computation of getOrSet",
    source: "raftcache 1b1a4129",
    file: "cache/getorset/SharedComputations.ts",
    find: "if (deadline !== undefined) yield* Fiber.interrupt(deadline)",
    replace: "",
    test: {
      file: "promise/CallLimits.test.ts",
      name: "getOrSet ends the timer of maxWait before it computes"
    }
  },
  {
    id: "BG14",
    title: "A caller with refreshWait falls back on the stale value that it saw before its wait",
    source: "analysis",
    application: "clients",
    file: "cache/cached/loader/Loader.ts",
    find: "this.#judge(slot, sighting)",
    replace: "this.#judge(slot, (slot as { first?: Sighting }).first ??= sighting)"
  }
]
