/**
 * Old logs are replayed at their feature levels, which the simulator does not reach. Each rule of
 * the store that depends on a level has a row here or in old/. The rows have numbers instead of the
 * constants of Levels.ts, so that they also fail if a constant is changed.
 */
import { describe, expect, it } from "vitest"
import * as Command from "../../src/contract/Command.ts"
import { LEASE_LOST, NOT_UNDERSTOOD } from "../../src/contract/replies/ErrorTexts.ts"
import * as CommandTable from "../../src/kv/CommandTable.ts"
import { COSTS } from "./old/CostRules.ts"
import { DATA } from "./old/DataRules.ts"
import type { Rule } from "./old/Rule.ts"
import { FILL, Replica, SECRET, SETTINGS, TAKE } from "./old/Rule.ts"
import { SCRIPTS } from "./old/ScriptRules.ts"
import type { Shown } from "./types/Replica.ts"

const PUT = { _tag: "Call", words: Command.words("set", "k", "v") } as const

const REFILL = { ...FILL, _tag: "Refill", token: 1 } as const

const isUnknownBelow = (level: number, command: Command.Command, reply: Shown): Rule => ({
  levels: [level - 1, level],
  run: (replica) => replica.apply(command),
  results: [NOT_UNDERSTOOD, reply]
})

const ENTRIES: Record<string, Rule> = {
  "TakeLease is unknown": isUnknownBelow(4, TAKE, 1),
  "RenewLeases is unknown": isUnknownBelow(
    4,
    { _tag: "RenewLeases", process: 1, released: [] },
    "OK"
  ),
  "EndLeases is unknown": isUnknownBelow(4, { _tag: "EndLeases", overdue: [] }, 0),
  "Guarded is unknown": isUnknownBelow(4, {
    _tag: "Guarded",
    name: "a",
    token: 1,
    command: Command.encode(PUT)
  }, LEASE_LOST),
  "EndClaims is unknown": isUnknownBelow(6, { _tag: "EndClaims", prefix: "" }, "OK"),
  "OpenClient is unknown": isUnknownBelow(6, {
    _tag: "OpenClient",
    secret: SECRET,
    idleMillis: 1_000
  }, 1),
  "settings of scripts are unknown": isUnknownBelow(6, { ...PUT, settings: SETTINGS }, "OK"),
  "an entry in another database is unknown": isUnknownBelow(7, { ...PUT, database: 1 }, "OK"),
  "Verdict is unknown": isUnknownBelow(7, {
    _tag: "Verdict",
    ruling: "Keep",
    index: 1,
    ordinal: 0,
    sha: "a"
  }, "OK"),
  "SCRIPT KILL is unknown": isUnknownBelow(7, {
    _tag: "Call",
    words: Command.words("script", "kill")
  }, "OK"),
  "ResetTime is unknown": isUnknownBelow(8, { _tag: "ResetTime", millis: 1 }, 0),
  "Fill is unknown": isUnknownBelow(8, { ...FILL, token: 1 }, LEASE_LOST),
  "numbers of subscribers are unknown": isUnknownBelow(8, {
    ...PUT,
    settings: { ...SETTINGS, subscriberCounts: Uint8Array.of(0) }
  }, "OK"),
  "Batch is unknown": isUnknownBelow(9, { _tag: "Batch", commands: [TAKE] }, [0]),
  "YieldClaims is unknown": isUnknownBelow(
    10,
    { _tag: "YieldClaims", process: 1, numbers: [1] },
    "OK"
  ),
  "INVALIDATE is unknown": isUnknownBelow(12, {
    _tag: "Call",
    words: Command.words("invalidate", "k")
  }, 0),
  "Refill is unknown": isUnknownBelow(12, REFILL, LEASE_LOST),
  "a batch with a Refill is unknown": isUnknownBelow(12, {
    _tag: "Batch",
    commands: [TAKE, REFILL]
  }, [0, "OK", 12]),
  "a batch does not name the level": {
    levels: [11, 12],
    run: (replica) => replica.apply({ _tag: "Batch", commands: [TAKE] }),
    results: [[0], [0, 12]]
  }
}

/** The commands that are unknown below each level. A name includes its subcommands. */
const FIRST_LEVELS: Record<number, string> = {
  2: "bitop",
  4: `bitfield bitfield_ro bitpos hexpire hexpireat hexpiretime hpersist hpexpire hpexpireat
    hpexpiretime hpttl httl`,
  6: `ratelimit hgetdel hgetex hsetex eval eval_ro evalsha evalsha_ro script|exists script|flush
    script|load blmove blmpop blpop brpop brpoplpush lindex linsert llen lmove lmpop lpop lpos lpush
    lpushx lrange lrem lset ltrim rpop rpoplpush rpush rpushx sadd scard sdiff sdiffstore sinter
    sintercard sinterstore sismember smembers smismember smove spop srandmember srem sscan sunion
    sunionstore bzmpop bzpopmax bzpopmin zadd zcard zcount zdiff zdiffstore zincrby zinter
    zintercard zinterstore zlexcount zmpop zmscore zpopmax zpopmin zrandmember zrange zrangebylex
    zrangebyscore zrangestore zrank zrem zremrangebylex zremrangebyrank zremrangebyscore zrevrange
    zrevrangebylex zrevrangebyscore zrevrank zscan zscore zunion zunionstore xack xadd xautoclaim
    xclaim xdel xgroup xinfo xlen xpending xrange xread xreadgroup xrevrange xsetid xtrim`,
  7: `delifeq msetex pfadd pfcount pfmerge move swapdb sort sort_ro dump restore geoadd geodist
    geohash geopos georadius georadius_ro georadiusbymember georadiusbymember_ro geosearch
    geosearchstore script|kill fcall fcall_ro function`
}

describe("in an old entry,", () => {
  it.each(Object.entries({ ...ENTRIES, ...COSTS, ...SCRIPTS, ...DATA }))("%s", (_, rule) => {
    const results = rule.levels.map((level) => rule.run(new Replica(level, rule.limits)))
    expect(results).toEqual(rule.results)
  })

  it("a command is unknown below its level", () => {
    const replicas = Array.from({ length: 11 }, (_, at) => new Replica(at + 1))
    const levelOf = new Map(
      Object.entries(FIRST_LEVELS).flatMap(([level, all]) =>
        all.split(/\s+/).map((name) => [name, Number(level)] as const)
      )
    )
    for (const { featureLevel = 1, name } of CommandTable.withOwn) {
      // Later commands are in no old log.
      if (featureLevel > 11) continue
      const words = name.split("|")
      const first = replicas.find((replica) => replica.send(...words, "x") !== NOT_UNDERSTOOD)
      expect([name, first?.featureLevel]).toEqual([
        name,
        levelOf.get(name) ?? levelOf.get(words[0]!) ?? 1
      ])
    }
  })
})
