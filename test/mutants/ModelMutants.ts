/** Bugs in the public client, which the comparison with a model finds (test/model). */
import type { Mutant } from "./Mutant.js"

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
    id: "MO04",
    title: "A client that reaches no node reports overload",
    source: "analysis",
    file: "connect/client/Failover.ts",
    find: "isKnown ? reason : \"NoLeader\"",
    replace: "isKnown ? reason : \"Overloaded\"",
    test
  },
  {
    id: "MO05",
    title: "A read of several keys waits only for the writes of its first key",
    source: "analysis",
    file: "access/OwnWrites.ts",
    find: "for (const key of keys) add(this.#last.get(key))",
    replace: "for (const key of keys.slice(0, 1)) add(this.#last.get(key))",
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
    title: "A deletePrefix that has deleted the keys of some reads releases later reads, too",
    source: "analysis",
    file: "access/OwnWrites.ts",
    find: "done: () => release(length)",
    replace: "done: () => release(Infinity)",
    test
  },
  {
    id: "MO08",
    title: "A write that fails fast is sent all the same",
    source: "analysis",
    file: "cache/FailFast.ts",
    find: "return () => refusal",
    replace: "return (send(command, () => {}), () => refusal)",
    test
  },
  {
    id: "MO09",
    title: "Calls fail fast after half of the request timeout",
    source: "analysis",
    file: "connect/client/Session.ts",
    find: "absence.update(this.#deadline())",
    replace: "absence.update(this.#deadline(this.#parts.timeoutMillis / 2))",
    test
  },
  {
    id: "MO10",
    title: "Calls do not fail fast while the client has a node without a leader",
    source: "analysis",
    file: "connect/client/Session.ts",
    find: "mode === \"stale\" ? this.#noNode : this.#noLeader",
    replace: "this.#noNode",
    test
  },
  {
    id: "MO11",
    title: "Calls still fail fast after the outage",
    source: "analysis",
    file: "connect/client/Absence.ts",
    find: "    if (isPresent) this.#isLong = false\n",
    replace: "",
    test
  },
  {
    id: "MO12",
    title: "Some writes wait in a known outage",
    source: "analysis",
    file: "cache/Requests.ts",
    find: "=> write(bytes, answer, watched)",
    replace: "=> ownWrites.through(access.write)(bytes, answer, watched)",
    test
  }
]
