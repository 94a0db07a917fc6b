/** Bugs that break the rules of `cached`, or the order of a program's calls. */
import type { Mutant } from "./Mutant.js"

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "LD01",
    title: "A load that hangs keeps other processes waiting",
    source: "analysis",
    file: "access/loading/Flight.ts",
    find: "lapse(state, { _tag: \"Yield\" })",
    replace: "lapse(state)",
    test: {
      file: "cache/LoadingRules.medium.test.ts",
      name: "loads that are older than maxWait hold up no later caller"
    }
  },
  {
    id: "LD02",
    title: "A slow load gives up its claim",
    source: "analysis",
    file: "access/loading/Claim.ts",
    find: "leases.yield(",
    replace: "leases.drop(",
    test: { file: "cache/LoadingRules.medium.test.ts", name: "a load that is only slow is stored" }
  },
  {
    id: "LD03",
    title: "A miss loads beside other processes",
    source: "analysis",
    file: "access/loading/Flight.ts",
    find: "mayWait ? WAITS : 0",
    replace: "0",
    test: {
      file: "cache/LoadingRules.medium.test.ts",
      name: "a key is loaded once, however the loads of others have ended"
    }
  },
  {
    id: "LD04",
    title: "Each stale hit begins a load",
    source: "analysis",
    file: "access/loading/Flights.ts",
    find: "!this.#revalidations.admits(caller)",
    replace: "false",
    test: {
      file: "cache/LoadingRules.medium.test.ts",
      name: "refreshes in the background are bounded, and go on beside hung ones"
    }
  },
  {
    id: "LD05",
    title: "An id is not checked after its load",
    source: "analysis",
    file: "access/loading/Flights.ts",
    find: "    this.#checkIds([flight])\n",
    replace: "",
    test: { file: "cache/LoadingRules.medium.test.ts", name: "whenever callers change theirs" }
  },
  {
    id: "LD06",
    title: "A refresh that is not stored leaves the older value",
    source: "analysis",
    file: "access/loading/Flight.ts",
    find: "state.leastToken === 0 ?",
    replace: "true ?",
    test: { file: "cache/LoadingRules.medium.test.ts", name: "no later get has an older value" }
  },
  {
    id: "LD07",
    title: "The fill of an older load ends the claim of a refresh",
    source: "analysis",
    file: "kv/commands/Filling.ts",
    find: "? Infinity : token",
    replace: "? Infinity : Infinity",
    test: {
      file: "cache/LoadingRules.medium.test.ts",
      name: "of two that overlap, the later one stays stored"
    }
  },
  {
    id: "LD08",
    title: "A copy takes its fields from their descriptors",
    source: "analysis",
    file: "cache/cached/PlainCopy.ts",
    find: "Reflect.get(original, name)",
    replace: "property.value",
    test: {
      file: "promise/CachedValues.test.ts",
      name: "a value comes back as it was at any depth, or is not stored"
    }
  },
  {
    id: "LD09",
    title: "A load that has ended keeps its callers",
    source: "analysis",
    file: "access/loading/Load.ts",
    find: "    this.flights = []\n",
    replace: "",
    test: {
      file: "promise/CachedValues.test.ts",
      name: "a load that schedules its own refresh retains no predecessor"
    }
  },
  {
    id: "LD10",
    title: "A snapshot forgets that a claim is yielded",
    source: "analysis",
    file: "kv/leases/Leases.ts",
    find: "    if (isYielded) queue.yield(request)\n",
    replace: "",
    test: { file: "kv/leases/Batch.test.ts", name: "a snapshot keeps which claims are yielded" }
  },
  {
    id: "LD11",
    title: "The answer to a write lets reads pass the later writes of its key",
    source: "analysis",
    file: "access/OwnWrites.ts",
    find: "if (this.#last.get(key) === write) ",
    replace: "",
    test: {
      file: "access/OwnWrites.test.ts",
      name: "a read waits for the earlier writes of its keys, and for no later one"
    }
  },
  {
    id: "LD12",
    title: "No slow load is kept after one that hangs",
    source: "analysis",
    file: "access/loading/Loads.ts",
    find: "load.abort !== undefined && kept",
    replace: "kept",
    test: {
      file: "promise/SlowLoads.medium.test.ts",
      name: "a slow load whose callers have gone is stored after others that hang"
    }
  },
  {
    id: "LD13",
    title: "A claim that its process can never use keeps all others waiting",
    source: "analysis",
    file: "access/leases/LeaseKeeper.ts",
    find: "sinceMillis + own.ttlMillis",
    replace: "Infinity",
    test: {
      file: "access/leases/LeaseKeeper.test.ts",
      name: "go to the next process if every renewal comes too late to use them"
    }
  },
  {
    id: "LD14",
    title: "A yield that has failed is not repeated",
    source: "analysis",
    file: "access/leases/LeaseKeeper.ts",
    find: "this.#yielding.push(...numbers)",
    replace: "return",
    test: {
      file: "access/leases/LeaseKeeper.test.ts",
      name: "are yielded again if the cluster has not answered"
    }
  },
  {
    id: "LD16",
    title: "A caller gets the result of a lookup that was sent before it came",
    source: "analysis",
    file: "access/loading/Flights.ts",
    find: "? asked.arrival",
    replace: "? this.arrivals",
    test: {
      file: "access/loading/Flights.test.ts",
      name: "a caller that arrives after a lookup was sent does not get its result"
    }
  },
  {
    id: "LD17",
    title: "The first stale keys of a list take all places for refreshes",
    source: "analysis",
    file: "access/loading/Flights.ts",
    find: "return this.#revalidations.defer(stale)",
    replace: "return",
    test: {
      file: "promise/Starvation.medium.test.ts",
      name: "each stale key that is read again and again is refreshed"
    }
  },
  {
    id: "LD18",
    title: "The same refreshes are dropped whenever too many wait",
    source: "analysis",
    file: "access/loading/Revalidations.ts",
    find: "one.revision - other.revision",
    replace: "0",
    test: {
      file: "access/loading/Flights.test.ts",
      name: "of more stale keys than can wait, each gets its turn"
    }
  },
  {
    id: "LD19",
    title: "A read beside deletePrefix deletes a key that was written meanwhile",
    source: "analysis",
    file: "cache/Keys.ts",
    find: "(requests, keys, latest)",
    replace: "(requests, keys, Number.MAX_SAFE_INTEGER)",
    test: {
      file: "adapters/Stores.medium.test.ts",
      name: "reads beside deletePrefix delete their old keys first, which count, and spare new ones"
    }
  },
  {
    id: "LD20",
    title: "A stale read of Keyv returns a value that a clear is about to delete",
    source: "analysis",
    file: "adapters/keyv/OrderedKeys.ts",
    find: "clearing && { reads: \"linearizable\" }",
    replace: "undefined",
    test: {
      file: "adapters/Stores.medium.test.ts",
      name: "a stale read of Keyv does not wait for the scan of a clear"
    }
  }
]
