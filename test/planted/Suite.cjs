/** The tests of the planted bugs, for any runner. */
const assert = require("node:assert/strict")
const { simulate } = require("raftcache/promise/testing")
const bugs = require("./Bugs.cjs")

/** Within so many seeds, each bug must be found. */
const SEEDS = 50

/**
 * `test` declares a test in the runner. The mended programs run with `mendedSeeds` seeds. `payments`
 * is Payments.mjs, if the runner can import it.
 */
module.exports = (test, mendedSeeds, payments) => {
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
