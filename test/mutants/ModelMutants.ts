/** Bugs in the public client, which the comparison with a model finds (test/model). */
import type { Mutant } from "./Mutant.ts"

const test = {
  file: "model/Client.medium.test.ts",
  name: "random calls keep their order, and their errors are true"
}

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "MO01",
    title: "A client refuses a write that a node may have applied",
    source: "analysis",
    file: "connect/client/Writes.ts",
    find: "if (write.copies > 0 || write.answer === undefined) return false",
    replace: "if (write.answer === undefined) return false",
    test
  },
  {
    id: "MO02",
    title: "A write that was refused at its timeout is sent later",
    source: "analysis",
    file: "connect/client/Writes.ts",
    find: "      write.answer = () => {}\n      this.#giveUp(write, UNKNOWN)\n",
    replace: "      write.answer = () => {}\n",
    test
  },
  {
    id: "MO03",
    title: "A write that ends while it waits is subtracted from the bytes of the window",
    source: "analysis",
    file: "connect/client/Writes.ts",
    find: "if (write.place !== \"Waiting\") this.#windowBytes",
    replace: "this.#windowBytes",
    test
  },
  {
    id: "MO06",
    title: "A write that has reached no node has an unknown outcome",
    source: "analysis",
    file: "connect/client/Writes.ts",
    find: "write.copies === 0 ? outcome : UNKNOWN",
    replace: "UNKNOWN",
    test
  },
  {
    id: "MO07",
    title: "Lookups that share a reply get each other's results",
    source: "analysis",
    file: "connect/client/Connection.ts",
    find: "told.found.forEach(",
    replace: "told.found.toReversed().forEach(",
    test
  }
]
