/** What scripts can call from feature level 8 on, and what the same calls do below it. */
import { describe, expect, it } from "@effect/vitest"
import * as Command from "../../../src/contract/Command.ts"
import * as Levels from "../../../src/contract/Levels.ts"
import { NOT_UNDERSTOOD } from "../../../src/contract/replies/ErrorTexts.ts"
import { defaultTermsAt } from "../../../src/kv/commands/ScriptBudget.ts"
import * as SubscriberCounts from "../../../src/kv/commands/SubscriberCounts.ts"
import { ScriptReplica } from "./ScriptReplica.ts"

const call = (replica: ScriptReplica, line: string) =>
  replica.eval("return redis.pcall(unpack(ARGV))", ...line.split(" "))

const NOT_ALLOWED = "ERR This Redis command is not allowed from script"
const WRONG_ARITY = "ERR Wrong number of args calling Redis command from script"
const INVALID_ID = "ERR Invalid stream ID specified as stream command argument"

describe("a call that came with feature level 8", () => {
  it.each([
    ["ECHO here", "here", NOT_ALLOWED],
    ["ping", "PONG", NOT_ALLOWED],
    ["ping here", "here", NOT_ALLOWED],
    ["ping a b", "ERR wrong number of arguments for 'ping' command", NOT_ALLOWED],
    ["pubsub NUMSUB news", ["news", 0], NOT_ALLOWED],
    ["pubsub channels", NOT_ALLOWED, NOT_ALLOWED],
    ["pubsub", NOT_ALLOWED, NOT_ALLOWED],
    ["zrank z b WITHSCORE", [1, "2.5"], WRONG_ARITY],
    ["zrevrank z b withscore", [0, "2.5"], WRONG_ARITY],
    ["zrank z none withscore", null, WRONG_ARITY],
    ["zrank x b withscores", "ERR syntax error", WRONG_ARITY],
    ["zrank z b withscore 1", "ERR wrong number of arguments for 'zrank' command", WRONG_ARITY],
    ["xread count 5 streams x none + +", [["x", [["2-0", ["f", "2"]]]]], INVALID_ID],
    ["xread streams none +", null, INVALID_ID]
  ])("%s", (line, now, before) => {
    const replica = new ScriptReplica()
    replica.featureLevel = Levels.SUBSCRIBER_COUNTS - 1
    call(replica, "zadd z 1 a 2.5 b")
    for (const id of [1, 2, 3]) call(replica, `xadd x ${id} f ${id}`)
    call(replica, "xdel x 3")
    expect(call(replica, line)).toEqual(before)
    replica.featureLevel++
    expect(call(replica, line)).toEqual(now)
  })

  it("is refused in a transaction below that level, as by older nodes", () => {
    const replica = new ScriptReplica()
    replica.featureLevel = Levels.NEWER_OPTIONS - 1
    expect(replica.exec(["zrank", "z", "a", "withscore"], ["xread", "streams", "x", "+"]))
      .toEqual(["ERR wrong number of arguments for 'zrank' command", INVALID_ID])
  })
})

describe("the subscribers that an entry states", () => {
  const SUBSCRIBERS = { channel: 1, pattern: 2, shard: 4 }
  const stating = () => {
    const replica = new ScriptReplica()
    const subscriberCounts = SubscriberCounts.encode(new Map([["news", SUBSCRIBERS]]))
    replica.settings = { ...defaultTermsAt(replica.featureLevel), subscriberCounts }
    return replica
  }

  it.each([
    ["publish news x", 3],
    ["publish other x", 0],
    ["spublish news x", 4],
    ["pubsub numsub news other", ["news", 1, "other", 0]],
    ["pubsub shardnumsub news", ["news", 4]]
  ])("answer %s", (line, reply) => expect(call(stating(), line)).toEqual(reply))

  it("do not outlast the entry", () => {
    const replica = stating()
    call(replica, "publish news x")
    replica.settings = undefined
    expect(call(replica, "publish news x")).toBe(0)
  })

  it("are not understood below their feature level", () => {
    const replica = stating()
    replica.featureLevel = Levels.SUBSCRIBER_COUNTS - 1
    expect(call(replica, "publish news x")).toBe(NOT_UNDERSTOOD)
  })

  it("take bounded room, however many arguments a script has", () => {
    const long = "x".repeat(SubscriberCounts.NAME_LIMIT_BYTES + 1)
    const args = Array.from({ length: 10_000 }, (_, at) => `channel ${at}`)
    const names = [...SubscriberCounts.namesIn([Command.words("eval", "", "0", long, ...args)])]
    expect(names).toEqual(args.slice(0, SubscriberCounts.WORDS_LIMIT - 1))
    expect(SubscriberCounts.encode(new Map(names.map((name) => [name, SUBSCRIBERS])))!.length)
      .toBeLessThan(2 * SubscriberCounts.NAMES_LIMIT_BYTES)
  })
})
