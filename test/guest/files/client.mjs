// client.mjs ADDRESSES: a client of `connect` that increments the key "visits" once for each line
// of its input, and prints the line when it has succeeded.
import { createRequire } from "node:module"
import { createInterface } from "node:readline"

const { connect } = createRequire("/usr/local/lib/")("raftcache/promise")
const cache = await connect({ at: process.argv[2], requestTimeout: "5 minutes" })
for await (const line of createInterface({ input: process.stdin })) {
  await cache.increment("visits")
  console.log(`done: ${line}`)
}
await cache.close()
