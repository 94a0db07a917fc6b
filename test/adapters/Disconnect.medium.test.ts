/** When a real process ends whose store for Keyv was disconnected. It runs the built package. */
import { execFile } from "node:child_process"
import { promisify } from "node:util"
import { expect, it } from "vitest"
import { serve } from "../entrypoints/Connected.ts"
import { freePorts } from "../process/Cluster.ts"

/** `idle` waits without holding the process. If nothing else does, the process exits with 13. */
const run = async (open: string, work: string) => {
  const script = `
    import { setTimeout as sleep } from "node:timers/promises"
    import { KeyvStore } from "raftcache/keyv"
    import { connect, openMemory } from "raftcache/promise"
    const [cache, idle] = [await ${open}, () => sleep(300, "value", { ref: false })]
    const store = new KeyvStore(cache)
    const disconnect = () => store.disconnect().then(() => sleep(200))
    ${work}`
  const words = ["--input-type=module", "--eval", script]
  const options = { cwd: import.meta.dirname, timeout: 60_000 }
  return (await promisify(execFile)(process.execPath, words, options)).stderr
}

it.each(Object.entries({
  "calls": `await store.set("a", "1"); await store.get("a")`,
  "a lease": `await cache.lease.hold("a", idle, { ttl: "1h" })`,
  "a subscription":
    `const own = await cache.messages.channel("a").subscribe(); await idle().then(own.close)`,
  "a stream": `for await (const _ of cache.keys.changes("a")) if (await idle()) break`,
  "a load": `await cache.cached({ prefix: "p:", ttl: "1h", maxWait: "1h", load: idle }).get(1)`,
  "close": `await store.set("a", "1"); await sleep(200); await cache.close()`
}))("a process waits for %s, and then ends", async (_, work) => {
  const open = `connect({ at: "${await serve()}", requestTimeout: "1h" })`
  expect(await run(open, `await idle(); await disconnect(); ${work}`)).toBe("")
})

it("a process reports its unsent invalidations, and then ends", async () => {
  const open = `connect({ at: "127.0.0.1:${await freePorts(
    1
  )}", wait: false, requestTimeout: 300 })`
  expect(await run(open, `await store.delete("a").catch(disconnect)`)).toMatch(
    /may not have been invalidated/
  )
})

it("a node keeps its process alive", async () => {
  expect(await run("openMemory()", "await disconnect(); await idle(); await cache.close()")).toBe(
    ""
  )
})
