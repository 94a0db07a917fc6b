/** Bugs in the windows of clients and nodes, and in the renewals of leases that pass them. */
import type { Mutant } from "./Mutant.ts"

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
  }
]
