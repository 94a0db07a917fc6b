/**
 * A file and the payloads of its keys, as a real server writes them: `redis-server` from the PATH,
 * and each program in RAFTCACHE_RDB_SERVERS (separated by colons).
 */
import { Redis } from "ioredis"
import { spawn } from "node:child_process"
import { once } from "node:events"
import { mkdtemp, readFile, rm } from "node:fs/promises"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { isInstalled } from "../../Installed.ts"
import type { Shown } from "../types/Replica.ts"

export const hasRedis = isInstalled("redis-server")

export const servers: ReadonlyArray<string> = [
  "redis-server",
  ...(process.env["RAFTCACHE_RDB_SERVERS"]?.split(":") ?? [])
]

export interface Sample {
  readonly file: Uint8Array
  /** The keys of database 0. Those that begin with "foreign" have a type that raftcache lacks. */
  readonly payloads: ReadonlyMap<string, Uint8Array>
  /** What the server replies to the `questionsFor` each key. */
  readonly answers: ReadonlyMap<string, Shown>
  readonly hasLibrary: boolean
}

export const EXPIRES_AT = 4_102_444_800_000

export const LIBRARY = "#!lua name=one\nredis.register_function('one',function()return(1)end)"

const times = (count: number, make: (at: number) => string): string =>
  Array.from({ length: count }, (_, at) => make(at)).join(" ")

/** On both sides of each width of an integer. */
const INTEGERS = [0n, 4n, 7n, 12n, 15n, 23n, 31n, 53n]
  .flatMap((bits) => [2n ** bits - 1n, 2n ** bits, -(2n ** bits) - 1n]).join(" ")

const LONG = "long".repeat(40)

/** A server refuses those that it does not know. */
const WRITES: ReadonlyArray<string> = [
  `mset string text string8 -100 string16 -30000 string32 2000000000 stringLzf ${LONG}`,
  "set stringExpiring v",
  `pexpireat stringExpiring ${EXPIRES_AT}`,
  `rpush list a ${INTEGERS} -9223372036854775808 ${LONG}`,
  `rpush listNodes ${times(40, (at) => `e${at}`)}`,
  `rpush listLong ${[63, 64, 4095, 4096, 16_378, 16_384].map((n) => "x".repeat(n)).join(" ")}`,
  "sadd set16 1 -2",
  "sadd set32 1 -70000",
  `sadd set64 ${INTEGERS}`,
  "sadd setPacked a b 7",
  `sadd setTable a ${LONG}`,
  "zadd zsetPacked 1 a -2.5 b inf c -inf d 1e300 e 0.1 f 5 17",
  `zadd zsetTable 1 a -2.5 b inf c -inf d 0.1 ${LONG}`,
  "hset hashPacked a 1 b two 3 c",
  `hset hashTable a 1 b ${LONG}`,
  "hset hashPackedTtl a 1 b 2 c 3",
  `hset hashTableTtl a 1 b 2 c ${LONG}`,
  ...["hashPackedTtl", "hashTableTtl"].flatMap((key) => [
    `hpexpireat ${key} ${EXPIRES_AT} fields 1 a`,
    `hpexpireat ${key} ${EXPIRES_AT + 7} fields 1 c`
  ]),
  ...["1-5", "1-6", "2-0", "3-1", "70000-2", "70000-3"].map((id) =>
    `xadd stream ${id} f ${id} g 1`
  ),
  `xadd stream 18446744073709551615-1 other ${LONG}`,
  "xgroup create stream readers 0",
  "xgroup create stream idle $",
  "xreadgroup group readers ann count 2 streams stream >",
  "xreadgroup group readers bob count 3 streams stream >",
  "xclaim stream readers bob 0 1-5 retrycount 9",
  "xnack stream readers fail ids 1 3-1",
  "xdel stream 2-0",
  "xgroup create streamEmpty readers 0 mkstream",
  "arset foreignArray 0 text 1 3.5 7 a-string-that-is-not-short",
  "arinsert foreignArray last",
  "vadd foreignVectors values 2 0.5 1 point"
]

/** Requests whose replies show all of a key, whose name begins with its type. */
export const questionsFor = (key: string): ReadonlyArray<string> =>
  ({
    str: [`get ${key}`],
    lis: [`lrange ${key} 0 -1`],
    set: [`sort ${key} alpha`],
    zse: [`zrange ${key} 0 -1`, `zcount ${key} -2.5 0.1`, `zcount ${key} (1e299 +inf`],
    has: [`hlen ${key}`, `hmget ${key} a b c 3`, `hpexpiretime ${key} fields 3 a b c`]
  })[key.startsWith("stream") ? "" : key.slice(0, 3)] ??
    [`xrange ${key} - +`, `xpending ${key} readers - + 9`, `xinfo groups ${key}`]

const shown = (reply: unknown): Shown => Array.isArray(reply) ? reply.map(shown) : reply as Shown

const take = async (client: Redis, folder: string): Promise<Sample> => {
  const send = (line: string): Promise<Shown> => {
    const [name, ...rest] = line.split(" ")
    return client.call(name!, ...rest).then(shown, () => null)
  }
  await Promise.all(WRITES.map(send))
  const hasLibrary = await client.call("function", "load", LIBRARY).then(() => true, () => false)
  const payloads = new Map<string, Uint8Array>()
  const answers = new Map<string, Shown>()
  for (const key of (await client.keys("*")).sort()) {
    payloads.set(key, Uint8Array.from(await client.dumpBuffer(key)))
    for (const question of questionsFor(key)) answers.set(question, await send(question))
  }
  await Promise.all(["select 15", "set elsewhere v", "save"].map(send))
  return { file: await readFile(join(folder, "dump.rdb")), payloads, answers, hasLibrary }
}

const SETTINGS = "--port 0 --list-max-ziplist-size 16 --stream-node-max-entries 4 " +
  "--maxmemory-policy allkeys-lfu"

const make = async (server: string): Promise<Sample> => {
  const folder = await mkdtemp(join(tmpdir(), "raftcache-test-"))
  const path = join(folder, "socket")
  const child = spawn(server, [...SETTINGS.split(" "), "--dir", folder, "--unixsocket", path], {
    env: { ...process.env, LC_ALL: "C" },
    stdio: "ignore"
  })
  const client = new Redis({ path, retryStrategy: () => 10, maxRetriesPerRequest: 2_000 })
  // Connecting fails until the server listens.
  client.on("error", () => {})
  try {
    await client.ping()
    return await take(client, folder)
  } finally {
    client.disconnect()
    child.kill("SIGKILL")
    if (child.exitCode === null) await once(child, "exit")
    await rm(folder, { recursive: true })
  }
}

const samples = new Map<string, Promise<Sample>>()

export const sampleOf = (server: string): Promise<Sample> =>
  samples.getOrInsertComputed(server, make)
