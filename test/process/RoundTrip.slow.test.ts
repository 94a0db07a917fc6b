/**
 * The way in and the way back: the data of a real Redis server goes through its RDB file into a
 * cluster, and through `raftcache export` into a new server. `ROUND_TRIP_KEYS` sets the size.
 */
import { afterEach, assert, it } from "@effect/vitest"
import * as Path from "node:path"
import { cleanUp, temporaryFolder } from "./Cluster.ts"
import { someOfEachType } from "./Contents.ts"
import { FAR_MILLIS, LIBRARY, range, start, startRedis } from "./Importing.ts"
import { Program } from "./Program.ts"
import type { RespClient } from "./RespClient.ts"

afterEach(cleanUp)

const KEYS = Number(process.env["ROUND_TRIP_KEYS"] ?? 16_000)
const DATABASES = 16
const LIMIT_MILLIS = 120_000 + KEYS

const DEBUG = ["--enable-debug-command", "local", "--busy-reply-threshold", String(LIMIT_MILLIS)]

/** Writes `ARGV[2]` keys of all types to the database `ARGV[1]`. A few are large. */
const FILL = `
redis.call('SELECT', ARGV[1])
for n = 1, tonumber(ARGV[2]) do
  local key, kind = 'key:' .. n, n % 16
  for item = 1, n % 499 == 0 and 600 or 3 do
    local word = 'item:' .. ARGV[1] .. ':' .. n * item
    if kind == 0 then redis.call('HSET', key, word, n)
    elseif kind == 1 then redis.call('RPUSH', key, word)
    elseif kind == 2 then redis.call('SADD', key, word)
    elseif kind == 3 then redis.call('SADD', key, n * item)
    elseif kind == 4 then redis.call('ZADD', key, n / item / 7, word)
    elseif kind == 5 then redis.call('PFADD', key, word)
    elseif kind == 6 then redis.call('GEOADD', key, n % 179 + 1 / item, item % 80, word)
    elseif kind == 7 then redis.call('XADD', key, n .. '-' .. item, 'field', word)
    elseif kind == 8 then redis.call('INCRBY', key, n)
    else redis.call('APPEND', key, word) end
  end
  if kind == 7 then
    redis.call('XGROUP', 'CREATE', key, 'workers', '0')
    redis.call('XREADGROUP', 'GROUP', 'workers', 'ann', 'COUNT', 2, 'STREAMS', key, '>')
  end
  if n % 5 == 0 then redis.call('PEXPIREAT', key, string.format('%d', ${FAR_MILLIS} + n)) end
end`

/** Digests what DEBUG DIGEST leaves out in the database `ARGV[1]`: times, and groups of streams. */
const DIGEST = `
redis.call('SELECT', ARGV[1])
local keys, digest = redis.call('KEYS', '*'), ''
table.sort(keys)
for _, key in ipairs(keys) do
  local text = string.format('%d', redis.call('PEXPIRETIME', key))
  if redis.call('TYPE', key).ok == 'stream' then
    local info = cjson.encode(redis.call('XINFO', 'STREAM', key, 'FULL', 'COUNT', 0))
    text = text .. info:gsub('"radix%-tree%-%a+",%d+', ''):gsub('"seen%-time",%d+', '')
  end
  digest = redis.sha1hex(digest .. key .. text)
end
return digest`

const digestsOf = (client: RespClient) =>
  client.sendAll([
    ["DEBUG", "DIGEST"],
    ["FUNCTION", "LIST", "WITHCODE"],
    ...range(DATABASES, (database) => ["EVAL", DIGEST, "0", String(database)])
  ])

const PRINT_PEAK = "process.on('exit',()=>console.log('peak',process.resourceUsage().maxRSS))"

/** Runs a command, and prints its time and its peak memory. */
const measure = async (...words: ReadonlyArray<string>): Promise<void> => {
  const began = performance.now()
  const environment = { NODE_OPTIONS: `--import=data:text/javascript,${PRINT_PEAK}` }
  const program = new Program(words, { environment })
  assert.strictEqual((await program.ended).code, 0, program.output)
  const seconds = ((performance.now() - began) / 1000).toFixed(1)
  const mebibytes = Number(/^peak (\d+)/m.exec(program.output)![1]) >> 10
  console.log(`${words[0]} of ${KEYS} keys: ${seconds} s, at most ${mebibytes} MiB`)
}

it("a Redis server with all types in 16 databases comes back the same", async (context) => {
  const { folder, node, source } = await start(context, 1, ...DEBUG)
  const each = String(Math.ceil(KEYS / DATABASES))
  const filled = await source.sendAll(range(DATABASES, (n) => ["EVAL", FILL, "0", `${n}`, each]))
  assert.deepStrictEqual(filled, range(DATABASES, () => null))
  await source.sendAll([...someOfEachType(1_000), ["FUNCTION", "LOAD", LIBRARY], ["SAVE"]])

  const [at, back] = [["--at", `127.0.0.1:${node.redisPort}`], temporaryFolder()]
  await measure("import", "--from", Path.join(folder, "dump.rdb"), "--ignore-cluster-mode", ...at)
  await measure("export", Path.join(back, "dump.rdb"), ...at)

  const expected = await digestsOf(source)
  for (const digest of expected.slice(2)) assert.match(String(digest), /^[\da-f]{40}$/)
  const copy = await startRedis(...DEBUG, "--dir", back)
  assert.deepStrictEqual(await digestsOf(copy.source), expected)
}, LIMIT_MILLIS)
