/**
 * The requests of the twins' logs. RandomLog.ts fills in the words in capitals, and repeats the
 * words in brackets. Every log that uses a list has its first form. A repeated form is drawn more
 * often.
 *
 * The logs have sizes on both sides of these thresholds of src/kv. Above each of them:
 *
 * - 44 or 64 bytes, 128 or 512 items: `OBJECT ENCODING` changes, and at 512 the order of a hash.
 * - 1 KiB, 4 KiB: a list, set, sorted set or stream is not packed; a leaf of its tree is split.
 * - 3,000 bytes: a HyperLogLog is dense.
 * - 8 KiB: a hash is not packed.
 * - 16 KiB: a string is stored outside its record, and its edited copy outlasts the entry.
 * - 64 KiB: a read runs in steps, and a transaction defers it.
 * - 2 MiB of work: a script is on trial.
 * - 1,000 expired keys: the other expired keys wait for removal.
 */
export interface Forms {
  readonly writes: ReadonlyArray<string>
  readonly reads: ReadonlyArray<string>
}

const forms = (writes: string, reads: string): Forms => ({
  writes: writes.split(/,\s+/),
  reads: reads.split(/,\s+/)
})

/** Edits in place, and the commands that the copy of an edited string outlasts. */
const BITMAPS = forms(
  `setbit KEY BIT 1, setbit KEY BIT 1, setbit KEY BIT 0, setrange KEY OFFSET NAME,
  bitfield KEY incrby u8 BIT 3, bitfield KEY get u8 BIT, append KEY NAME, pexpire KEY 900`,
  `bitcount KEY, bitpos KEY 1, bitpos KEY 1 20, bitcount KEY 1 OFFSET, getbit KEY BIT,
  bitfield_ro KEY [get u8 BIT]`
)

const STRINGS = forms(
  `setbit KEY BIT 1, setbit KEY N 0, setrange KEY OFFSET VALUE, bitfield KEY incrby u8 BIT 3,
  append KEY VALUE, set KEY VALUE, set KEY VALUE keepttl get, getex KEY px TTL, getex KEY persist,
  getdel KEY, bitop or KEY KEY KEY, bitop not KEY KEY, incr KEY, mset KEY VALUE KEY VALUE`,
  `get KEY, strlen KEY, bitcount KEY, bitpos KEY 1, bitpos KEY 0, getrange KEY 0 OFFSET,
  mget KEY KEY, bitfield_ro KEY get u8 BIT`
)

const HYPERLOGLOGS = forms(
  "pfadd KEY [NAME BIT ID], pfadd KEY NAME, pfmerge KEY KEY, setbit KEY 300 1",
  "pfcount KEY, pfcount KEY KEY, get KEY"
)

const HASHES = forms(
  `hset KEY [NAME N], hset KEY [NAME N], hset KEY NAME VALUE, hset KEY VALUE VALUE,
  hdel KEY [NAME], hdel KEY [NAME], hincrby KEY NAME 1, hsetnx KEY NAME VALUE,
  hpexpire KEY TTL FIELDS, hpersist KEY FIELDS, hgetdel KEY FIELDS, hgetex KEY px TTL FIELDS,
  hsetex KEY px TTL fields 1 NAME VALUE, hsetex KEY px TTL fields 1 VALUE VALUE`,
  `hgetall KEY, hkeys KEY, hvals KEY, hlen KEY, hget KEY NAME, hrandfield KEY,
  hrandfield KEY INDEX, hscan KEY 0 count 5, hpttl KEY FIELDS`
)

const SETS = forms(
  `sadd KEY [NAME], sadd KEY [N], sadd KEY VALUE, srem KEY [NAME], srem KEY [N], spop KEY,
  spop KEY N, smove KEY KEY NAME, sunionstore KEY KEY KEY, sinterstore KEY KEY KEY,
  sdiffstore KEY KEY KEY, sort KEY by nosort store KEY`,
  `sintercard 2 KEY KEY limit N, smembers KEY, srandmember KEY INDEX, sscan KEY 0 count 5,
  sinter KEY KEY, sunion KEY KEY, sort_ro KEY alpha, zintercard 2 KEY KEY`
)

const SORTED_SETS = forms(
  `zadd KEY [N NAME], zadd KEY [N NAME], zadd KEY N VALUE, zrem KEY [NAME], zincrby KEY 0.1 NAME,
  zpopmin KEY N, zremrangebyscore KEY N N, zremrangebyrank KEY INDEX INDEX,
  zremrangebylex KEY (m1 (m3, zunionstore KEY 2 KEY KEY, zinterstore KEY 2 KEY KEY,
  zrangestore KEY KEY INDEX INDEX`,
  `zintercard 2 KEY KEY limit N, zrange KEY INDEX INDEX withscores, zrangebyscore KEY N N,
  zrangebylex KEY (m2 (m5, zlexcount KEY (m1 +, zrank KEY NAME, zrandmember KEY INDEX,
  zscan KEY 0 count 5, zdiff 2 KEY KEY`
)

const PLACES = forms(
  `geoadd KEY [DEGREES DEGREES NAME], zrem KEY [NAME],
  geosearchstore KEY KEY frommember NAME byradius N km`,
  `geosearch KEY fromlonlat DEGREES DEGREES byradius N km count 3 any,
  geosearch KEY frommember NAME bybox N N km asc, georadius_ro KEY DEGREES DEGREES N km,
  georadiusbymember_ro KEY NAME N km count 2`
)

const LISTS = forms(
  `rpush KEY [NAME], lpush KEY [NAME], rpush KEY VALUE, lpop KEY N, rpop KEY, lset KEY INDEX VALUE,
  linsert KEY before NAME VALUE, lrem KEY INDEX NAME, lrem KEY 1 NAME, lrem KEY -1 VALUE,
  ltrim KEY N -2, lmove KEY KEY left right, sort KEY alpha store KEY`,
  `lpos KEY NAME, lpos KEY NAME rank -2 count 2 maxlen N, lrange KEY INDEX INDEX, lindex KEY INDEX,
  llen KEY`
)

const STREAMS = forms(
  `xgroup create KEY g 0 mkstream, xadd KEY * NAME VALUE, xadd KEY * [NAME N], xadd KEY * NAME N,
  xadd KEY maxlen ~ N * NAME N, xtrim KEY maxlen ~ 2, xtrim KEY minid ID, xdel KEY ID,
  xreadgroup group g CONSUMER count 3 streams KEY >, xreadgroup group g CONSUMER streams KEY 0,
  xack KEY g ID, xautoclaim KEY g CONSUMER 1 0 count 2, xgroup delconsumer KEY g CONSUMER`,
  `xpending KEY g idle TTL - + 2, xpending KEY g, xpending KEY g - + 9 CONSUMER, xrange KEY - +,
  xinfo stream KEY, xinfo stream KEY full, xinfo groups KEY, xinfo consumers KEY g`
)

/** The types that exist at every feature level. */
export const FIRST_TYPES = [BITMAPS, STRINGS, HASHES]

export const TYPES = [
  ...FIRST_TYPES,
  BITMAPS,
  HASHES,
  HYPERLOGLOGS,
  SETS,
  SORTED_SETS,
  PLACES,
  LISTS,
  STREAMS
]

export const ANY_TYPE = forms(
  `pexpire KEY TTL, pexpire KEY TTL, pexpire KEY TTL, persist KEY, del KEY, rename KEY KEY,
  renamenx KEY KEY, copy KEY KEY replace, copy KEY KEY db DATABASE replace, move KEY DATABASE`,
  `dump KEY, memory usage KEY, object encoding KEY, pttl KEY, type KEY, exists KEY KEY, dbsize,
  randomkey, scan 0 count 2, scan 0 match k1*, keys k*`
)

export const RARE_WRITES = ["swapdb 0 1", "swapdb 0 1", "flushdb", "flushall"]

const KEEPING = `n = n + 1 t[n] = n
  return { n, #t, math.random(99), cjson.encode(1 / 3), cjson.encode_number_precision(3),
    tostring(t) }`

const LIBRARY = `#!lua name=kept
  local n, t = 0, {} redis.register_function("keep", function() ${KEEPING} end)`

/** Lua that tries to keep state for its next call, in a program that a replica has compiled. */
export const STATEFUL_SCRIPTS = [
  ["function", "load", LIBRARY],
  ["fcall", "keep", "0"],
  ["eval", `local n, t = 0, {} ${KEEPING}`, "0"]
]

const CALLING = `local replies = {}
  for at, words in ipairs(cjson.decode(ARGV[1])) do replies[at] = redis.pcall(unpack(words)) end`

export type Request = ReadonlyArray<string>

/** A script that calls the requests. A long one then works until it is on trial. */
export const scriptOf = (requests: ReadonlyArray<Request>, isLong = false): Request => {
  const work = isLong ? "for _ = 1, 10 do string.rep('x', 1e5) end" : ""
  return ["eval", `${CALLING} ${work} return replies`, "0", JSON.stringify(requests)]
}
