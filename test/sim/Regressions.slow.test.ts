import { assert, describe, it } from "@effect/vitest"
import { Either } from "effect"
import { readFileSync } from "node:fs"
import * as Applications from "../../src/sim/Applications.js"
import * as Swarm from "../../src/sim/faults/Swarm.js"
import * as Replay from "../../src/sim/report/Replay.js"
import * as Simulation from "../../src/sim/Simulation.js"
import { IS_LONG } from "../Long.js"
import { turn } from "../Turn.js"

/**
 * Seeds that have found a bug in the program or in the simulator. Scenarios have changed since, so
 * the oldest seeds run different ones now. Other tests check the same behaviour of the program
 * directly.
 */
const regressions: ReadonlyArray<readonly [what: string, seeds: ReadonlyArray<number>]> = [
  [
    "a granted read was never answered if its node made no more progress",
    [28, 195]
  ],
  [
    "a node that was killed during its shutdown was restarted outside of an event",
    [4275]
  ],
  [
    "a client of several removed nodes was reported as unanswered",
    [4664]
  ],
  [
    "leadership was transferred to a node that was being removed",
    [6024]
  ],
  [
    "only a learner that another node already counted as a voter could be elected",
    [12369]
  ],
  [
    "a learner that had been elected remained the leader forever",
    [2067]
  ],
  [
    "a key that expired at the end of the idle phase was taken for activity",
    [295]
  ],
  [
    "a leader proposed its clock so often that it never accepted a forwarded write",
    [2902]
  ],
  [
    "a node that was removed while its disk stalled did not answer pending requests",
    [239]
  ],
  [
    "lost votes of a minimal majority were counted as too many elections",
    [4125]
  ],
  [
    "a delayed transfer request arrived during the idle phase",
    [6621]
  ],
  [
    "each resent write caused a clock entry, and the log grew forever",
    [11555]
  ],
  [
    "the model did not accept a number with a plus sign",
    [5339, 6226]
  ],
  [
    "a clock entry before a delayed write extended that write's deadline",
    [102045]
  ],
  [
    "the simulator forgot a membership change from before the feature level was raised",
    [111591]
  ],
  [
    "elections because of a restart were counted as too many elections",
    [100811]
  ],
  [
    "the model counted the cost of a string twice after a refused COPY",
    [262458755]
  ],
  ["the model finds no bit if BITPOS gets positions in the wrong order", [86_915_599]],
  ["a removed node with an older version was sent the next feature level", [7802]],
  ["the answer to a read was checked against the start of a later attempt", [8151, 9159, 9606]],
  ["a node that joined with an older version was expected to accept the log", [700_609]],
  ["a program that waited for a lease on a removed node was expected to end", [707_414]],
  ["a cancelled timer let the time jump ahead", [722_987]],
  ["a leader that had stepped down was expected to begin its snapshot at once", [730_076]],
  ["each restart of a snapshot transfer queued all of its chunks again", [748_704]],
  ["a feature level that was raised in the final idle period counted as a failure", [777_703]],
  ["the model refused no more reads after a SCAN with an invalid COUNT", [220_443_687]],
  ["the model rounded the reset of a rate limit whose key has no TTL", [900_646]],
  ["a client acted on a refusal from a connection that had broken", [901_014]]
]

/** Takes longer than all others together, because its nodes exchange very many messages. */
const slow: typeof regressions = [["a complete snapshot was sent again and again", [110936]]]

describe("a bug that the simulator has found does not return:", () => {
  it.each([...regressions, ...IS_LONG ? slow : []])("%s", async (_, seeds) => {
    for (const seed of seeds) {
      await turn()
      assert.strictEqual(Simulation.run(Swarm.draw(seed)).violation?.message, undefined)
    }
  })

  it.each(
    [
      ["a waiter's timeout was judged by the store of a node that was behind", "types", 920_107],
      ["clients sent their writes again faster than the log took them", "clients", 225_610_955],
      ["a subscriber was not told that a snapshot had skipped its messages", "redis", 7],
      ["the answer of a follower was overlooked after the leader had refused it", "types", 550_451],
      ["a request behind two long scripts was given time for only one", "redis", 2_103_163],
      ["a write of a failed process reached the disk after the next start", "clients", 2_101_198],
      ["requests had no timeout while the disk hung before a verdict", "clients", 6_400_087],
      ["a member released a claim in the final idle period", "clients", 6_400_050],
      ["late acknowledgements delayed the proof of an old copy", "cache", 6_500_666],
      ["a peer got no checkups after a late introduction of its old process", "cache", 291],
      ["the vote of a wiped node, which all refuse, counted against a lease", "types", 77_417_287]
    ] as const
  )("%s", (_, name, seed) => {
    const application = Applications.byName[name]
    const { violation } = Simulation.run(Swarm.draw(seed, { application }))
    assert.strictEqual(violation?.message, undefined)
  })

  // Seed 1000062, shrunk. A file keeps its scenario when seeds draw others.
  it("a removed node with an older version was taken for stopped after a lost message", () => {
    const file = new URL("report/replays/removed-older-node.json", import.meta.url)
    const { decisions, scenario } = Either.getOrThrow(Replay.decode(readFileSync(file, "utf8")))
    assert.strictEqual(Simulation.run(scenario, { decisions }).violation?.message, undefined)
  })
})
