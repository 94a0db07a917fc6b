/**
 * What `INFO stats` counts, compared with what a Redis 7.0 counts for the same commands, each sent
 * right after CONFIG RESETSTAT.
 */
import { afterAll, assert, beforeAll, describe, it } from "@effect/vitest"
import { Effect, Exit, Scope } from "effect"
import * as Conversations from "../conversations/Conversation.ts"
import * as RedisPair from "../conversations/RedisPair.ts"

const FIELDS = [
  "keyspace_hits",
  "keyspace_misses",
  "expired_keys",
  "total_commands_processed",
  "total_net_input_bytes",
  "total_net_output_bytes",
  "total_error_replies"
]

/** The whole database: two strings and a hash. */
const SETTING = ["MSET a 1 b x", "HSET h f 1 g 2"]

/** Each line is sent separately. The requests in a line are separated by semicolons. */
const asked = [
  ..."GET a; GET nope; GET h; GET; nope; MGET a nope b nope; STRLEN a; STRLEN nope".split("; "),
  ..."GETRANGE a 0 1; GETBIT nope 1; BITCOUNT a; LCS a nope; HGET h f; HGET h nope".split("; "),
  ..."HGET nope f; HGETALL h; HLEN nope; HSCAN h 0; HRANDFIELD nope; HKEYS h".split("; "),
  ..."EXISTS a nope a; TYPE a; TYPE nope; TOUCH a nope; OBJECT ENCODING a".split("; "),
  ..."OBJECT ENCODING nope; MEMORY USAGE nope; KEYS *; RANDOMKEY".split("; "),
  ..."TTL a; TTL nope; PTTL a; EXPIRETIME nope; DBSIZE; WATCH a; PING".split("; "),
  ..."SET a 1; SET a 1 GET; SET nope 1 GET; GETSET a 2; GETSET nope 2; GETDEL a".split("; "),
  ..."GETDEL nope; GETEX a; GETEX nope; INCR a; INCR b; INCR nope; APPEND a x; DEL a".split("; "),
  ..."RENAME a c; RENAME nope c; COPY a c; COPY nope c; EXPIRE a 100; PERSIST a".split("; "),
  ..."EXPIRE a -1; SETNX a 1; SETRANGE a 0 x; HSET h f 2; HDEL h f; HINCRBY h f 1".split("; "),
  "MULTI;GET a;GET nope;TTL a;SET a 1;INCR b;EXEC"
]

describe.skipIf(!RedisPair.isInstalled)("INFO stats, compared with Redis", () => {
  const scope = Scope.makeUnsafe()
  let pair: RedisPair.RedisPair

  beforeAll(async () => {
    pair = await Effect.runPromise(Scope.provide(RedisPair.make, scope))
  })

  afterAll(() => Effect.runPromise(Scope.close(scope, Exit.void)))

  const fieldsOf = ({ replies }: Conversations.Heard) => {
    const lines = replies.at(-1)!.text.split("\r\n")
    return lines.filter((line) => FIELDS.includes(line.slice(0, line.indexOf(":"))))
  }

  /** The counts by command and by error, without durations. */
  const countsOf = ({ replies }: Conversations.Heard) =>
    replies.at(-1)!.text.split("\r\n")
      .filter((line) => /^(cmdstat|errorstat)_/.test(line))
      .map((line) => line.replace(/usec=\d+,usec_per_call=[\d.]+,/, ""))
      .toSorted()

  it.each(asked)("counts the same for %s", async (line) => {
    const turns = (client: number, ...lines: ReadonlyArray<string>) =>
      lines.map((each) => ({ client, words: each.split(" ") }))
    const { ours, theirs } = await Conversations.withBoth(pair, {
      protocol: "2",
      turns: [
        ...turns(0, ...SETTING),
        // So that no earlier reply is written after the counters are reset.
        ...turns(1, "PING"),
        ...turns(0, "CONFIG RESETSTAT"),
        ...turns(1, ...line.split(";")),
        ...turns(0, "INFO stats commandstats errorstats")
      ]
    })
    assert.strictEqual(fieldsOf(theirs).length, FIELDS.length)
    assert.deepStrictEqual(fieldsOf(ours).toSorted(), fieldsOf(theirs).toSorted())
    // In a transaction, an error counts for EXEC here, and for the command in Redis.
    if (!line.startsWith("MULTI")) assert.deepStrictEqual(countsOf(ours), countsOf(theirs))
  })
})
