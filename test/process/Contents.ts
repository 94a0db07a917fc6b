/** Keys of every type, and a description of a server's keys that is the same for all servers. */
import { Array as Arrays } from "effect"
import type { RespClient } from "./RespClient.ts"

type Command = ReadonlyArray<string>

/** Writes a key of each type with `size` items, and streams with groups and without entries. */
export const someOfEachType = (size: number): ReadonlyArray<Command> => [
  ...Arrays.range(1, size).flatMap((n) => [
    ["RPUSH", "list", `item ${n % 100}`],
    ["SADD", "set", `member ${n}`],
    ["ZADD", "sorted set", n === 1 ? "-inf" : String(n / 3), `member ${n}`],
    ["XADD", "stream", `1-${n}`, "n", String(n), "n", ""]
  ]),
  ["XGROUP", "CREATE", "stream", "workers", "0"],
  ["XGROUP", "CREATE", "stream", "late", "$"],
  ["XGROUP", "CREATECONSUMER", "stream", "workers", "idle"],
  ["XREADGROUP", "GROUP", "workers", "ann", "COUNT", String(size >> 1), "STREAMS", "stream", ">"],
  ["XCLAIM", "stream", "workers", "bob", "0", "1-2"],
  ["XDEL", "stream", `1-${size}`],
  ["XGROUP", "CREATE", "empty stream", "workers", "$", "MKSTREAM"],
  ["XADD", "last id", "18446744073709551615-18446744073709551615", "a", "1"]
]

const sorted = (items: unknown, wordsEach: number): ReadonlyArray<string> =>
  Arrays.chunksOf(items as ReadonlyArray<string>, wordsEach).map(String).toSorted()

/** Leaves out times, what describes the memory of a server, and what Redis 8 has added. */
const UNEQUAL = /^(radix-tree-|idle|inactive|idmp-|pids-|iids-)/

const infoOf = (reply: unknown): Record<string, unknown> =>
  Object.fromEntries(
    Arrays.chunksOf(reply as ReadonlyArray<string>, 2).filter(([name]) => !UNEQUAL.test(name))
  )

const streamOf = async (client: RespClient, key: string) => {
  const rows = async (...command: Command) => await client.send(...command) as Array<Array<unknown>>
  const groups = (await rows("XINFO", "GROUPS", key)).map(infoOf).map(async (info) => {
    const name = String(info["name"])
    const pending = await rows("XPENDING", key, name, "-", "+", "1000000")
    const consumers = (await rows("XINFO", "CONSUMERS", key, name)).map(infoOf)
    return [info, consumers, pending.map(([id, consumer, , count]) => [id, consumer, count])]
  })
  return [
    await Promise.all(groups),
    infoOf(await rows("XINFO", "STREAM", key)),
    await rows("XRANGE", key, "-", "+")
  ]
}

const valueOf = async (client: RespClient, key: string): Promise<unknown> => {
  switch (await client.send("TYPE", key)) {
    case "hash":
      return sorted(await client.send("HGETALL", key), 2)
    case "list":
      return client.send("LRANGE", key, "0", "-1")
    case "set":
      return sorted(await client.send("SMEMBERS", key), 1)
    case "zset":
      // Later versions of Redis write the same score with fewer digits.
      return (await client.send("ZRANGE", key, "0", "-1", "WITHSCORES") as ReadonlyArray<string>)
        .map((word, at) => at % 2 === 0 || word.endsWith("inf") ? word : Number(word))
    case "stream":
      return streamOf(client, key)
    default:
      return client.send("GET", key)
  }
}

/** All keys, with their TTLs and values. */
export const contentOf = async (client: RespClient): Promise<ReadonlyArray<string>> => {
  const keys = (await client.send("KEYS", "*") as Array<string>).sort()
  return Promise.all(keys.map(async (key) => {
    const [time, value] = await Promise.all([client.send("PEXPIRETIME", key), valueOf(client, key)])
    return `${key} ${time} ${JSON.stringify(value)}`
  }))
}
