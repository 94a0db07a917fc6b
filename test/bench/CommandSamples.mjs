/**
 * A request for each command on data (commands.mjs). The requests after a comma undo the first one,
 * and are measured with it. `VALUE` stands for a string of the size that is measured, `ITEM` and
 * `ID` for an item in the middle of a collection, and `NEW` for one that no collection has.
 */
const SAMPLES = `
get s; mget s s s; strlen s; getrange s 2 9; substr s 2 9; mset t VALUE u VALUE
msetnx t VALUE, del t; getset t VALUE; getdel t, set t VALUE; getex s ex 999
append t x, set t VALUE; setrange s 2 x; set t VALUE; setnx t VALUE, del t; setex t 999 VALUE
psetex t 999000 VALUE; delex t ifeq VALUE, set t VALUE; delifeq t VALUE, set t VALUE
msetex 1 t VALUE ex 999; incr t; decr t; incrby t 5; decrby t 5; incrbyfloat t 0.1
ratelimit t window 1000 1000 1; lcs s word len

getbit s 9; bitcount s; bitpos s 1; setbit s 9 1; bitfield_ro s get u8 8
bitfield s incrby u8 8 1; bitop and t s s; pfadd p ITEM; pfcount p; pfmerge t p

del t, set t VALUE; unlink t, set t VALUE; exists s; touch s; type s; keys key:1*; scan 0; randomkey
rename h t, rename t h; renamenx h t, rename t h; copy h t replace; object encoding h
object refcount h; object idletime h; object freq h; dbsize; flushdb; flushall
move h 1, swapdb 0 1; swapdb 1 2; sort l alpha; sort_ro l alpha; dump l
restore t 0 PAYLOAD replace; expire h 999; pexpire h 999000; expireat h 9999999999
pexpireat h 9999999999000; persist h, expire h 999; ttl h; pttl h; expiretime h; pexpiretime h
memory usage h

hget h ITEM; hmget h ITEM NEW; hgetall h; hkeys h; hvals h; hlen h; hexists h ITEM; hstrlen h ITEM
hscan h 0; hrandfield h; hset h ITEM 1; hmset t a VALUE; hsetnx h NEW 1, hdel h NEW
hincrby h ITEM 1; hincrby urls URL 1; hincrbyfloat h ITEM 0.1; hdel h NEW, hset h NEW 1
hexpire h 999 fields 1 ITEM; hpexpire h 999000 fields 1 ITEM; hexpireat h 9999999999 fields 1 ITEM
hpexpireat h 9999999999000 fields 1 ITEM; hpersist h fields 1 ITEM; httl h fields 1 ITEM
hpttl h fields 1 ITEM; hexpiretime h fields 1 ITEM; hpexpiretime h fields 1 ITEM
hgetdel h fields 1 NEW, hset h NEW 1; hgetex h ex 999 fields 1 ITEM; hsetex h ex 999 fields 1 ITEM 1

lpush l VALUE, lpop l; lpushx l NEW, lpop l; lpop l, rpush l NEW; blpop l 1, rpush l NEW
rpush l VALUE, rpop l; rpushx l NEW, rpop l; rpop l, lpush l NEW; brpop l 1, lpush l NEW; llen l
lindex l 5; lrange l 0 -1; lpos l ITEM; lset l 5 NEW; linsert l after ITEM NEW, rpop l
lrem l 0 NEW, rpush l NEW; ltrim l 1 -1, rpush l NEW; lmpop 1 l left, rpush l NEW
blmpop 1 1 l left, rpush l NEW; lmove l l left right; blmove l l left right 1; rpoplpush l l
brpoplpush l l 1

sadd a NEW, srem a NEW; srem a ITEM, sadd a ITEM; smove a t ITEM, smove t a ITEM
spop t, sadd t NEW; scard a; sismember a ITEM; smismember a ITEM NEW; smembers a; srandmember a
sscan a 0; sinter a b; sinterstore t a b; sunion a b; sunionstore t a b; sdiff a b
sdiffstore t a b; sintercard 2 a b

zadd z 1 NEW, zrem z NEW; zincrby z 0.5 ITEM; zrem z ITEM, zadd z 1 ITEM; zcard z; zscore z ITEM
zmscore z ITEM NEW; zrank z ITEM; zrevrank z ITEM; zscan z 0; zrandmember z; zrange z 0 -1
zrevrange z 0 99 withscores; zrangebyscore z 0 inf limit 0 10; zrevrangebyscore z inf 0 withscores
zrangebylex z - + limit 0 10; zrevrangebylex z + - limit 0 10; zrangestore t z 0 -1; zcount z 0 99
zlexcount z - +; zremrangebyrank z 0 0, zadd z 0 NEW; zremrangebyscore z 0 0, zadd z 0 NEW
zremrangebylex t - +, zadd t 0 NEW; zpopmin z, zadd z 0 NEW; bzpopmin z 1, zadd z 0 NEW
zpopmax z, zadd z 1e9 NEW; bzpopmax z 1, zadd z 1e9 NEW; zmpop 1 z min, zadd z 0 NEW
bzmpop 1 1 z min, zadd z 0 NEW; zunion 2 z b; zunionstore t 2 z b; zinter 2 z b
zinterstore t 2 z b; zintercard 2 z b; zdiff 2 z b; zdiffstore t 2 z b

geoadd g 9 50 NEW, zrem g NEW; geodist g ITEM ITEM; geohash g ITEM; geopos g ITEM
geosearch g frommember ITEM byradius 5 km; geosearchstore t g frommember ITEM byradius 5 km
georadius g 0 50 5 km; georadius_ro g 0 50 5 km; georadiusbymember g ITEM 5 km
georadiusbymember_ro g ITEM 5 km

xadd t maxlen 10 * f VALUE; xtrim x maxlen SIZE, xadd x * f 1; xdel x ID; xsetid x 99999-0; xlen x
xrange x - +; xrevrange x + - count 10; xread count 10 streams x ID
xgroup create x new 0, xgroup destroy x new; xgroup setid x all 0
xgroup destroy x new, xgroup create x new 0; xgroup createconsumer x all new
xgroup delconsumer x all new, xgroup createconsumer x all new
xreadgroup group all one count 10 streams x >, xgroup setid x all 0
xack x all ID, xclaim x all one 0 ID force; xpending x all; xclaim x all one 0 ID
xautoclaim x all one 0 0 count 10; xinfo stream x; xinfo groups x; xinfo consumers x all

eval SCRIPT 1 s; evalsha SHA 1 s; eval_ro SCRIPT 1 s; evalsha_ro SHA 1 s; script exists SHA
script flush; script kill; script load SCRIPT; fcall f0 1 s; fcall_ro f0 1 s
function delete many, function load LIBRARY; function dump; function flush; function kill
function list; function load replace LIBRARY; function restore FUNCTIONS replace
publish news VALUE; spublish news VALUE`

export const samples = SAMPLES.trim().split(/; |\n+/)

const item = (at) => `member:${100_000 + at}`
const url = (at) =>
  `https://shop.example/p/${100_000 + at}` +
  "?utm_source=newsletter&utm_medium=email&utm_campaign=winter-sale&lang=en&currency=EUR"

const FUNCTIONS_LIMIT = 100

const register = (at) => `redis.register_function{function_name = 'f${at}', flags = {'no-writes'},
    callback = function(keys) return redis.call('get', keys[1]) end}`

const range = (length, make) => Array.from({ length }, (_, at) => make(at))

/** The words that the capitals in the samples stand for. Some are the reply to a request. */
export const wordsOf = ({ items, valueBytes }) => {
  const SCRIPT = "return redis.call('get', KEYS[1])"
  return {
    VALUE: "x".repeat(valueBytes),
    ITEM: item(items / 2),
    URL: url(items / 2),
    ID: `${items / 2}-1`,
    NEW: item(-1),
    SIZE: `${items}`,
    SCRIPT,
    LIBRARY: ["#!lua name=many", ...range(Math.min(items, FUNCTIONS_LIMIT), register)].join("\n"),
    SHA: ["script", "load", SCRIPT],
    PAYLOAD: ["dump", "l"],
    FUNCTIONS: ["function", "dump"]
  }
}

/** The requests that create what a word of a sample needs. */
export const setupOf = ({ items }, { LIBRARY, VALUE }) => {
  const fill = (command, key, make) => [[command, key, ...range(items, make).flat()]]
  const list = fill("rpush", "l", item)
  const keys = [["mset", ...range(items, (at) => [`key:${at}`, 1]).flat()]]
  const library = [["function", "load", "replace", LIBRARY]]
  return {
    s: [["set", "s", VALUE]],
    word: [["set", "word", "example"]],
    p: fill("pfadd", "p", item),
    h: fill("hset", "h", (at) => [item(at), at]),
    urls: fill("hset", "urls", (at) => [url(at), at]),
    l: list,
    restore: list,
    a: fill("sadd", "a", item),
    b: fill("sadd", "b", (at) => item(2 * at)),
    z: fill("zadd", "z", (at) => [at / 10, item(at)]),
    g: fill("geoadd", "g", (at) => [at / 1_000, 50, item(at)]),
    x: [
      ...range(items, (at) => ["xadd", "x", `${at}-1`, "f", item(at)]),
      "xgroup create x all 0".split(" "),
      "xreadgroup group all one streams x >".split(" ")
    ],
    keys,
    scan: keys,
    randomkey: keys,
    f0: library,
    function: library
  }
}
