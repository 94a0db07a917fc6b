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
    find: "replicate(withoutReplies(write), ",
    replace: "replicate(write, ",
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
    find: "if (this.#isDrained()) return resolve",
    replace: "if (true) return resolve",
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
    find: "() => dismiss(lease)",
    replace: "() => {}",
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
  }
]
