/**
 * Calls the libraries of Lua in a real Redis 7.0 and in this server, and compares the results and
 * errors byte for byte. RAFTCACHE_REDIS_CONVERSATIONS sets the number of calls of each library, and
 * RAFTCACHE_REDIS_SEED the seed.
 */
import { afterAll, assert, beforeAll, describe, it } from "@effect/vitest"
import { Effect, Exit, Scope } from "effect"
import * as fc from "fast-check"
import { calls, programOf } from "../../kv/lua/library/LibraryCalls.ts"
import { IS_LONG } from "../../Long.ts"
import * as Conversations from "../conversations/Conversation.ts"
import * as RedisPair from "../conversations/RedisPair.ts"

const CALLS = Number(process.env["RAFTCACHE_REDIS_CONVERSATIONS"] ?? (IS_LONG ? 5_000 : 100))
const SEED = Number(process.env["RAFTCACHE_REDIS_SEED"] ?? 1)

const CALLS_AT_ONCE = 100

/** Generous, because a slow machine is not a defect. */
const LIMIT_MILLIS = 60_000 + 20 * CALLS

describe.skipIf(!RedisPair.isInstalled)("the libraries of Lua, compared with Redis", () => {
  const scope = Scope.makeUnsafe()
  let pair: RedisPair.RedisPair

  beforeAll(async () => {
    pair = await Effect.runPromise(Scope.provide(RedisPair.make, scope))
  })

  afterAll(() => Effect.runPromise(Scope.close(scope, Exit.void)))

  it.each(Object.entries(calls))("have the same results and errors: %s", async (_, call) => {
    const all = await fc.sample(call, { numRuns: CALLS, seed: SEED })
    for (let from = 0; from < all.length; from += CALLS_AT_ONCE) {
      const expressions = all.slice(from, from + CALLS_AT_ONCE)
      const requests = expressions.map((expression) => ["EVAL", programOf(expression), "0"])
      const { ours, theirs } = await Conversations.withBoth(pair, Conversations.alone(...requests))
      expressions.forEach((expression, at) => {
        assert.strictEqual(theirs.replies[at]!.mark, "$", `not a valid program: ${expression}`)
        assert.strictEqual(ours.replies[at]!.raw, theirs.replies[at]!.raw, expression)
      })
    }
  }, LIMIT_MILLIS)
})
