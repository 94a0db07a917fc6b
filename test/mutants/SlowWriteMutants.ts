/** Bugs of `cached` on a cluster whose writes are slow. */
import type { Mutant } from "./Mutant.js"

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "SW01",
    title: "A miss waits for slow writes",
    source: "analysis",
    file: "access/loading/Outages.ts",
    find: "this.slowWrites.tick()",
    replace: "",
    test: {
      file: "promise/SlowCluster.medium.test.ts",
      name:
        "with staleFor and writes of 2000 ms, a miss waits a second, and its key is stored later"
    }
  },
  {
    id: "SW02",
    title: "A slow claim is dropped when its callers are served",
    source: "analysis",
    file: "access/loading/Flights.ts",
    find: "state.isBackground && !isLeft",
    replace: "state.purpose === \"Revalidation\" && !isLeft",
    test: {
      file: "promise/SlowCluster.medium.test.ts",
      name:
        "with staleFor and writes of 2000 ms, a miss waits a second, and its key is stored later"
    }
  },
  {
    id: "SW03",
    title: "A load under a slow claim is aborted for lack of callers",
    source: "analysis",
    file: "access/loading/Loads.ts",
    find: "isBackground(flights[0]!)",
    replace: "isRevalidation(flights[0]!)",
    test: {
      file: "promise/SlowCluster.medium.test.ts",
      name:
        "with staleFor and writes of 2000 ms, a miss waits a second, and its key is stored later"
    }
  },
  {
    id: "SW04",
    title: "A slow fill serves callers that came after its load began",
    source: "analysis",
    file: "access/loading/Lines.ts",
    find: "arrival <= began && (callers",
    replace: "(callers",
    test: {
      file: "promise/SlowCluster.medium.test.ts",
      name: "a slow fill serves no caller that follows an invalidation"
    }
  },
  {
    id: "SW05",
    title: "A slow fill causes a second load for its own caller",
    source: "analysis",
    file: "access/loading/Flight.ts",
    find: "callers: \"All\" }",
    replace: "callers: \"Hurried\" }",
    test: {
      file: "promise/SlowCluster.medium.test.ts",
      name: "a miss does not wait for a slow fill, which is stored although the cache closes"
    }
  },
  {
    id: "SW06",
    title: "Later callers of a slow key wait for the cluster",
    source: "analysis",
    file: "access/loading/SlowWrites.ts",
    find: "this.#waits.set(onSlow, this.#now)\n      onSlow()",
    replace: "onSlow()",
    test: {
      file: "promise/SlowCluster.medium.test.ts",
      name: "the callers of a hot key wait a second, and share one load in that time"
    }
  },
  {
    id: "SW07",
    title: "A slow claim begins a load each second beside a running one",
    source: "analysis",
    file: "access/loading/Lines.ts",
    find: "flight.state.phase === \"Loading\" &&",
    replace: "flight.state.phase === \"Ended\" &&",
    test: {
      file: "promise/SlowCluster.medium.test.ts",
      name: "a slow load is not repeated, neither while a claim waits nor after it has failed"
    }
  },
  {
    id: "SW08",
    title: "A slow claim that fails causes a second load",
    source: "analysis",
    file: "access/loading/Flight.ts",
    find: "  state.isBackground\n",
    replace: "  state.purpose === \"Revalidation\"\n",
    test: {
      file: "promise/SlowCluster.medium.test.ts",
      name: "a slow load is not repeated, neither while a claim waits nor after it has failed"
    }
  },
  {
    id: "SW09",
    title: "A batch waits for claims in the background",
    source: "analysis",
    file: "access/loading/Loads.ts",
    find: "!preparing.every(isBackground)",
    replace: "preparing.length > 0",
    test: {
      file: "promise/SlowCluster.medium.test.ts",
      name: "batches wait a second, stay whole, and drop the claims that could not be sent"
    }
  },
  {
    id: "SW10",
    title: "Claims without callers pile up in the process",
    source: "analysis",
    file: "access/loading/Flights.ts",
    find: "flight.claim?.isQueued === true",
    replace: "false",
    test: {
      file: "promise/SlowCluster.medium.test.ts",
      name: "batches wait a second, stay whole, and drop the claims that could not be sent"
    }
  },
  {
    id: "SW11",
    title: "A miss that would rather fail bypasses a slow cluster",
    source: "analysis",
    file: "access/loading/Flights.ts",
    find: "!this.#definition.failsIfUnavailable && ",
    replace: "",
    test: {
      file: "promise/SlowCluster.medium.test.ts",
      name: "a refresh, and a miss that would rather fail, wait for both writes"
    }
  },
  {
    id: "SW12",
    title: "A refresh returns before its slow fill",
    source: "analysis",
    file: "access/loading/Lines.ts",
    find: "? !call.isRefresh :",
    replace: "? true :",
    test: {
      file: "promise/SlowCluster.medium.test.ts",
      name: "a refresh, and a miss that would rather fail, wait for both writes"
    }
  },
  {
    id: "SW13",
    title: "A slow refresh causes loads that serve no caller",
    source: "analysis",
    file: "access/loading/Lines.ts",
    find: "!caller.call.isRefresh &&",
    replace: "",
    test: {
      file: "promise/SlowCluster.medium.test.ts",
      name: "a refresh, and a miss that would rather fail, wait for both writes"
    }
  },
  {
    id: "SW14",
    title: "A render of Next.js does not wait for a slow claim",
    source: "analysis",
    file: "access/loading/Flights.ts",
    find: " && waiter.caller.call.outdated === undefined",
    replace: "",
    test: {
      file: "promise/SlowCluster.medium.test.ts",
      name: "a render of Next.js waits for its claim, because it cannot be repeated"
    }
  },
  {
    id: "SW15",
    title: "One slow write makes the cluster count as slow for ever",
    source: "analysis",
    file: "access/loading/SlowWrites.ts",
    find: "#lastTicks = this.#now - write.at",
    replace: "#lastTicks = Math.max(this.#lastTicks, this.#now - write.at)",
    test: {
      file: "access/loading/SlowWrites.test.ts",
      name: "a long wait is notified once per limit, from a slow write until a fast one"
    }
  },
  {
    id: "SW16",
    title: "The first slow miss of cachedCalls is not stored",
    source: "analysis",
    file: "access/loading/Flights.ts",
    find: "awaitsClaim || ",
    replace: "",
    test: {
      file: "promise/SlowCluster.medium.test.ts",
      name: "a loader of cachedCalls runs once and within its call, which waits only for the claim"
    }
  },
  {
    id: "SW17",
    title: "A repeated miss with a signal waits for its slow claim",
    source: "raftcache 1b1a4129",
    file: "access/loading/Flights.ts",
    find: "!isHurried && ",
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
    id: "SW20",
    title: "A hot key whose callers have signals is never stored",
    source: "analysis",
    file: "access/loading/Flights.ts",
    find: "claim === undefined || line.spare !== undefined",
    replace: "true",
    test: {
      file: "promise/SlowCluster.medium.test.ts",
      name:
        "a caller that may have a deadline stores a hot key with writes of 2000 ms and loads of 20 ms, each within its call"
    }
  },
  {
    id: "SW21",
    title: "A spare claim that arrives during a load is dropped",
    source: "analysis",
    file: "access/loading/Lines.ts",
    find: " || [...flights].some(hasTaker)",
    replace: "",
    test: {
      file: "promise/SlowCluster.medium.test.ts",
      name:
        "a caller that may have a deadline takes over a claim that arrives during the load of an earlier caller"
    }
  },
  {
    id: "SW22",
    title: "A spare claim is held without callers",
    source: "analysis",
    file: "access/loading/Lines.ts",
    find: "!spare.isAnswered ||",
    replace: "true ||",
    test: {
      file: "promise/SlowCluster.medium.test.ts",
      name:
        "a caller that may have a deadline leaves no claim that blocks another process or a refresh"
    }
  },
  {
    id: "SW23",
    title: "A refresh queues behind a spare claim",
    source: "analysis",
    file: "access/loading/Lines.ts",
    find: "void spare?.release()",
    replace: "undefined",
    test: {
      file: "promise/SlowCluster.medium.test.ts",
      name:
        "a caller that may have a deadline leaves no claim that blocks another process or a refresh"
    }
  },
  {
    id: "SW24",
    title: "A caller with a signal waits for two writes of almost a second",
    source: "raftcache 1b1a4129",
    file: "access/loading/Flight.ts",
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
    file: "access/loading/Loader.ts",
    find: "if (this.#isLate) this.#hurry()",
    replace: "",
    test: {
      file: "promise/SlowCluster.medium.test.ts",
      name:
        "a caller that may have a deadline meets a deadline of 2 s with fsyncs of 900 ms, also for keys that have just expired"
    }
  },
  {
    id: "SW26",
    title: "A signal hurries cachedCalls",
    source: "analysis",
    file: "access/loading/Loader.ts",
    find: "awaitsClaim || ",
    replace: "",
    test: {
      file: "promise/SlowCluster.medium.test.ts",
      name:
        "a caller that may have a deadline still waits in cachedCalls, in a refresh, and if it would rather fail"
    }
  },
  {
    id: "SW27",
    title: "Each caller with a signal begins a load of its own",
    source: "analysis",
    file: "access/loading/Flights.ts",
    find: "this.#step(flight, atOnce)",
    replace: "this.#post(flight, atOnce)",
    test: {
      file: "promise/SlowCluster.medium.test.ts",
      name:
        "a caller that may have a deadline with staleFor, shares one load with the others of its second"
    }
  }
]
