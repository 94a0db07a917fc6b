/**
 * writer.mjs /MOUNT/SYNC-MODE...: opens a cluster of one node in each folder, all in one process
 * because a start is slow here. It reports the numbers that each has stored, and then stores the
 * next ones until the power is cut. Reports go to the third serial port, which outlasts the cut.
 */
import { openSync, writeSync } from "node:fs"
import { createRequire } from "node:module"
import { connect } from "node:net"
import { basename } from "node:path"
import { createInterface } from "node:readline"

const { open } = createRequire("/usr/local/lib/")("raftcache/promise")

const MOST_WRITES = 100_000

const serial = openSync("/dev/ttyS2", "w")
const report = (fields) => writeSync(serial, `${JSON.stringify(fields)}\n`)

const clientOf = (port) => {
  const socket = connect(port, "127.0.0.1").setNoDelay()
  const lines = createInterface({ input: socket })[Symbol.asyncIterator]()
  const reply = async () => {
    const { value: line } = await lines.next()
    if (line[0] === "-") throw new Error(line)
    if (line[0] === "$") return (await lines.next()).value
    if (line[0] !== "*") return line
    const items = []
    while (items.length < Number(line.slice(1))) items.push(await reply())
    return items
  }
  return (...words) => {
    const encoded = words.map((word) => `$${String(word).length}\r\n${word}\r\n`)
    socket.write(`*${words.length}\r\n${encoded.join("")}`)
    return reply()
  }
}

await Promise.all(
  process.argv.slice(2).map(async (data, at) => {
    const port = 6379 + at
    const peers = `n1=127.0.0.1:${7101 + at}`
    const sync = basename(data)
    await open({ id: "n1", peers, data, sync, redis: { port }, requestTimeout: "1 minute" })
    const [ask, askAside] = [clientOf(port), clientOf(port)]
    const found = (await ask("LRANGE", "numbers", 0, -1)).map(Number)
    report({ data, found })
    let snapshot
    for (let number = found.length + 1; number <= MOST_WRITES; number++) {
      await ask("RPUSH", "numbers", number)
      report({ data, acknowledged: number })
      // Large values and snapshots give a cut more to hit.
      if (number % 4 === 0) await ask("SET", number % 40, "x".repeat(Math.random() ** 3 * 400_000))
      if (number % 25 === 0) {
        await snapshot
        snapshot = askAside("RAFT", "SNAPSHOT")
      }
    }
  })
)
