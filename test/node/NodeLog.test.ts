import { assert, describe, it } from "@effect/vitest"
import { Effect, Logger, References } from "effect"
import { NodeLog } from "../../src/node/NodeLog.ts"
import type { Configuration } from "../../src/raft/Configuration.ts"
import * as Configurations from "../../src/raft/Configuration.ts"
import { follower } from "../raft/Fixtures.ts"

type Note = Parameters<NodeLog["report"]>[1]

/** The lines that one node logs at level info and above. */
const linesOf = (...notes: ReadonlyArray<Note>) =>
  Effect.gen(function*() {
    const lines: Array<string> = []
    const logger = Logger.make(({ message }) => void lines.push(String(message)))
    const log = new NodeLog()
    yield* Effect.forEach(notes, (note) => log.report(follower(), note)).pipe(
      Effect.provide(Logger.layer([logger])),
      Effect.provideService(References.MinimumLogLevel, "Info")
    )
    return lines
  })

const committed = (configuration: Configuration): Note => ({
  _tag: "ConfigurationChanged",
  configuration,
  isCommitted: true
})

const becameFollower: Note = { _tag: "BecameFollower", term: 2, why: "n2 is in term 2" }

describe("the log of a node", () => {
  it.effect("reports the end of a leadership only for a node that was the leader", () =>
    Effect.gen(function*() {
      assert.deepStrictEqual(yield* linesOf(becameFollower), [])
      const lines = yield* linesOf(
        { _tag: "BecameLeader", term: 1 },
        becameFollower,
        { _tag: "LeaderKnown", term: 2, leader: "n2" },
        { ...becameFollower, term: 3 }
      )
      assert.deepStrictEqual(lines, [
        "is now the leader",
        "is no longer the leader: n2 is in term 2",
        "this node accepts n2 as leader"
      ])
    }))

  it.effect("reports when a learner gets its vote", () =>
    Effect.gen(function*() {
      const three = Configurations.bootstrap(["n1", "n2", "n3"])
      const lines = yield* linesOf(
        committed({ ...three, index: 5, learners: ["n4"] }),
        committed({ ...three, index: 9, voters: [...three.voters, "n4"] })
      )
      assert.deepStrictEqual(lines, [
        "members are now n1 n2 n3, learning: n4 (entry 5, feature level 1)",
        "n4 has caught up, and now has a vote",
        "members are now n1 n2 n3 n4 (entry 9, feature level 1)"
      ])
    }))

  it.effect("says why leadership was not handed over", () =>
    Effect.gen(function*() {
      const abandoned = {
        _tag: "TransferAbandoned",
        term: 1,
        to: "n2",
        why: "Unreachable"
      } as const
      assert.deepStrictEqual(yield* linesOf(abandoned), [
        "could not transfer leadership to n2: it does not answer"
      ])
    }))
})
