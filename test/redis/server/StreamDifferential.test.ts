/**
 * Compares long conversations about streams with Redis 7.0. Those of
 * RedisConversations.medium.test.ts are too short to give a consumer group a history, on which its
 * counters and its lag depend.
 */
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as fc from "fast-check"
import { runs } from "../../Long.ts"
import { counterexampleOf } from "../../Properties.ts"
import type { Conversation } from "../conversations/Conversation.ts"
import * as Conversations from "../conversations/Conversation.ts"
import * as Differences from "../conversations/Differences.ts"
import * as Disagreement from "../conversations/Disagreement.ts"
import { maybe, options, phrase, some, texts } from "../conversations/Grammar.ts"
import * as RedisPair from "../conversations/RedisPair.ts"

const CONVERSATIONS = Number(process.env["RAFTCACHE_REDIS_CONVERSATIONS"] ?? runs(20))

const key = texts("x")
const id = fc.nat(12).map((sequence) => `1-${sequence}`)
const count = texts("1", "2", "5")
const group = texts("g", "g", "h")
const consumer = texts("c", "d")
const idle = texts("0", "100000000")
const progress = phrase(fc.oneof(id, texts("0", "$")), maybe(phrase("ENTRIESREAD", count)))
const claiming = options(
  phrase("FORCE"),
  phrase("JUSTID"),
  phrase("TIME", "1000"),
  phrase("RETRYCOUNT", count),
  phrase("LASTID", id)
)

const request = fc.oneof(
  { arbitrary: phrase("XADD", key, "1-*", consumer, count), weight: 5 },
  {
    arbitrary: phrase(
      phrase("XREADGROUP", "GROUP", group, consumer),
      options(phrase("COUNT", count), phrase("COUNT", "1", "NOACK")),
      "STREAMS",
      fc.oneof(phrase(key, ">"), phrase(key, id), phrase(key, key, ">", texts("0", ">")))
    ),
    weight: 4
  },
  phrase("XDEL", key, id),
  phrase("XTRIM", key, fc.oneof(phrase("MAXLEN", texts("0", "3", "8")), phrase("MINID", id))),
  phrase("XSETID", key, id, options(phrase("ENTRIESADDED", count), phrase("MAXDELETEDID", id))),
  phrase("XACK", key, group, some(id)),
  phrase("XCLAIM", key, group, consumer, idle, some(id), claiming),
  phrase("XAUTOCLAIM", key, group, consumer, idle, id, "COUNT", count, maybe(phrase("JUSTID"))),
  phrase(
    "XPENDING",
    key,
    group,
    maybe(phrase("IDLE", idle)),
    id,
    "+",
    count,
    maybe(phrase(consumer))
  ),
  fc.oneof(phrase("XPENDING", key, group), phrase("XINFO", "CONSUMERS", key, group)),
  phrase("XGROUP", texts("CREATE", "SETID"), key, group, progress),
  fc.oneof(
    phrase("XGROUP", texts("CREATECONSUMER", "DELCONSUMER"), key, group, consumer),
    phrase("XGROUP", "DESTROY", key, texts("h"))
  )
)

const CREATE = ["XGROUP", "CREATE", "x", "g", "0", "MKSTREAM"]
const DESCRIBE = ["XINFO", "STREAM", "x", "FULL"]

const conversation: fc.Arbitrary<Conversation> = fc.record({
  protocol: fc.constantFrom("2" as const, "3" as const),
  turns: fc.array(request, { maxLength: 60, size: "max" }).map((requests) =>
    [CREATE, ...requests].flatMap((words) => [{ client: 0, words }, { client: 0, words: DESCRIBE }])
  )
})

describe.skipIf(!RedisPair.isInstalled)("a stream with consumer groups", () => {
  it.live(
    "has the same replies, events and state as in Redis after each request",
    () =>
      Effect.gen(function*() {
        const pair = yield* RedisPair.make
        const agrees = async (drawn: Conversations.Conversation) => {
          const { ours, theirs } = await Conversations.withBoth(pair, drawn)
          return Differences.find(drawn.turns, ours, theirs) === undefined
        }
        const counterexample = yield* Effect.promise(() =>
          counterexampleOf(conversation, agrees, { numRuns: CONVERSATIONS, seed: 1 })
        )
        if (counterexample === undefined) return
        assert.fail(yield* Effect.promise(() => Disagreement.describe(pair, counterexample)))
      }),
    60_000 + 1_000 * CONVERSATIONS
  )
})
