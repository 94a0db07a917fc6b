/** Bugs in calls that are given up, or that meet a pause or a lost connection. */
import type { Mutant } from "./Mutant.js"

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "E60",
    title: "A cancelled read stays in the queue of a client",
    source: "analysis",
    file: "connect/client/Reads.ts",
    find: "this.#pending.take(number) !== undefined",
    replace: "true",
    test: {
      file: "connect/client/Outages.test.ts",
      name: "is never sent, and leaves its place to another one"
    }
  },
  {
    id: "E61",
    title: "Requests expire before the replies that arrived during a pause are read",
    source: "analysis",
    file: "connect/client/Grace.ts",
    find: "lateMillis > 0 ? this.#beginMillis : nowMillis",
    replace: "nowMillis",
    test: {
      file: "connect/client/Outages.test.ts",
      name: "reads the waiting replies before their requests expire"
    }
  },
  {
    id: "E62",
    title: "Nothing expires in a process whose timer is always late",
    source: "analysis",
    file: "connect/client/Grace.ts",
    find: "    this.#beginMillis = nowMillis\n",
    replace: "",
    test: {
      file: "connect/client/Outages.test.ts",
      name: "gives up even if its timer is late every time"
    }
  },
  {
    id: "E63",
    title: "A pause of the process uses up the timeout of a call",
    source: "analysis",
    file: "live/CallTimer.ts",
    find: "lostMillis > 0",
    replace: "false",
    test: { file: "promise/Interruptions.test.ts", name: "fails no call, with the timeout 500" }
  },
  {
    id: "E64",
    title: "A pause of the process uses up the time of a transaction",
    source: "analysis",
    file: "cache/Transaction.ts",
    find: "Math.min(stepMillis, timeoutMillis / 2)",
    replace: "stepMillis",
    test: {
      file: "promise/Interruptions.test.ts",
      name: "leaves a transaction time for another attempt"
    }
  },
  {
    id: "E65",
    title: "A transaction fails because its long reply was lost",
    source: "analysis",
    file: "cache/Requests.ts",
    find: "ignoresReplies ? withoutReplies(send) : send",
    replace: "send",
    test: { file: "promise/Interruptions.test.ts", name: "returns its revision" }
  },
  {
    id: "E66",
    title: "An aborted write that no node has got is sent later",
    source: "analysis",
    file: "cache/RequestOptions.ts",
    find: " || signal?.aborted === true",
    replace: "",
    test: {
      file: "promise/CallLimits.test.ts",
      name: "a call that was given up by its signal does not delay close in an outage: increment"
    }
  },
  {
    id: "E67",
    title: "The lookup of a loading cache outlives its callers",
    source: "analysis",
    file: "access/loading/Loader.ts",
    find: "    this.#leaveLookup?.()\n",
    replace: "",
    test: {
      file: "promise/CallLimits.test.ts",
      name:
        "a call that was given up by its timeout does not delay close in an outage: cached that fails"
    }
  },
  {
    id: "E68",
    title: "A listener stays on a signal after its calls",
    source: "analysis",
    file: "promise/Aborts.ts",
    find: "    signal.removeEventListener(\"abort\", listener)\n",
    replace: "",
    test: {
      file: "promise/CallLimits.test.ts",
      name: "need no fibers, share one listener, and leave neither it nor a timer"
    }
  },
  {
    id: "PC01",
    title: "A client closes before its calls have ended",
    source: "analysis",
    file: "promise/PendingCalls.ts",
    find: " || this.#counts.plain > 0",
    replace: "",
    test: {
      file: "promise/Closing.medium.test.ts",
      name: "waits for modify, and refuses new calls"
    }
  },
  {
    id: "PC02",
    title: "close waits for the loader that has called it",
    source: "analysis",
    file: "promise/PendingCalls.ts",
    find: "this.#awaitsLoads = false",
    replace: "this.#awaitsLoads = true",
    test: {
      file: "promise/Closing.medium.test.ts",
      name: "does not wait for the calls whose loader has called it"
    }
  },
  {
    id: "PC03",
    title: "Work under a lock begins while its client closes",
    source: "analysis",
    file: "cache/Lease.ts",
    find: "      giveUp(STOPPING)\n      tenure.finish(Exit.void)\n",
    replace: "",
    test: {
      file: "promise/Closing.medium.test.ts",
      name: "ends loops at once, begins no work under a lock, and keeps the leases of pending calls"
    }
  },
  {
    id: "PC04",
    title: "onGap runs while the cluster is still down",
    source: "analysis",
    file: "promise/Resuming.ts",
    find: "_tag === \"Unavailable\"",
    replace: "false",
    test: { file: "promise/Resuming.medium.test.ts", name: "resumes when the cluster is back" }
  },
  {
    id: "CT01",
    title: "A client closes before Keyv has passed its calls on",
    source: "analysis",
    file: "promise/PendingCalls.ts",
    find: "loading.turns.first(() => void",
    replace: "queueMicrotask(() => void",
    test: { file: "adapters/Closing.medium.test.ts", name: "Keyv: set" }
  },
  {
    id: "CT02",
    title: "A client closes between two calls of an adapter",
    source: "analysis",
    file: "promise/PendingCalls.ts",
    find: "allSettled(this.#operations)",
    replace: "allSettled([])",
    test: { file: "adapters/Closing.medium.test.ts", name: "sessions: a logout after a save" }
  },
  {
    id: "CT03",
    title: "A busy counter gets no TTL",
    source: "analysis",
    file: "cache/KeyRequests.ts",
    find: "counter.isOverwritten()",
    replace: "true",
    test: {
      file: "promise/Counters.test.ts",
      name: "at a client sets the TTL, although it overlaps with a refund"
    }
  },
  {
    id: "CT04",
    title: "A later write gets the TTL of an increment",
    source: "analysis",
    file: "cache/KeyRequests.ts",
    find: "counter.isOverwritten()",
    replace: "false",
    test: {
      file: "promise/Counters.test.ts",
      name: "at a client does not give the TTL to a later setMany"
    }
  },
  {
    id: "CT05",
    title: "An adapter fails fast",
    source: "analysis",
    file: "adapters/Opening.ts",
    find: "internalsOf(cache).patient(cache)",
    replace: "cache",
    test: {
      file: "promise/FailFast.medium.test.ts",
      name: "lets invalidations, adapters, leases, streams, ready and status wait"
    }
  },
  {
    id: "CT06",
    title: "An adapter of Effect fails fast",
    source: "analysis",
    file: "cache/AdapterService.ts",
    find: "return requests ?",
    replace: "return false ?",
    test: {
      file: "cache/ClientOptions.test.ts",
      name: "failFast fails calls, but not those of the adapters or invalidations"
    }
  },
  {
    id: "CT07",
    title: "A call fails fast in the same turn",
    source: "analysis",
    file: "cache/FailFast.ts",
    find: "loading.turns.first(",
    replace: "queueMicrotask(",
    test: {
      file: "cache/ClientOptions.test.ts",
      name: "a loop that retries at once lets the event loop run, so the client can reconnect"
    }
  },
  {
    id: "CT08",
    title: "A stale read fails fast at a node without a leader",
    source: "analysis",
    file: "connect/client/Session.ts",
    find: "? this.#noNode :",
    replace: "? this.#noLeader :",
    test: {
      file: "promise/FailFast.medium.test.ts",
      name: "with 2 nodes down, stale reads give: ok"
    }
  },
  {
    id: "CT09",
    title: "A pause of the process counts as an outage",
    source: "analysis",
    file: "connect/client/Session.ts",
    find: "part.expire(expiredMillis - busyMillis",
    replace: "part.expire((part instanceof Absence ? now : expiredMillis) - busyMillis",
    test: {
      file: "promise/FailFast.medium.test.ts",
      name: "does not take a pause of a starting process for an outage"
    }
  },
  {
    id: "CT10",
    title: "An idle client notices an outage late",
    source: "analysis",
    file: "connect/client/Failover.ts",
    find: "failFast === true ?",
    replace: "false ?",
    test: {
      file: "promise/FailFast.medium.test.ts",
      name: "notices while it is idle that its nodes are silent"
    }
  },
  {
    id: "CT11",
    title: "The wait for a lease ignores maxWait",
    source: "analysis",
    file: "cache/Lease.ts",
    find: "caller, deadline)",
    replace: "caller)",
    test: { file: "promise/MaxWait.test.ts", name: "releases a grant that races with the deadline" }
  }
]
