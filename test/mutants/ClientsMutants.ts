/**
 * Bugs in sessions, replies, and the shell around the Raft core.
 */
import type { Mutant } from "./Mutant.ts"

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "X01",
    title: "A retried write is applied twice",
    source: "hashicorp/raft#142, rabbitmq/ra#145",
    file: "base/Session.ts",
    find: `  if (sequence <= row.last) return "Duplicate"
`,
    replace: ""
  },
  {
    id: "X02",
    title: "A write is applied before an earlier one that was lost",
    source: "analysis",
    file: "base/Session.ts",
    find: `  if (sequence > row.last + 1) return "Gap"
`,
    replace: ""
  },
  {
    id: "X03",
    title: "A write from before a node's restart is applied late",
    source: "analysis",
    file: "base/Session.ts",
    find: `    row.epoch = epoch
    row.last = 0
  } else if (epoch < row.epoch) {
    return "Stale"
  }`,
    replace: `    row.epoch = epoch
    row.last = 0
  }`,
    test: {
      file: "base/Session.test.ts",
      name: "starts again with a higher epoch, and then ignores lower ones"
    }
  },
  {
    id: "X04",
    title: "A restarted node continues the session from before the restart",
    source: "analysis",
    file: "base/Session.ts",
    find: `    row.epoch = epoch
    row.last = 0
`,
    replace: `    row.epoch = epoch
`
  },
  {
    id: "X06",
    title: "A node opens the same session at every start",
    source: "etcd-io/etcd#3587",
    file: "node/log/WriteAheadLog.ts",
    find: "yield* DataFolder.countStart(corrected, mayLackEntries)",
    replace: "(yield* DataFolder.countStart({ ...corrected, start: 0 }, mayLackEntries))"
  },
  {
    id: "X07",
    title: "The state machine reads the local clock",
    source: "analysis",
    file: "kv/types/string/commands/StringSetCommands.ts",
    find: "(condition === undefined ||\n",
    replace: "(condition === undefined || performance.now() % 0.002 < 0.001 ||\n"
  },
  {
    id: "X08",
    title: "Writes that another node forwarded skip the session check",
    source: "etcd-io/etcd#3587, #4691",
    file: "node/Applier.ts",
    find: `    if (Session.admit(this.#sessions, proposal) !== "Apply") return`,
    replace: `    if (
      client === this.#own.client && Session.admit(this.#sessions, proposal) !== "Apply"
    ) return`
  },
  {
    id: "X09",
    title: "A restarted node takes replies to its earlier writes for its own",
    source: "analysis",
    file: "node/Applier.ts",
    find: "client === this.#own.client && epoch === this.#own.epoch",
    replace: "client === this.#own.client"
  },
  {
    id: "X10",
    title: "A write that was lost on the way to the leader is never resent",
    source: "analysis",
    file: "node/requests/Forwarding.ts",
    find: "now < this.#retryAt",
    replace: "true"
  },
  {
    id: "X11",
    title: "A write that may still be applied is reported as refused",
    source: "analysis",
    file: "node/requests/SessionWrites.ts",
    find: `    answer({ _tag: "UnknownOutcome" })`,
    replace: `    answer({ _tag: "Refused", reason: "NoLeader" })`
  },
  {
    id: "X12",
    title: "A write is reported done when it is sent",
    source: "analysis",
    file: "node/requests/SessionWrites.ts",
    find: "proposal, answer, before,",
    replace:
      "proposal, answer: void answer?.({ _tag: \"Done\", answer: new Uint8Array(0), index: 0 }), before,"
  },
  {
    id: "X13",
    title: "A write that is given up leaves a gap in its session",
    source: "analysis",
    file: "node/requests/SessionWrites.ts",
    find: `    write.answer = undefined
    write.proposal`,
    replace: "    this.#writes.take(sequence)\n    write.answer = undefined\n    write.proposal"
  },
  {
    id: "X14",
    title: "Applied writes are resent again and again",
    source: "analysis",
    file: "node/requests/SessionWrites.ts",
    find: "    this.#cursor = Math.max(this.#cursor, this.#first)\n",
    replace: ""
  },
  {
    id: "X17",
    title: "A leader appends commands that its log already contains",
    source: "analysis",
    file: "node/requests/OwnProposals.ts",
    find: `    if (verdict === "Apply") this.#waiting.add(ref, { from, position })
    return verdict`,
    replace: `    if (verdict !== "Apply" && verdict !== "Duplicate") return verdict
    this.#waiting.add(ref, { from, position })
    return "Apply"`
  },
  {
    id: "X18",
    title: "Each peer gets only the first message of a turn",
    source: "analysis",
    file: "node/Outbox.ts",
    find: `    else messages.push(message)
`,
    replace: `    else messages.length = 1
`
  },
  {
    id: "X20",
    title: "The timer of a node fires only once",
    source: "analysis",
    file: "node/Ticker.ts",
    find: "      isArmed = false\n      wake(",
    replace: "      wake("
  },
  {
    id: "X22",
    title: "Writes wait forever on a node without a leader",
    source: "analysis",
    file: "node/requests/Writes.ts",
    find: "boolean => this.#deadlineOf(write) <= this.#now",
    replace: "boolean => this.#deadlineOf(write) <= -this.#now"
  },
  {
    id: "X24",
    title: "Only the first entries of a batch are applied",
    source: "analysis",
    file: "node/Applier.ts",
    find: `    for (const entry of entries) {
`,
    replace: `    for (const entry of entries.slice(0, 8)) {
`
  },
  {
    id: "X25",
    title: "A leader skips committed commands of other nodes",
    source: "analysis",
    file: "node/Applier.ts",
    find: `    const applied = command === undefined
`,
    replace: `    if (client !== this.#own.client && sequence % 64 === 0) return undefined
    const applied = command === undefined
`
  },
  {
    id: "X26",
    title: "A write that is given up is replaced under the wrong sequence number",
    source: "analysis",
    file: "node/requests/SessionWrites.ts",
    find: "write.proposal = this.#encode(sequence, undefined)",
    replace: "write.proposal = this.#encode(sequence + 1, undefined)"
  },
  {
    id: "X27",
    title: "Nodes whose names begin alike are taken for the same node",
    source: "analysis",
    file: "wire/Proposal.ts",
    find: "  for (let at = 0; at < CLIENT_BYTES; at++) {\n    if (lastClient",
    replace: "  for (let at = 0; at < 1; at++) {\n    if (lastClient"
  },
  {
    id: "X28",
    title: "A full ring buffer overwrites its oldest item",
    source: "analysis",
    file: "base/SequenceMap.ts",
    find: "    if (this.#tail - this.#head === this.#items.length) this.#grow()\n",
    replace: ""
  }
]
