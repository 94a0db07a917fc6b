/**
 * Requests for dry runs, with the names of the twins' logs (twins/RandomLog.ts): the keys `k0` and
 * `k1`, the items `m0` and up, and the group `g`. No key or item is called `none`. Each write has a
 * form that changes a value of its type, and one that does not.
 */
import { sha1 } from "../../../src/base/bytes/Sha1.ts"
import type { Draw } from "../../../src/base/PseudoRandom.ts"
import type { Request } from "../twins/Requests.ts"

export const requestsIn = (lines: string): ReadonlyArray<Request> =>
  lines.split(/,\s+/).map((line) => line.split(/\s+/))

/** Writes come first: after some reads, the store would copy a value even without a guard. */
export const BY_TYPE = {
  string: requestsIn(
    `bitfield k0 incrby u8 0 1, bitfield k0 set u8 2000000 1, bitfield k0 set u8 200000 1,
    bitfield k0 overflow fail incrby u2 0 9, bitfield k0 get u8 0, set k0 v nx, set k0 v xx,
    set k0 v nx get px 9, set k0 v ifeq none, set k0 v ifne none, set none v xx,
    set none v nx pxat 1, set none v nx pxat 2000, setnx k0 v, setnx none v, msetnx none v k0 v,
    msetnx none v, getex k0, getex k0 persist, getex k0 px 9, getex none px 9, getdel k0,
    getdel none, delex k0 ifeq none, delex k0 ifne none, delifeq k0 none, delifeq k0 1, get k0,
    mget k0 none k1, strlen k0, getrange k0 1 -1, substr k0 0 9, getbit k0 7, bitcount k0,
    bitpos k0 1, bitfield_ro k0 get u8 0, lcs k0 none`
  ),
  hyperLogLog: requestsIn(
    `pfadd k0 m0, pfadd k0 a b c d e f g h, pfadd k0, pfadd none, pfcount k0, pfcount k0 k1,
    pfcount k0 k1 none k0 none`
  ),
  hash: requestsIn(
    `hsetnx k0 m0 v, hsetnx k0 none v, hdel k0 none, hdel k0 none m0, hdel k0 m1,
    hgetex k0 fields 2 m0 m1, hgetex k0 px 9 fields 1 m0, hgetex k0 px 9 fields 1 none,
    hgetex k0 persist fields 1 m0, hgetex k0 persist fields 1 m1, hgetex k0 pxat 1 fields 1 m0,
    hgetdel k0 fields 1 none, hgetdel k0 fields 2 none m0, hpersist k0 fields 1 m0,
    hpersist k0 fields 1 m1, httl k0 fields 2 m0 m1, hpttl k0 fields 2 m0 m1, hget k0 m1,
    hmget k0 m1 none, hgetall k0, hkeys k0, hvals k0, hlen k0, hexists k0 m1, hstrlen k0 m1,
    hscan k0 0, hrandfield k0 -3, hexpiretime k0 fields 1 m1, hpexpiretime k0 fields 1 m1`
  ),
  list: requestsIn(
    `lpop k0, lpop k0 0, lpop none, rpop k0 2, rpop none, lmpop 2 none k0 left, lmpop 1 none left,
    lmove k0 k0 left left, lmove none k0 left right, rpoplpush k0 none, rpoplpush none k0,
    lpushx k0 v, lpushx none v, rpushx k0 v, rpushx none v, linsert k0 before m0 v,
    linsert k0 after none v, lrem k0 0 m0, lrem k0 -1 none, ltrim k0 1 -1, ltrim k0 0 -1,
    ltrim none 0 0, sort k0 alpha store k1, sort none store none, sort k0 alpha limit 0 2,
    sort k0 by k* get k*, sort_ro k0 alpha get #, llen k0, lindex k0 -1, lrange k0 0 -1, lpos k0 m1`
  ),
  set: requestsIn(
    `sadd k0 m0, sadd k0 m0 none, srem k0 none, srem k0 none m0, smove k0 k1 m0, smove k0 k0 m0,
    smove k0 k1 none, spop k0, spop k0 0, spop k0 9999, spop none, scard k0, sismember k0 m0,
    smismember k0 m0 none, smembers k0, srandmember k0 2, sscan k0 0, sinter k0 k1,
    sunion k0 none, sdiff k0 k1, sintercard 2 k0 k1`
  ),
  sortedSet: requestsIn(
    `zadd k0 0 m0, zadd k0 7 m0, zadd k0 nx 7 m0, zadd k0 xx 7 none, zadd k0 gt -1 m0,
    zadd k0 incr 0 m0, zadd none xx 1 m0, zrem k0 none, zrem k0 none m0, zpopmin k0, zpopmin k0 0,
    zpopmax k0 2, zpopmax none, zmpop 2 none k0 min, zmpop 1 none max, zremrangebyscore k0 0 1,
    zremrangebyscore k0 -9 -1, zremrangebyrank k0 0 0, zremrangebyrank k0 9998 9999,
    zremrangebylex k0 - +, zremrangebylex k0 [x [y, georadius k0 -180 -85 99 km store k1,
    georadius k0 9 9 1 km, georadius k0 9 9 1 km store none, georadiusbymember k0 m0 1 m count 2,
    georadiusbymember k0 m0 1 m storedist k1, zcard k0, zscore k0 m0, zmscore k0 m0 none,
    zrank k0 m0, zrevrank k0 m0, zscan k0 0, zrandmember k0 2, zrange k0 0 -1, zrevrange k0 0 1,
    zrangebyscore k0 0 2, zrevrangebyscore k0 2 0, zrangebylex k0 - [m1, zrevrangebylex k0 [m1 -,
    zcount k0 0 2, zlexcount k0 - +, zunion 2 k0 none, zinter 2 k0 k1, zintercard 2 k0 k1,
    zdiff 2 k0 k1, geodist k0 m0 m1, geohash k0 m0, geopos k0 m0, georadius_ro k0 9 9 1 km,
    geosearch k0 frommember m0 byradius 1 m count 2, georadiusbymember_ro k0 m0 1 m count 2`
  ),
  stream: requestsIn(
    `xreadgroup group g c0 streams k0 >, xreadgroup group done c0 streams k0 >,
    xreadgroup group g c0 streams k0 0, xreadgroup group g c0 streams k0 999999,
    xreadgroup group g none streams k0 0, xack k0 g 1, xack k0 g 999999, xtrim k0 maxlen 1,
    xtrim k0 maxlen 9999, xtrim k0 maxlen ~ 2, xtrim k0 minid 0, xdel k0 1, xdel k0 999999,
    xgroup create k0 none $, xgroup create k0 g $, xgroup create none g $ mkstream,
    xautoclaim k0 g c1 0 0, xautoclaim k0 g c0 60000 0, xautoclaim k0 g c0 9999999 0,
    xautoclaim k0 done none 0 0, xpending k0 g, xpending k0 g - + 9,
    xpending k0 g idle 60000 - + 9, xinfo consumers k0 g, xinfo groups k0, xinfo stream k0,
    xinfo stream k0 full, xlen k0, xrange k0 - +, xrevrange k0 + - count 2, xread streams k0 0`
  )
}

const CALLING = `local ways = {
    function(words) return redis.pcall(unpack(words)) end,
    function(words) return redis.call(unpack(words)) end,
    function(words) return { pcall(redis.call, unpack(words)) } end,
    function(words)
      return { xpcall(function() return redis.call(unpack(words)) end, function() return 0 end) }
    end,
    function(words)
      local thread = coroutine.create(function() coroutine.yield(redis.call(unpack(words))) end)
      return { coroutine.resume(thread) }
    end,
    function(words) return { math.random(999), redis.pcall(unpack(words)) } end
  }
  local replies = {}
  for at, call in ipairs(cjson.decode(ARGV[1])) do replies[at] = ways[call[1]](call[2]) end
  return replies`

const WAYS = 6

const LIBRARY = `#!lua name=dry
  local function calling(_, ARGV) ${CALLING} end
  redis.register_function("calling", calling)
  redis.register_function{ function_name = "reading", callback = calling, flags = { "no-writes" } }`

/** Makes the scripts known. A dry run must not move the first one behind the second. */
export const LOADING: ReadonlyArray<Request> = [
  ["eval", CALLING, "0", "[]"],
  ["eval", "return 1", "0"],
  ["function", "load", "replace", LIBRARY]
]

const RUNNERS: ReadonlyArray<Request> = [
  ["evalsha", sha1(CALLING)],
  ["eval", CALLING],
  ["fcall", "calling"],
  ["evalsha_ro", sha1(CALLING)],
  ["eval_ro", CALLING],
  ["fcall_ro", "reading"]
]

/** A script that makes one call, and replies with a list of its reply. */
export const inScript = (request: Request): Request => [
  // Only a script that cannot write may make a random choice in a dry run.
  ...RUNNERS[request[0]!.includes("rand") ? 3 : 0]!,
  "0",
  JSON.stringify([[1, request]])
]

export const ANY_TYPE = requestsIn(
  `invalidate k0, invalidate none, invalidate raftcache:tag:a, invalidate value,
  del k0, del none, del none k0, unlink k0, unlink none, renamenx k0 k1, renamenx k0 none,
  renamenx k0 k0, renamenx none k0, persist k0, persist none, ttl k0, pttl k0, expiretime k0,
  pexpiretime k0, exists k0 none, touch k0 none, type k0, dump k0, memory usage k0,
  object encoding k0, object encoding none, object refcount k0, object idletime k0, object freq k0,
  scan 0, dbsize, randomkey, keys k*, script exists ${sha1(CALLING)} none, select 1, echo a, ping,
  pubsub numsub a, pubsub shardnumsub a`
)

/** A script or a function with several of the requests, which tries to catch what they throw. */
export const randomScript = (requests: ReadonlyArray<Request>, below: Draw): Request => {
  const calls = Array.from({ length: 1 + below(4) }, () => [
    1 + below(WAYS),
    below(8) === 0 ? ["select", String(below(3))] : requests[below(requests.length)]
  ])
  return [...RUNNERS[below(RUNNERS.length)]!, "0", JSON.stringify(calls)]
}
