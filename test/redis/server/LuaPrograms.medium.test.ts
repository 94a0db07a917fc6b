/**
 * Runs programs of Lua in a real Redis 7.0 and in this server, and compares the replies byte for
 * byte. RAFTCACHE_REDIS_CONVERSATIONS sets the number of random programs, and RAFTCACHE_REDIS_SEED
 * the first seed.
 */
import { afterAll, assert, beforeAll, describe, it } from "@effect/vitest"
import { Effect, Exit, Scope } from "effect"
import * as PseudoRandom from "../../../src/base/PseudoRandom.ts"
import { examples, PRELUDE } from "../../kv/lua/Examples.ts"
import { damaged, randomProgram } from "../../kv/lua/RandomProgram.ts"
import { runs } from "../../Long.ts"
import * as Conversations from "../conversations/Conversation.ts"
import * as RedisPair from "../conversations/RedisPair.ts"

const PROGRAMS = Number(process.env["RAFTCACHE_REDIS_CONVERSATIONS"] ?? runs(200))
const SEED = Number(process.env["RAFTCACHE_REDIS_SEED"] ?? 1)

/** Generous, because a slow machine is not a defect. */
const LIMIT_MILLIS = 60_000 + 100 * PROGRAMS

describe.skipIf(!RedisPair.isInstalled)("programs of Lua, compared with Redis", () => {
  const scope = Scope.makeUnsafe()
  let pair: RedisPair.RedisPair

  beforeAll(async () => {
    pair = await Effect.runPromise(Scope.provide(RedisPair.make, scope))
  })

  afterAll(() => Effect.runPromise(Scope.close(scope, Exit.void)))

  const agree = async (requests: ReadonlyArray<Conversations.Words>, hint = ""): Promise<void> => {
    const conversation = Conversations.alone(...requests, ["SCRIPT", "FLUSH"])
    const { ours, theirs } = await Conversations.withBoth(pair, conversation)
    requests.forEach((words, at) =>
      assert.strictEqual(ours.replies[at]!.raw, theirs.replies[at]!.raw, hint + words.join(" "))
    )
  }

  it("have the same replies if they are the examples", () =>
    agree(Object.values(examples).flat().map(([program]) => ["EVAL", PRELUDE + program, "0"])))

  it("have the same replies if they are random, and the same errors of syntax", async () => {
    for (let seed = SEED; seed < SEED + PROGRAMS; seed++) {
      const draw = PseudoRandom.from(PseudoRandom.mix(seed))
      const program = randomProgram(draw)
      // A damaged program is not run: it may never end, or raise a table, which crashes Redis 7.0.
      await agree(
        [["EVAL", program, "0"], ["SCRIPT", "LOAD", damaged(program, draw)]],
        `RAFTCACHE_REDIS_SEED=${seed}: `
      )
    }
  }, LIMIT_MILLIS)
})
