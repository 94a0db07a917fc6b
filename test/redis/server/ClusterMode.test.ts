/**
 * With `--cluster-mode no`, this server answers requests about a cluster as a Redis without cluster
 * support does.
 */
import { afterAll, assert, beforeAll, describe, it } from "@effect/vitest"
import { Effect, Exit, Scope } from "effect"
import * as Conversations from "../conversations/Conversation.ts"
import * as RedisPair from "../conversations/RedisPair.ts"

/** Sent on one connection, in order. */
const conversations = [
  "CLUSTER; CLUSTER NODES; CLUSTER SLOTS; CLUSTER INFO; CLUSTER MYID; CLUSTER KEYSLOT a",
  "CLUSTER SHARDS; CLUSTER HELP; CLUSTER MEET a 1; CLUSTER REPLICAS x; CLUSTER NOPE",
  "CLUSTER NODES x; CLUSTER KEYSLOT; READONLY; READWRITE; ASKING; READONLY x",
  "MULTI; READONLY; CLUSTER NODES; CLUSTER MEET a 1; ASKING; SET a 1; EXEC",
  "MULTI; CLUSTER NOPE; EXEC",
  "INFO cluster; CONFIG GET cluster-enabled; COMMAND INFO readonly asking",
  // What StackExchange.Redis sends on a new connection, except for requests whose replies always
  // differ.
  "CONFIG GET timeout; CONFIG GET databases; INFO cluster; CLUSTER NODES; MGET a b"
]

describe.skipIf(!RedisPair.isInstalled)(
  "a server without cluster mode, compared with Redis",
  () => {
    const scope = Scope.makeUnsafe()
    let pair: RedisPair.RedisPair

    beforeAll(async () => {
      pair = await Effect.runPromise(
        Scope.provide(RedisPair.makeWith({ clusterMode: false }), scope)
      )
    })

    afterAll(() => Effect.runPromise(Scope.close(scope, Exit.void)))

    it.each(conversations)("gives the same replies to %s", async (lines) => {
      const said = Conversations.alone(...lines.split("; ").map((line) => line.split(" ")))
      const { ours, theirs } = await Conversations.withBoth(pair, said)
      const shown = ({ replies }: Conversations.Heard) => replies.map(({ raw }) => raw)
      assert.deepStrictEqual(shown(ours), shown(theirs))
    })
  }
)
