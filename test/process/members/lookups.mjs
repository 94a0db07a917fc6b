// For SmallContainer.slow.test.ts: `node lookups.mjs ADDRESS` looks up 12 MB of names, and stays.
import { connect } from "raftcache/promise"

const cache = await connect({
  at: process.argv[2],
  requestTimeout: 30_000,
  near: { maxBytes: "1mb" }
})
for (let first = 0; first < 3_000; first += 200) {
  await cache.getMany(Array.from({ length: 200 }, (_, at) => `${first + at}`.padEnd(4_000, "x")))
}
console.log("looked up")
