/**
 * Sends random conversations to a real Redis 7.0 and to this server, and compares the replies byte
 * for byte. They contain every command that the server lists in its reply to COMMAND.
 * `conversations/Differences.ts` lists the replies that may differ. If the servers disagree, the
 * test prints the shortest conversation that still shows it. RAFTCACHE_REDIS_CONVERSATIONS sets the
 * number of conversations, RAFTCACHE_REDIS_SEED the seed, and RAFTCACHE_REDIS_GROUPS the groups of
 * commands, such as "list,generic".
 */
import { afterAll, assert, beforeAll, describe, it } from "@effect/vitest"
import { Effect, Exit, Scope } from "effect"
import * as Latin1 from "../../../src/base/bytes/Latin1.ts"
import * as Resp from "../../../src/wire/Resp.ts"
import { runs } from "../../Long.ts"
import { counterexampleOf } from "../../Properties.ts"
import { Rng } from "../../raft/Rng.ts"
import * as RespStreams from "../../wire/RespStreams.ts"
import type { Conversation } from "../conversations/Conversation.ts"
import * as Conversations from "../conversations/Conversation.ts"
import * as Differences from "../conversations/Differences.ts"
import * as Disagreement from "../conversations/Disagreement.ts"
import type { Has } from "../conversations/Grammar.ts"
import * as RandomConversation from "../conversations/RandomConversation.ts"
import * as RedisPair from "../conversations/RedisPair.ts"
import type { Reply } from "../conversations/Reply.ts"
import { RawClient } from "../RawClient.ts"

const CONVERSATIONS = Number(process.env["RAFTCACHE_REDIS_CONVERSATIONS"] ?? runs(300))
const SEED = Number(process.env["RAFTCACHE_REDIS_SEED"] ?? 1)

/** Former differences, which a run with more conversations than usual has found. */
const disagreements: ReadonlyArray<ReadonlyArray<ReadonlyArray<string>>> = [
  [["EVAL", "\0", "0"]],
  [["SET", "a", ""], ["BITCOUNT", "a", "-1", "-2", ""]],
  [["WATCH", "a"], ["SET", "a", "1"], ["DEL", "a"], ["MULTI"], ["EXEC"]]
]

/** Generous, because a slow machine is not a defect. */
const LIMIT_MILLIS = 60_000 + 100 * CONVERSATIONS

/** The commands and subcommands in a reply to COMMAND. */
const namesIn = (commands: Reply): ReadonlyArray<string> =>
  commands.items.flatMap(({ items }) => [items[0]!.text, ...namesIn(items.at(-1)!)])

/** Numbers of arguments and bytes that may lie between the limits of the two servers. */
const BETWEEN_LIMITS = /[$*]\d{7,10}\r/

const agree = async (pair: RedisPair.Pair, numRuns: number, has: Has): Promise<void> => {
  const agrees = async (conversation: Conversation) => {
    const { ours, theirs } = await Conversations.withBoth(pair, conversation)
    return Differences.find(conversation.turns, ours, theirs) === undefined
  }
  const drawn = RandomConversation.conversation(has)
  const counterexample = await counterexampleOf(drawn, agrees, { numRuns, seed: SEED })
  if (counterexample === undefined) return
  const said = await Disagreement.describe(pair, counterexample)
  assert.fail(
    `RAFTCACHE_REDIS_SEED=${SEED} RAFTCACHE_REDIS_CONVERSATIONS=${CONVERSATIONS}\n${said}`
  )
}

describe.skipIf(!RedisPair.isInstalled)("two Redis servers", () => {
  it.effect(
    "agree on random conversations, apart from the listed differences",
    () =>
      Effect.gen(function*() {
        const pair = yield* RedisPair.twins
        yield* Effect.promise(() => agree(pair, Math.ceil(CONVERSATIONS / 4), () => true))
      }),
    LIMIT_MILLIS
  )
})

describe.skipIf(!RedisPair.isInstalled)(
  "a conversation with this server, compared with Redis",
  () => {
    const scope = Scope.makeUnsafe()
    let pair: RedisPair.RedisPair
    let ours: ReadonlySet<string>
    let theirs: ReadonlySet<string>

    beforeAll(async () => {
      pair = await Effect.runPromise(Scope.provide(RedisPair.make, scope))
      const heard = await Conversations.withBoth(pair, Conversations.alone(["COMMAND"]))
      ours = new Set(namesIn(heard.ours.replies[0]!))
      theirs = new Set(namesIn(heard.theirs.replies[0]!))
    })

    afterAll(() => Effect.runPromise(Scope.close(scope, Exit.void)))

    it("contains only commands that both servers have", () => {
      assert.deepStrictEqual(RandomConversation.names.filter((name) => !theirs.has(name)), [])
      assert.deepStrictEqual(RandomConversation.names.filter((name) => !ours.has(name)), [])
    })

    it("can contain every command that both have, except those that always differ", () => {
      const drawn = new Set(RandomConversation.names)
      const isContainer = (name: string) => [...ours].some((each) => each.startsWith(`${name}|`))
      const both = [...ours].filter((name) => theirs.has(name) && !isContainer(name))
      assert.deepStrictEqual(
        both.filter((name) => !drawn.has(name)).toSorted(),
        Differences.wholes.toSorted()
      )
    })

    it.each(
      Differences.all.flatMap(({ names, witness, why }) =>
        witness === undefined ? [] : [[names.join(", "), why, witness] as const]
      )
    )("shows the listed difference of %s: %s", async (_, _why, witness) => {
      if (!witness.every(([name]) => ours.has(name!.toLowerCase()))) return
      for (const protocol of ["2", "3"] as const) {
        const conversation = { ...Conversations.alone(...witness), protocol }
        const { ours, theirs } = await Conversations.withBoth(pair, conversation)
        assert.notDeepEqual(ours, theirs)
        assert.isUndefined(Differences.find(conversation.turns, ours, theirs))
      }
    })

    it.each(disagreements)(
      "has the same replies where they once differed: %#",
      async (...turns) => {
        for (const protocol of ["2", "3"] as const) {
          const conversation = { ...Conversations.alone(...turns), protocol }
          const { ours, theirs } = await Conversations.withBoth(pair, conversation)
          assert.deepStrictEqual(ours, theirs)
        }
      }
    )

    it("has the same replies if it is drawn at random", async () => {
      await agree(pair, CONVERSATIONS, (name) => ours.has(name))
    }, LIMIT_MILLIS)

    it("has the same replies if it consists of malformed requests", async () => {
      for (let seed = SEED; seed < SEED + CONVERSATIONS; seed++) {
        const bytes = RespStreams.draw(new Rng(seed))
        // The reply of Redis to a line beyond its limit depends on how much of it arrives at once.
        if (bytes.length > Resp.LINE_LIMIT_BYTES) continue
        // Redis does not find the end of a line after a zero byte, because it searches a C string.
        const said = Latin1.decode(bytes, 0, bytes.length).replaceAll("\0", "\u0001")
        if (BETWEEN_LIMITS.test(said)) continue
        const [ours, theirs] = await Promise.all([
          RawClient.converse(pair.ours, said),
          RawClient.converse(pair.theirs, said)
        ])
        assert.strictEqual(ours, theirs, `RAFTCACHE_REDIS_SEED=${seed}: ${JSON.stringify(said)}`)
      }
    }, LIMIT_MILLIS)
  }
)
