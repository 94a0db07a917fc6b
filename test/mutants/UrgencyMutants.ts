/** Bugs in the windows of clients and nodes, and in the renewals of leases that pass them. */
import type { Mutant } from "./Mutant.js"

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "UR01",
    title: "A release passes the earlier writes of its holder",
    source: "analysis",
    file: "contract/LeaseCommand.ts",
    find: " && command.released.length === 0",
    replace: "",
    application: "clients"
  },
  {
    id: "UR02",
    title: "A client's renewal waits behind all its writes",
    source: "analysis",
    file: "connect/client/Writes.ts",
    find: "if (isUrgent(command)) this",
    replace: "if (false) this",
    test: {
      file: "connect/client/Session.test.ts",
      name: "are renewed at once behind writes that exceed windowBytes"
    }
  },
  {
    id: "UR03",
    title: "A client's full queue refuses a renewal",
    source: "analysis",
    file: "connect/client/Writes.ts",
    find: "return isUrgent(command) ||",
    replace: "return false ||",
    test: {
      file: "connect/client/Session.test.ts",
      name: "are renewed at once behind writes that exceed pendingWrites"
    }
  },
  {
    id: "UR04",
    title: "Renewals pile up while the cluster is slow",
    source: "analysis",
    file: "access/leases/LeaseKeeper.ts",
    find: ">= UNANSWERED_RENEWALS",
    replace: ">= Infinity",
    test: {
      file: "access/leases/LeaseKeeper.test.ts",
      name: "have at most two renewals under way, and further ones when those have ended"
    }
  },
  {
    id: "UR05",
    title: "A lease expires while its release waits behind writes",
    source: "analysis",
    file: "access/leases/LeaseKeeper.ts",
    find: "else this.#releasing.set(number, own.ttlMillis)",
    replace: "",
    test: {
      file: "access/leases/LeaseKeeper.test.ts",
      name: "are renewed until their release has succeeded, and no longer"
    }
  },
  {
    id: "UR06",
    title: "A release that waits postpones the next renewal",
    source: "analysis",
    file: "access/leases/LeaseKeeper.ts",
    find: "    this.#released = []\n",
    replace: "    this.#released = []\n    this.#sentAtMillis = sentAtMillis\n",
    test: {
      file: "access/leases/LeaseKeeper.test.ts",
      name: "are renewed in time while the releases of others wait"
    }
  },
  {
    id: "UR07",
    title: "A node numbers a whole burst, so that no renewal can pass it",
    source: "analysis",
    file: "node/requests/Writes.ts",
    find: " && !window.isFull(session.size, session.bytes)",
    replace: "",
    test: {
      file: "node/requests/Writes.test.ts",
      name: "passes a full queue, of which only a window was sent"
    }
  },
  {
    id: "UR08",
    title: "A renewal delays the deadlines of the writes that it has passed",
    source: "analysis",
    file: "node/requests/Writes.ts",
    find: "!isOutOfTurn && ",
    replace: "",
    test: {
      file: "node/requests/Writes.test.ts",
      name: "does not delay the deadlines of those that it has passed"
    }
  },
  {
    id: "UR09",
    title: "A node does not know which writes are urgent",
    source: "analysis",
    file: "access/node/LocalStore.ts",
    find: "urgency: Machine.urgency(store),",
    replace: "",
    test: {
      file: "access/leases/Urgency.test.ts",
      name: "a node applies a renewal before earlier writes, and a release after them"
    }
  },
  {
    id: "UR10",
    title: "A node holds back the verdict on a script behind a burst",
    source: "analysis",
    file: "kv/Machine.ts",
    find: " && store.trials.current === undefined",
    replace: "",
    test: {
      file: "access/leases/Urgency.test.ts",
      name: "a node expects renewals from its own request to its close, but not during a trial"
    }
  },
  {
    id: "UR11",
    title: "A client's window of reads stays full on a new connection",
    source: "analysis",
    file: "connect/client/Reads.ts",
    find: "    this.#inFlight = 0\n",
    replace: "",
    test: {
      file: "connect/client/Session.test.ts",
      name: "are bounded, and are sent within a window that a new connection opens anew"
    }
  }
]
