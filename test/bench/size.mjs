/**
 * `npm run bench -- size`: compares the measured memory of keys with the size that the store counts
 * for them (src/kv/values/Size.ts), for several kinds of keys. Each kind is measured in its own
 * process, with commands that are decoded as from the log.
 *
 *   npm run bench -- size [--keys N]
 */
import { execFileSync } from "node:child_process"
import { parseArgs } from "node:util"
import * as Command from "../../src/contract/Command.ts"
import * as Machine from "../../src/kv/Machine.ts"
import { Store } from "../../src/kv/store/Store.ts"
import * as FeatureLevel from "../../src/raft/FeatureLevel.ts"
import * as Proposal from "../../src/wire/Proposal.ts"
import { used } from "./Heap.mjs"

const { values } = parseArgs({
  options: { keys: { type: "string", default: "1000000" }, kind: { type: "string" } }
})
const count = Number(values.keys)

/** The command, or the commands, that create key number `at`, for each kind. */
const KINDS = {
  "string of 8 bytes": (at) => ["set", `key:${at}`, "v".repeat(8)],
  "string of 64 bytes": (at) => ["set", `key:${at}`, "v".repeat(64)],
  "string of 256 bytes": (at) => ["set", `key:${at}`, "v".repeat(256)],
  "string of 1,024 bytes": (at) => ["set", `key:${at}`, "v".repeat(1024)],
  "string of 256 bytes with a TTL": (at) => ["set", `key:${at}`, "v".repeat(256), "px", "9999"],
  "hash of 1 field of 8 bytes": (at) => ["hset", `key:${at}`, "field", "v".repeat(8)],
  "hash of 10 fields of 8 bytes": (at) => [
    "hset",
    `key:${at}`,
    ...Array.from({ length: 10 }, (_, field) => [`field:${field}`, "v".repeat(8)]).flat()
  ],
  "one hash, a field of 8 bytes each": (at) => ["hset", "key", `field:${at}`, "v".repeat(8)],
  "the same, each field with a TTL": (at) => [
    ["hset", "key", `field:${at}`, "v".repeat(8)],
    ["hpexpire", "key", `${9_999 + at}`, "fields", "1", `field:${at}`]
  ]
}

const measure = async (kind) => {
  const store = new Store()
  const session = { client: "0123456789abcdef", epoch: 1 }
  const before = used()
  for (let at = 1; at <= count; at++) {
    for (const words of [KINDS[kind](at)].flatMap((all) => Array.isArray(all[0]) ? all : [all])) {
      const command = Command.encodeCall(Command.words(...words))
      const entry = Proposal.encode({ ...session, sequence: at, command })
      Machine.apply(store, Proposal.decode(entry).command, at, FeatureLevel.NEWEST)
    }
  }
  const after = used()
  const each = (bytes) => String(Math.round(bytes / count)).padStart(8)
  console.log(
    `${kind.padEnd(36)}${each(after.counted - before.counted)}${each(after.rss - before.rss)}` +
      each(store.usedBytes)
  )
}

if (values.kind !== undefined) {
  await measure(values.kind)
} else {
  console.log(`bytes per key, with ${count} keys    heap, buffers     rss counted`)
  for (const kind of Object.keys(KINDS)) {
    const self = import.meta.filename
    const args = ["--expose-gc", "--max-old-space-size=8192", self, "--keys", values.keys]
    execFileSync(process.execPath, [...args, "--kind", kind], { stdio: "inherit" })
  }
}
