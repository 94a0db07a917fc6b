/** Bugs in the lookups of a client that share a message. */
import type { Mutant } from "./Mutant.ts"

const CLIENT = "connect/client/SharedLookups.ts"
const NODE = "connect/server/SharedLookups.ts"

const ofNode = (name: string) => ({
  file: "connect/server/ClientConnection.test.ts",
  name: `lookups that share a message ${name}`
})

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "LK01",
    title: "A lookup shares the message of a stale one, and takes its mode",
    source: "analysis",
    application: "clients",
    file: CLIENT,
    find: "this.#open?.mode !== mode || this.#open.purpose",
    replace: "this.#open?.purpose"
  },
  {
    id: "LK02",
    title: "Shared lookups leave behind a later write",
    source: "analysis",
    file: "connect/client/Connection.ts",
    find: "    this.#lookups?.flush()\n",
    replace: "",
    test: {
      file: "connect/client/SharedLookups.test.ts",
      name: "leave before a later write, which does not wait for their reply"
    }
  },
  {
    id: "LK03",
    title: "A node serves shared lookups although the client has seen a later state",
    source: "analysis",
    file: "connect/server/ClientConnection.ts",
    find: "const { mode } = this.#freshness(wanted, seen)",
    replace: "const { mode } = wanted",
    test: ofNode("wait for a node that lacks what the client has seen")
  },
  {
    id: "LK04",
    title: "Shared lookups fill the memory of a node whose client does not read",
    source: "analysis",
    file: NODE,
    find: "size <= SHORT_BYTES || replies.hasRoomAfter(bytes)",
    replace: "true",
    test: ofNode("are put off while replies are not taken, unless their values are short")
  },
  {
    id: "LK05",
    title: "A shared lookup needs no permission",
    source: "analysis",
    file: NODE,
    find: "refusal ?? StoreReads.attempt(",
    replace: "StoreReads.attempt(",
    test: ofNode("are answered at that moment although one is denied, by the rights of that moment")
  }
]
