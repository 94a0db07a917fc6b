/**
 * `MEMORY`: the size of the keys, by the estimate that eviction uses (kv/values/Size.ts), and the
 * memory of the process.
 */
import type { RedisCommand, Run, Server } from "./Command.ts"
import { container, entriesOf } from "./Command.ts"
import { subcommandsOf } from "./DataCommands.ts"

const describe = ({ store }: Server): string => {
  const { memory: { limitBytes }, usedBytes } = store
  const taken = `${store.total("size")} keys use about ${usedBytes} bytes`
  if (limitBytes === 0) return `${taken}. There is no memory limit (maxmemory is 0).\n`
  return usedBytes > limitBytes
    ? `${taken}, more than maxmemory (${limitBytes}): writes fail unless keys can be evicted.\n`
    : `${taken} of the ${limitBytes} that maxmemory allows.\n`
}

const doctor: Run = (_words, out, _client, server) => out.verbatim(describe(server))

const stats: Run = (_words, out, _client, { store, system }) => {
  const [keyCount, usedBytes] = [store.total("size"), store.usedBytes]
  const { arrayBuffers, heapUsed, rss } = system.memoryUsage()
  const fields = {
    "total.allocated": heapUsed + arrayBuffers,
    "keys.count": keyCount,
    "keys.bytes-per-key": keyCount === 0 ? 0 : Math.floor(usedBytes / keyCount),
    "dataset.bytes": usedBytes,
    "allocator.resident": rss
  }
  const entries = Object.entries(fields)
  out.map(entries.length)
  for (const [name, value] of entries) {
    out.text(name)
    out.integer(value)
  }
}

const { local } = entriesOf({
  group: "server",
  flags: [],
  tips: ["nondeterministic_output", "request_policy:all_shards", "response_policy:special"]
})

export const commands: ReadonlyArray<RedisCommand> = [
  container({
    name: "memory",
    group: "server",
    since: "4.0.0",
    helpSince: "4.0.0",
    summary: "Shows memory usage."
  }, [
    ...subcommandsOf("memory"),
    local("memory|doctor", "", 2, "4.0.0", doctor, "Reports on the memory usage of this node.", {
      differs: "Its text differs."
    }),
    local("memory|stats", "", 2, "4.0.0", stats, "Returns details about the memory usage.", {
      differs: "Fewer fields."
    })
  ])
]
