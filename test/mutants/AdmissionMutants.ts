/** Bugs in how nodes and clients hold back, reorder and refuse writes in overload. */
import type { Mutant } from "./Mutant.js"

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "OV01",
    title: "A light write passes an earlier write of its connection",
    source: "analysis",
    file: "node/requests/Writes.ts",
    find: "sender?.inLine === 0 &&",
    replace: "sender !== undefined &&",
    test: {
      file: "node/requests/WaitingWrites.test.ts",
      name: "a light write passes the writes of other senders, but not those of its own"
    }
  },
  {
    id: "OV02",
    title: "A write of a bulk load passes those that have stepped aside",
    source: "analysis",
    file: "node/requests/WaitingWrites.ts",
    find: "    this.#stepAside()\n    if (line",
    replace: "    if (line",
    test: {
      file: "node/requests/WaitingWrites.test.ts",
      name: "a bulk load keeps its order, and takes turns with the other writes"
    }
  },
  {
    id: "OV03",
    title: "The substitute of a shed write passes a light write of its client",
    source: "analysis",
    file: "node/requests/Writes.ts",
    find: "while (this.#waiting.hasPassing)",
    replace: "while (false)",
    test: {
      file: "node/requests/WaitingWrites.test.ts",
      name: "a substitute follows the earlier writes of its sender, and gets a new timeout"
    }
  },
  {
    id: "OV04",
    title: "A late write is refused and logged",
    source: "analysis",
    file: "node/requests/Writes.ts",
    find: "return this.#refuse(write, \"Overloaded\")",
    replace:
      "return write.answer(this.#refusal(\"Overloaded\")), this.#number({ ...write, answer: undefined })",
    test: {
      file: "node/requests/WaitingWrites.test.ts",
      name: "a late write is refused, is never sent, and shows as overload for ten seconds"
    }
  },
  {
    id: "OV05",
    title: "A shed copy of a logged write is reported as refused",
    source: "analysis",
    file: "connect/client/Writes.ts",
    find: "if (--write.copies === 0)",
    replace: "if ((write.copies = 0) === 0)",
    test: {
      file: "connect/client/Overload.test.ts",
      name: "gets its real reply if an earlier copy was applied"
    }
  },
  {
    id: "OV06",
    title: "A shed write is refused, and sent again with its command",
    source: "analysis",
    file: "connect/client/Writes.ts",
    find: "=== 0) this.#giveUp(write, OVERLOADED)",
    replace: "=== 0) this.#answer(write, OVERLOADED)",
    test: {
      file: "connect/client/Overload.test.ts",
      name: "is refused at once if it has no other copy, and is not sent again"
    }
  },
  {
    id: "OV07",
    title: "A shed copy counts as failed twice",
    source: "analysis",
    file: "connect/client/Writes.ts",
    find: "    write.isCounted = false\n",
    replace: "",
    test: {
      file: "connect/client/Overload.test.ts",
      name: "stays unknown if an earlier copy may exist, although the node also refuses it"
    }
  },
  {
    id: "OV08",
    title: "A shed write whose reply is lost is invalid",
    source: "analysis",
    file: "connect/client/Writes.ts",
    find: "? SKIPPED : OVERLOADED",
    replace: "? SKIPPED : SKIPPED",
    test: {
      file: "connect/client/Overload.test.ts",
      name: "is repeated if it is an invalidation, even if its reply is lost"
    }
  },
  {
    id: "OV09",
    title: "Admission holds scripts back from a kill",
    source: "analysis",
    file: "node/requests/Writes.ts",
    find: " && !this.#isInLongTrial()",
    replace: "",
    test: {
      file: "node/requests/WaitingWrites.test.ts",
      name: "a long script lets all writes into the log, ahead of a kill"
    }
  },
  {
    id: "OV10",
    title: "A client repeats a long read at another node",
    source: "analysis",
    file: "connect/client/Connection.ts",
    find: "      this.#hasProgressed = true\n",
    replace: "",
    test: {
      file: "connect/client/Overload.test.ts",
      name: "stays with a long read that makes progress, until its timeout"
    }
  },
  {
    id: "OV11",
    title: "A node does not tell of a long read",
    source: "analysis",
    file: "connect/server/ClientConnection.ts",
    find: " || this.isInLongReply",
    replace: "",
    test: {
      file: "connect/server/ClientConnection.test.ts",
      name: "a node tells of progress during a long read, and suspends no timeout"
    }
  },
  {
    id: "OV12",
    title: "A node logs every write, however late",
    source: "analysis",
    file: "node/requests/Writes.ts",
    find: "if (fullness >= 1",
    replace: "if (false",
    test: {
      file: "node/Overload.slow.test.ts",
      name: "works at its capacity and recovers, at 2 times what its disks carry"
    }
  }
]
