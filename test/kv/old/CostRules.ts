/** The old rules for the cost of writes and for the memory limit (OldEntries.test.ts). */
import { OUT_OF_MEMORY } from "../../../src/contract/replies/ErrorTexts.ts"
import { WRITES_TOO_MUCH } from "../../../src/kv/commands/EntryBudget.ts"
import type { Shown } from "../types/Replica.ts"
import type { Replica, Rule } from "./Rule.ts"
import { LONG, LOOP, names, NO_COPY, SETTINGS } from "./Rule.ts"

/** Limits under which an entry can copy a long string once, but not twice. */
const ONE_COPY = { copied: { one: 2_000, others: 500 } }

/** Two edits of a string in one entry, with a request between them. */
const editsAround = (line: string) => (replica: Replica): Shown => {
  replica.run(`set k ${LONG}`)
  replica.multi("setrange k 0 a", line, "setrange k 1 b")
  return replica.run("getrange k 0 1")
}

export const COSTS: Record<string, Rule> = {
  "a write may have any cost": {
    levels: [1, 2],
    limits: NO_COPY,
    run: (replica) => replica.run("setrange k 99 x"),
    results: [100, WRITES_TOO_MUCH]
  },
  "a transaction may have any cost": {
    levels: [1, 2],
    limits: NO_COPY,
    run: (replica) => {
      replica.multi("set a 1", "setrange k 99 x")
      return replica.run("dbsize")
    },
    results: [2, 0]
  },
  "a key has the size of its objects": {
    levels: [2, 3],
    run: (replica) => {
      replica.run("set k v")
      return replica.store.usedBytes
    },
    results: [337, 50]
  },
  "TTL does not end a series of edits": {
    levels: [4, 5],
    limits: ONE_COPY,
    run: editsAround("ttl k"),
    results: ["ab", "ax"]
  },
  // At the levels 5 to 8, the next rule hides this one.
  "an EXPIRE that changes nothing ends a series of edits": {
    levels: [4, 9],
    limits: ONE_COPY,
    run: editsAround("expire k 9 xx"),
    results: ["ax", "ab"]
  },
  "TTL ends a series of edits": {
    levels: [8, 9],
    limits: ONE_COPY,
    run: editsAround("ttl k"),
    results: ["ax", "ab"]
  },
  "a value that equals the key ends a series of edits": {
    levels: [8, 9],
    limits: ONE_COPY,
    run: editsAround("set other k"),
    results: ["ax", "ab"]
  },
  "an edit that extends a string costs a whole copy": {
    levels: [8, 9],
    limits: ONE_COPY,
    run: (replica) => replica.multi("setrange k 999 a", "setrange k 1000 b"),
    results: [[1_000, WRITES_TOO_MUCH], [1_000, 1_001]]
  },
  "the digits of a sum have no cost": {
    levels: [5, 6],
    limits: NO_COPY,
    run: (replica) => replica.run(`incrbyfloat k 1.${"0".repeat(1_500)}1`),
    results: ["1", WRITES_TOO_MUCH]
  },
  "a large write is refused": {
    levels: [6, 7],
    limits: NO_COPY,
    run: (replica) => replica.run("sadd s a b", "sunionstore k s"),
    results: [WRITES_TOO_MUCH, 2]
  },
  "a write may store far beyond the memory limit": {
    levels: [7, 8],
    limits: { excessBytes: 0 },
    run: (replica) => {
      replica.leaveRoom(100)
      return replica.run("setrange k 999 x")
    },
    results: [1_000, OUT_OF_MEMORY]
  },
  "a write is refused for the size of the key that it replaces": {
    levels: [8, 9],
    limits: { excessBytes: 0 },
    run: (replica) => {
      replica.run(`mset k ${LONG} short x`)
      replica.leaveRoom(200)
      return replica.run("bitop not k short")
    },
    results: [OUT_OF_MEMORY, 1]
  },
  "a result is refused for the size of its sources": {
    levels: [8, 9],
    limits: { excessBytes: 0 },
    run: (replica) => {
      replica.run(`sadd s ${names(50)}`, `sadd t ${names(50, "g")}`)
      replica.leaveRoom(200)
      return replica.run("sinterstore k s t")
    },
    results: [OUT_OF_MEMORY, 0]
  },
  "a large write is refused if its sources do not fit again": {
    levels: [8, 9],
    limits: NO_COPY,
    run: (replica) => {
      replica.run("sadd s a b")
      replica.leaveRoom(1)
      return replica.run("sunionstore k s")
    },
    results: [OUT_OF_MEMORY, 2]
  },
  "a transaction is refused for its estimated cost": {
    levels: [8, 9],
    limits: ONE_COPY,
    run: (replica) => {
      replica.run(`set k ${LONG.repeat(3)}`)
      replica.multi("del k", "setbit k 0 1")
      return replica.run("strlen k")
    },
    results: [3_000, 1]
  },
  "a transaction keeps its other writes if one costs too much": {
    levels: [8, 9],
    limits: ONE_COPY,
    run: (replica) => {
      replica.multi(`set k ${LONG.repeat(3)}`, "setbit k 0 1")
      return replica.run("dbsize")
    },
    results: [1, 0]
  },
  "a transaction keeps its other writes if a script is stopped": {
    levels: [8, 9],
    run: (replica) => {
      replica.leaveRoom(10_000)
      replica.settings = SETTINGS
      replica.exec(["setbit", "k", "0", "1"], ["eval", LOOP, "0"])
      return replica.run("dbsize")
    },
    results: [1, 0]
  }
}
