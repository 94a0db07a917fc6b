/**
 * Starts a single Redis, which replicates nothing, to show what consensus costs.
 */
import * as Processes from "./Processes.mjs"
import * as Raftcache from "./Raftcache.mjs"

let isNamed = false

/** Prints once what `redis-server` is. Valkey installs itself under that name, too. */
const name = (version) => {
  const [, server, number] = /^(\w*) ?server v=(\S+)/i.exec(version) ?? []
  if (!isNamed) console.log(`"Redis" is ${server || "Valkey"} ${number}`)
  isNamed = true
}

/** `fsync` is the value of `appendfsync`: without one, it writes no log. */
export const start = async (folder, fsync) => {
  name(await Processes.run("redis-server", ["--version"]))
  const [port] = await Processes.freePorts(1)
  const words = Processes.flags({
    bind: "127.0.0.1",
    port,
    save: "",
    ...(fsync === undefined ? { appendonly: "no" } : { appendonly: "yes", appendfsync: fsync })
  })
  const server = Processes.start(
    "redis-server",
    [...words, "--dir", folder, "--loglevel", "warning"]
  )
  await Processes.eventually(async () =>
    await Raftcache.sendTo(port, "PING") === "+PONG" || undefined
  )
  return { pid: server.pid, port, stop: (signal = "SIGTERM") => server.signal(signal) }
}
