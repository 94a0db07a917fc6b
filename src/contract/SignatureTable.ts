/**
 * What the sender of a command must know about it, without the code that runs it. This repeats a
 * part of kv/CommandTable.ts, and test/contract/Signatures.test.ts shows any difference.
 */
import type { InOptions, KeyPositions } from "./KeyPositions.ts"

/** A `Logged` command goes through the log like a `Write`, but changes no key. */
export const kinds = ["Read", "Write", "Logged"] as const

export type Kind = typeof kinds[number]

/** The commands that have their keys at the same positions, by kind, each as `name:arity`. */
type Row = KeyPositions & Partial<Record<Kind, string>>

const sortOptions = (destinations: ReadonlyArray<string>): InOptions => {
  const lengths = new Map(Object.entries({ BY: 1, LIMIT: 2, GET: 1, ASC: 0, DESC: 0, ALPHA: 0 }))
  for (const keyword of destinations) lengths.set(keyword, 1)
  return { _tag: "InOptions", index: 2, lengths, destinations, patterns: ["BY", "GET"] }
}

const geoOptions = (index: number): InOptions => {
  const flags = { WITHCOORD: 0, WITHDIST: 0, WITHHASH: 0, ASC: 0, DESC: 0 }
  const lengths = new Map(Object.entries({ ...flags, COUNT: 1, STORE: 1, STOREDIST: 1 }))
  return { _tag: "InOptions", index, lengths, destinations: ["STORE", "STOREDIST"], patterns: [] }
}

export const rows: ReadonlyArray<Row> = [
  {
    keys: [1, 1, 1],
    Read: `bitcount:-2 bitfield_ro:-2 bitpos:-3 dump:2 expiretime:2 geodist:-4 geohash:-2
      geopos:-2 georadius_ro:-6 georadiusbymember_ro:-5 geosearch:-7 get:2 getbit:3
      getrange:4 hexists:3 hexpiretime:-5 hget:3 hgetall:2 hkeys:2 hlen:2 hmget:-3
      hpexpiretime:-5 hrandfield:-2 hscan:-3 hstrlen:3 hvals:2 lindex:3 llen:2 lpos:-3
      lrange:4 pexpiretime:2 scard:2 sismember:3 smembers:2 smismember:-3 srandmember:-2
      sscan:-3 strlen:2 substr:4 type:2 xlen:2 xrange:-4 xrevrange:-4 zcard:2 zcount:4
      zlexcount:4 zmscore:-3 zrandmember:-2 zrange:-4 zrangebylex:-4 zrangebyscore:-4
      zrank:-3 zrevrange:-4 zrevrangebylex:-4 zrevrangebyscore:-4 zrevrank:-3 zscan:-3
      zscore:3`,
    Write: `append:3 bitfield:-2 decr:2 decrby:3 delex:-2 delifeq:3 expire:-3 expireat:-3 geoadd:-5
      getdel:2 getex:-2 getset:3 hdel:-3 hexpire:-6 hexpireat:-6 hgetdel:-5 hgetex:-5
      hincrby:4 hincrbyfloat:4 hmset:-4 hpersist:-5 hpexpire:-6 hpexpireat:-6 hset:-4
      hsetex:-6 hsetnx:4 incr:2 incrby:3 incrbyfloat:3 linsert:5 lpop:-2 lpush:-3 lpushx:-3
      lrem:4 lset:4 ltrim:4 move:3 persist:2 pexpire:-3 pexpireat:-3 pfadd:-2 psetex:4
      ratelimit:-6 restore:-4 rpop:-2 rpush:-3 rpushx:-3 sadd:-3 set:-3 setbit:4 setex:4
      setnx:3 setrange:4 spop:-2 srem:-3 xack:-4 xadd:-5 xautoclaim:-6 xclaim:-6 xdel:-3
      xsetid:-3 xtrim:-4 zadd:-4 zincrby:4 zpopmax:-2 zpopmin:-2 zrem:-3 zremrangebylex:4
      zremrangebyrank:4 zremrangebyscore:4`,
    Logged: "hpttl:-5 httl:-5 pttl:2 spublish:3 ttl:2 xpending:-3"
  },
  {
    keys: [1, -1, 1],
    Read: "exists:-2 mget:-2 pfcount:-2 sdiff:-2 sinter:-2 sunion:-2 touch:-2",
    Write: "del:-2 invalidate:-2 pfmerge:-2 sdiffstore:-3 sinterstore:-3 sunionstore:-3 unlink:-2"
  },
  { keys: [1, -1, 2], Write: "mset:-3 msetnx:-3" },
  { movableKeys: { _tag: "Counted", index: 1, step: 2 }, Write: "msetex:-4" },
  { keys: [2, -1, 1], Write: "bitop:-4" },
  {
    keys: [1, 2, 1],
    Read: "lcs:-3",
    Write: `blmove:6 brpoplpush:4 copy:-3 geosearchstore:-8 lmove:5 rename:3 renamenx:3 rpoplpush:3
      smove:4 zrangestore:-5`
  },
  {
    Read: "dbsize:1 function|dump:2 function|list:-2 keys:2 randomkey:1 scan:-2",
    Write: `flushall:-1 flushdb:-1 function|delete:3 function|flush:-2 function|load:-3
      function|restore:-3 script|flush:-2 script|load:3 swapdb:3`,
    Logged: "function|kill:2 publish:3 script|exists:-3 script|kill:2"
  },
  {
    keys: [2, 2, 1],
    Read: `memory|usage:-3 object|encoding:3 object|freq:3 object|idletime:3 object|refcount:3
      xinfo|groups:3 xinfo|stream:-3`,
    Write: `xgroup|create:-5 xgroup|createconsumer:5 xgroup|delconsumer:5 xgroup|destroy:4
      xgroup|setid:-5`,
    Logged: "xinfo|consumers:4"
  },
  { keys: [1, 1, 1], movableKeys: sortOptions(["STORE"]), Write: "sort:-2" },
  { keys: [1, 1, 1], movableKeys: sortOptions([]), Read: "sort_ro:-2" },
  { keys: [1, -2, 1], Write: "blpop:-3 brpop:-3 bzpopmax:-3 bzpopmin:-3" },
  {
    movableKeys: { _tag: "Counted", index: 1, step: 1 },
    Write: "lmpop:-4 zmpop:-4",
    Read: "sintercard:-3 zdiff:-3 zinter:-3 zintercard:-3 zunion:-3"
  },
  {
    movableKeys: { _tag: "Counted", index: 2, step: 1 },
    Write: "blmpop:-5 bzmpop:-5 eval:-3 evalsha:-3 fcall:-3",
    Logged: "eval_ro:-3 evalsha_ro:-3 fcall_ro:-3"
  },
  {
    keys: [1, 1, 1],
    movableKeys: { _tag: "Counted", index: 2, step: 1 },
    Write: "zdiffstore:-4 zinterstore:-4 zunionstore:-4"
  },
  { keys: [1, 1, 1], movableKeys: geoOptions(6), Write: "georadius:-6" },
  { keys: [1, 1, 1], movableKeys: geoOptions(5), Write: "georadiusbymember:-5" },
  { movableKeys: { _tag: "AfterKeyword", index: 1, keyword: "STREAMS" }, Read: "xread:-4" },
  { movableKeys: { _tag: "AfterKeyword", index: 4, keyword: "STREAMS" }, Write: "xreadgroup:-7" }
]
