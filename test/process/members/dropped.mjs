// For EntryMemory.slow.test.ts: prints the error of a write whose reply has 160 MB.
import { openMemory } from "raftcache/promise"

const cache = await openMemory()
await cache.command(["SET", "k", "v".repeat(16_000)])
await cache.command(["RPUSH", "l", ...Array(10_000).fill("k")])
await cache.command(["SORT", "l", "ALPHA", "GET", "*"])
  .catch(({ code, message }) => console.log(`${code}: ${message}`))
await cache.close()
