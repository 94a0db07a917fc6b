/** Tests a compiled service without esbuild, and shares a module with it by path. */
import assert from "node:assert/strict"
import { writeFileSync } from "node:fs"
import { entry, simulate } from "raftcache/promise/testing"
import { outbox } from "./Outbox.js"

export const run = async (): Promise<void> => {
  writeFileSync("template.txt", "Order NUMBER")
  const file = new URL("./Server.js", import.meta.url)
  const server = await entry(file, { shared: ["./dist/Outbox.js"] })
  await simulate({ seeds: 1, faults: [] }, async (cluster) => {
    outbox.length = 0
    cluster.launch("web", server)
    const response = await fetch(await cluster.listening("web", 3000))
    assert.equal(await response.text(), "sent")
  })
  assert.deepEqual(outbox, ["Order 1"])
}
