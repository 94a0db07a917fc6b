/** Bugs of `cached` on a cluster whose writes are slow. */
import type { Mutant } from "./Mutant.ts"

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "SW17",
    title: "A repeated miss with a signal waits for its slow claim",
    source: "raftcache 1b1a4129",
    file: "cache/cached/loader/Flights.ts",
    find: "!isAbortable && ",
    replace: "",
    test: {
      file: "promise/SlowCluster.medium.test.ts",
      name:
        "a caller that may have a deadline waits a second for a repeated miss, and load runs once for each call"
    }
  },
  {
    id: "SW18",
    title: "A repeated miss of Effect waits for its slow claim",
    source: "raftcache 1b1a4129",
    file: "cache/cached/Cached.ts",
    find: "mayAbort: true",
    replace: "mayAbort: false",
    test: {
      file: "promise/SlowCluster.medium.test.ts",
      name: "a caller that may have a deadline waits a second in Effect"
    }
  },
  {
    id: "SW24",
    title: "A caller with a signal waits for two writes of almost a second",
    source: "raftcache 1b1a4129",
    file: "cache/cached/loader/Flight.ts",
    find: "hadSlowClaim: event.wasSlow",
    replace: "hadSlowClaim: false",
    test: {
      file: "promise/SlowCluster.medium.test.ts",
      name:
        "a caller that may have a deadline does not wait for the fill after a claim of almost a second, which close still stores"
    }
  },
  {
    id: "SW25",
    title: "A caller with a signal waits for a slow lookup, and then for a slow claim",
    source: "raftcache 1b1a4129",
    file: "cache/cached/loader/Loader.ts",
    find: "if (this.#isLate) this.#hurry()",
    replace: "",
    test: {
      file: "promise/SlowCluster.medium.test.ts",
      name:
        "a caller that may have a deadline meets a deadline of 2 s with fsyncs of 900 ms, also for keys that have just expired"
    }
  }
]
