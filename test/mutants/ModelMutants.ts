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
  },
  {
    id: "MO13",
    title: "A call of modify uses a read that began before it",
    source: "analysis",
    file: "cache/Modifications.ts",
    find: "arrival > attempt.upTo || ",
    replace: "",
    test: {
      file: "promise/HotKeys.test.ts",
      name: "a call of modify reads in its own mode, after it has begun"
    }
  },
  {
    id: "MO14",
    title: "The calls of a batch of modify all change the value that was read",
    source: "analysis",
    file: "cache/Modifications.ts",
    find: "value === undefined ? found : { revision, value }",
    replace: "found",
    test
  },
  {
    id: "MO15",
    title: "A batch of modify succeeds although it has conflicted",
    source: "analysis",
    file: "cache/Modifications.ts",
    find: "else if (hasConflict) this.#retry(caller)",
    replace: "else if (false) this.#retry(caller)",
    test
  },
  {
    id: "MO16",
    title: "A call of modify that has timed out stays in its line",
    source: "analysis",
    file: "cache/Modifications.ts",
    find: "    this.#end(caller)\n    if (this.#attempt",
    replace: "    if (this.#attempt",
    test: {
      file: "promise/HotKeys.test.ts",
      name: "a call of modify that has waited for too long has no effect"
    }
  },
  {
    id: "MO17",
    title: "The change of an aborted call is written with its batch",
    source: "analysis",
    file: "cache/Modifications.ts",
    find: " || !isWhole",
    replace: "",
    test: {
      file: "promise/HotKeys.test.ts",
      name: "a client have no effect if they are aborted before their write, even by another change"
    }
  },
  {
    id: "MO18",
    title: "A change runs in the context of another caller",
    source: "analysis",
    file: "cache/Modifications.ts",
    find: "inContext(() => change(stored))",
    replace: "change(stored)",
    test: { file: "promise/HotKeys.test.ts", name: "a client keep their own error and context" }
  },
  {
    id: "MO19",
    title: "Calls of modify take no turns with the retries of transactions",
    source: "analysis",
    file: "cache/Modifications.ts",
    find: "conflicts.join([[this.#key, \"Both\"]], read)",
    replace: "conflicts.join([], read)",
    test: {
      file: "promise/HotKeys.test.ts",
      name: "the retry of modify takes turns with those of transactions on its key"
    }
  },
  {
    id: "MO20",
    title: "A call of modify uses a read in another mode",
    source: "analysis",
    file: "cache/Modifications.ts",
    find: " || caller.mode !== (attempt.mode ?? caller.mode)",
    replace: "",
    test: {
      file: "promise/HotKeys.test.ts",
      name: "a call of modify reads in its own mode, after it has begun"
    }
  }
]
