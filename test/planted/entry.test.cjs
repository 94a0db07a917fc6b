/** Jest runs a test in a sandbox with its own modules, which an entry must share. */
const { expect, test } = require("@jest/globals")
const { connect } = require("raftcache/promise")
const { entry, simulate } = require("raftcache/promise/testing")

test("an entry reaches the simulated cluster, and its error has its line", async () => {
  const web = await entry("counter.mts")
  await simulate({ nodes: 1 }, async (cluster) => {
    const error = await cluster.on("web", web).catch((thrown) => thrown)
    expect(error).toBeInstanceOf(Error)
    expect(error.stack).toContain("counter.mts:4:")
    expect(await (await connect(cluster.url)).increment("starts")).toBe(2)
  })
}, 60_000)
