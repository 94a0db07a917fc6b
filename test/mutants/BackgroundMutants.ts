/** Bugs by which a load outlives its call, or a refresh is lost with its process. */
import type { Mutant } from "./Mutant.js"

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
    id: "BG02",
    title: "A repeated slow miss is not stored",
    source: "analysis",
    file: "access/loading/Flights.ts",
    find: "this.#cluster.unstored.add(line.key)",
    replace: "",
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
    file: "access/loading/Loads.ts",
    find: "host?.caller === flight.owner",
    replace: "host !== undefined"
  },
  {
    id: "BG04",
    title: "A cache without staleFor refreshes a stale value after its call",
    source: "raftcache 434ff92e",
    file: "access/loading/Lookups.ts",
    find: "isFresh || !this.#definition.loadsWithinCall",
    replace: "true",
    test: {
      file: "promise/LoadContexts.test.ts",
      name: "a value that was stored with staleFor is missing once it is stale"
    }
  },
  {
    id: "BG05",
    title: "A load that is taken over keeps the loader of the first call",
    source: "analysis",
    file: "access/loading/Loads.ts",
    find: ", id: host.id",
    replace: "",
    test: {
      file: "promise/LoadContexts.test.ts",
      name:
        "cachedCalls, with its own loader, begins for a caller that waits, if the first has aborted"
    }
  },
  {
    id: "BG06",
    title: "close waits for a refresh that hangs",
    source: "analysis",
    file: "access/loading/Refreshes.ts",
    find: "if (!this.isClosing) this",
    replace: "if (false) this",
    test: {
      file: "promise/Refreshes.medium.test.ts",
      name: "getOrSet close does not wait for a refresh that has exceeded maxWait"
    }
  },
  {
    id: "BG07",
    title: "close begins the refreshes that wait for a place",
    source: "analysis",
    file: "access/loading/Flights.ts",
    find: "!this.#cluster.refreshes.isClosing",
    replace: "true",
    test: {
      file: "promise/Refreshes.medium.test.ts",
      name: "close begins no refresh that waits for a place, and reports that once"
    }
  },
  {
    id: "BG08",
    title: "A claim that an outage has ended counts as frozen",
    source: "analysis",
    file: "access/leases/LeaseKeeper.ts",
    find: "own.wasPaused === true && ",
    replace: "",
    test: {
      file: "promise/Refreshes.medium.test.ts",
      name: "cached a refresh that never ends is not blamed on a freeze if failovers end its claims"
    }
  },
  {
    id: "BG09",
    title: "Freezes are counted across the values of a key",
    source: "analysis",
    file: "access/loading/Refreshes.ts",
    find: "`${revision} ${key}`",
    replace: "key",
    test: {
      file: "promise/Refreshes.medium.test.ts",
      name: "freezes are counted anew for each value of a key"
    }
  },
  {
    id: "BG10",
    title: "close waits for a refresh that is queued behind another process",
    source: "raftcache 1b1a4129",
    file: "access/loading/Refreshes.ts",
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
    file: "access/loading/Flights.ts",
    find: "if (this.#cluster.refreshes.isClosing) this.#reviewLater(flight.line)",
    replace: "",
    test: {
      file: "promise/Refreshes.medium.test.ts",
      name: "cached close 0 ms after a stale read leaves the refresh to another process"
    }
  },
  {
    id: "BG12",
    title: "close drops a refresh whose claim is granted, but waits for a renewal",
    source: "analysis",
    file: "access/loading/Claim.ts",
    find: " && this.#asked!.token === 0",
    replace: "",
    test: {
      file: "promise/SlowCluster.medium.test.ts",
      name:
        "close waits for a refresh whose claim is granted, but too late to be used before a renewal"
    }
  },
  {
    id: "BG13",
    title: "The timer of maxWait runs during the computation of getOrSet",
    source: "raftcache 1b1a4129",
    file: "access/leases/SharedComputations.ts",
    find: "if (deadline !== undefined) yield* Fiber.interrupt(deadline)",
    replace: "",
    test: {
      file: "promise/CallLimits.test.ts",
      name: "getOrSet ends the timer of maxWait before it computes"
    }
  }
]
