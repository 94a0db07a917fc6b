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
  }
]
