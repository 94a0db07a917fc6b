/** The tests of the planted bugs, for any runner. */
const assert = require("node:assert/strict")
const { entry, simulate } = require("raftcache/promise/testing")
const supertest = require("supertest")
const bcrypt = require("bcrypt")
const { scrypt } = require("node:crypto")
const { promisify } = require("node:util")
const { gzip } = require("node:zlib")
const bugs = require("./Bugs.cjs")

/** Number of seeds within which each bug must be found. */
const SEEDS = 50

/**
 * `test` declares a test in the runner. The mended programs run with `mendedSeeds` seeds. `payments`
 * is Payments.mjs, if the runner can import it.
 */
module.exports = (test, mendedSeeds, payments) => {
  test("supertest asks an entry, whose exit ends only its own process", async () => {
    const env = { PORT: "3000", REDIS_URL: "redis://127.0.0.1:6379" }
    const links = await entry("services/links.mjs", { env })
    await simulate({ twice: true }, async (cluster) => {
      cluster.launch("web", links)
      await supertest(await cluster.listening("web")).get("/").expect(200)
      await supertest((_, response) => response.end("own")).get("/").expect("own")
      await cluster.stop("web")
    })
  })
  test("local work runs, and native work is refused when it begins", async () => {
    const race = (work) => simulate({}, ({ sleep }) => Promise.race([work(), sleep(1)]))
    assert.ok(await race(() => promisify(scrypt)("word", "salt", 8).then(promisify(gzip))))
    await assert.rejects(
      race(() => bcrypt.hash("word", bcrypt.genSaltSync())),
      /native work.*Suite/
    )
  })
  const runs = bugs.map(([bug, own]) => [
    bug.name,
    (isMended, options) => simulate({ ...own, ...options }, bug(isMended))
  ])
  for (const [name, run] of [...runs, ...payments ? [["payments", payments.run]] : []]) {
    test(`${name}: a seed finds the bug, and finds it again`, async () => {
      const error = await run(false, { seeds: SEEDS }).then(
        () => assert.fail("not found"),
        (it) => it
      )
      assert.equal(error.code, "ERR_ASSERTION", error.stack)
      const [, seed, events] = /\nSeed (\d+)\.[^]*(The last events[^]*)/.exec(error.message)
      await assert.rejects(
        run(false, { seed: Number(seed) }),
        ({ message }) => message.endsWith(events)
      )
    })
    test(`${name}: the mended program passes, and each run repeats`, async () => {
      await run(true, { seeds: mendedSeeds, twice: true })
    })
  }
}
