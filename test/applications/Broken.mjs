const SHOP = "test/process/Service.slow.test.ts: the shop"
const BANK = "test/process/StateMachine.slow.test.ts: the bank"

const guidesWith = (effect) =>
  [
    "cache-a-database",
    "from-a-redis-client",
    "keys-and-values",
    "locks",
    "messages-and-changes",
    "recipes",
    "state-machine",
    "transactions"
  ].map((page) => `test/docs/Guides.medium.test.ts: with ${effect} docs/guides/${page}.md succeeds`)

/**
 * The programs of the last release's manual that the working tree breaks on purpose. Each is
 * `{ program, action }`: the name that `.ci/long released` prints for it, and a quotation of its
 * required action in the changelog.
 */
export const BROKEN = [
  ...[
    // `runMain` of Effect 4 exits with 130 after SIGTERM.
    "test/process/Embedding.slow.test.ts: README.md: app.mjs, with the packed project in an " +
    "empty folder runs as a cluster of three processes that share a counter",
    ...guidesWith("effect"),
    `${SHOP} loses no acknowledged order when the process of the leader is killed`,
    `${SHOP} serves customers in all processes, and stops while they are connected`,
    `${BANK} keeps its invariants when the process of the leader is killed`,
    `${BANK} keeps its invariants on simulated clusters`,
    "docs/examples/service/Shop.test.mjs"
  ].map((program) => ({
    program,
    action: "Programs with Effect 3 must move to Effect 4.2 or later."
  })),
  ...guidesWith("effect-4").map((program) => ({
    program,
    action: "Import `raftcache` for `raftcache/effect4`, and `raftcache/testing` for " +
      "`raftcache/effect4/testing`."
  }))
]
