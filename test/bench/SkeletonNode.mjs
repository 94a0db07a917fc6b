/**
 * The least that a replicated store in Node.js has to do: a leader and two followers, a log that is
 * synced, checksums. There is no Raft: nobody else can lead, and a restart loses everything. So its
 * speed is the limit for a cluster of this design.
 *
 *   node SkeletonNode.mjs FOLDER PORT                  a follower
 *   node SkeletonNode.mjs FOLDER PORT PORT,PORT        the leader, with the ports of its followers
 *
 * `--sync` is `fdatasync`, `dsync` (the log is opened with O_DSYNC) or `never`. `--batches` limits
 * the number of batches that are not committed yet.
 */
import { constants, fdatasync, openSync, write, writeSync } from "node:fs"
import { connect, createServer } from "node:net"
import { join } from "node:path"
import { parseArgs } from "node:util"
import { crc32 } from "node:zlib"

const { positionals: [folder, port, followers], values: { batches, sync } } = parseArgs({
  allowPositionals: true,
  options: {
    batches: { type: "string", default: "Infinity" },
    sync: { type: "string", default: "fdatasync" }
  }
})

/** Length, number and checksum. A frame without records acknowledges the one with this number. */
const HEAD_BYTES = 12
const RECORD_HEAD_BYTES = 8

const { O_CREAT, O_DSYNC, O_WRONLY } = constants
const log = openSync(join(folder, "log"), O_CREAT | O_WRONLY | (sync === "dsync" ? O_DSYNC : 0))

/** Calls `done` when the frame is durable. */
const append = (frame, done) => {
  const written = (error) => {
    if (error) throw error
    done()
  }
  if (sync === "dsync") return write(log, frame, written)
  writeSync(log, frame)
  if (sync === "never") queueMicrotask(done)
  else fdatasync(log, written)
}

const sealed = (frame, number) => {
  frame.writeUInt32LE(frame.length, 0)
  frame.writeUInt32LE(number, 4)
  frame.writeUInt32LE(crc32(frame.subarray(HEAD_BYTES)), 8)
  return frame
}

const encode = (number, writes) => {
  const bytes = writes.reduce((sum, { key, value }) => sum + key.length + value.length, 0)
  const frame = Buffer.allocUnsafe(HEAD_BYTES + bytes + RECORD_HEAD_BYTES * writes.length)
  let at = HEAD_BYTES
  for (const { key, value } of writes) {
    at = frame.writeUInt32LE(key.length, at)
    at = frame.writeUInt32LE(value.length, at)
    at += frame.latin1Write(key, at)
    at += value.copy(frame, at)
  }
  return sealed(frame, number)
}

const apply = (frame, store) => {
  for (let at = HEAD_BYTES; at < frame.length;) {
    const keyAt = at + RECORD_HEAD_BYTES
    const valueAt = keyAt + frame.readUInt32LE(at)
    const end = valueAt + frame.readUInt32LE(at + 4)
    store.set(frame.latin1Slice(keyAt, valueAt), Buffer.from(frame.subarray(valueAt, end)))
    at = end
  }
}

/** Calls `read` with all bytes that have arrived. It returns how many of them it has used. */
const onBytes = (socket, read) => {
  let rest = Buffer.alloc(0)
  socket.setNoDelay()
  socket.on("error", () => {})
  socket.on("data", (bytes) => {
    const all = rest.length === 0 ? bytes : Buffer.concat([rest, bytes])
    rest = all.subarray(read(all))
  })
}

const onFrames = (socket, receive) =>
  onBytes(socket, (bytes) => {
    let at = 0
    while (at + HEAD_BYTES <= bytes.length && at + bytes.readUInt32LE(at) <= bytes.length) {
      const frame = bytes.subarray(at, at + bytes.readUInt32LE(at))
      if (crc32(frame.subarray(HEAD_BYTES)) !== frame.readUInt32LE(8)) throw new Error("checksum")
      receive(frame, frame.readUInt32LE(4))
      at += frame.length
    }
    return at
  })

const follow = () => {
  const store = new Map()
  createServer((leader) => {
    const waiting = []
    const next = () => {
      const frame = waiting[0]
      append(frame, () => {
        leader.write(sealed(Buffer.alloc(HEAD_BYTES), frame.readUInt32LE(4)))
        apply(frame, store)
        waiting.shift()
        if (waiting.length > 0) next()
      })
    }
    onFrames(leader, (frame) => {
      if (waiting.push(frame) === 1) next()
    })
  }).listen(Number(port), "127.0.0.1")
}

const [CR, ZERO] = [13, 48]

/** Reads `*3\r\n$3\r\nSET\r\n...` from `at` on. Undefined if the request is incomplete. */
const readRequest = (bytes, at) => {
  /** The number of a line, after its first character. */
  const line = () => {
    let number = 0
    for (at += 1; at < bytes.length && bytes[at] !== CR; at++) {
      number = 10 * number + bytes[at] - ZERO
    }
    at += 2
    return number
  }
  const words = []
  for (let left = line(); left > 0; left--) {
    const length = line()
    if (at + length + 2 > bytes.length) return undefined
    words.push(bytes.subarray(at, at + length))
    at += length + 2
  }
  return words.length === 0 ? undefined : { words, end: at }
}

const OK = Buffer.from("+OK\r\n")
const NOTHING = Buffer.from("$-1\r\n")

const lead = (ports) => {
  const store = new Map()
  /** The number of the last durable frame on each node. */
  const durable = [0, ...ports.map(() => 0)]
  const sent = new Map()
  let [last, committed] = [0, 0]
  let waiting = []
  let isWriting = false

  const replicate = () => {
    if (isWriting || waiting.length === 0 || sent.size >= Number(batches)) return
    const number = ++last
    const frame = encode(number, waiting)
    sent.set(number, waiting)
    waiting = []
    isWriting = true
    for (const link of links) link.write(frame)
    append(frame, () => {
      isWriting = false
      acknowledged(0, number)
    })
  }

  const acknowledged = (node, number) => {
    durable[node] = number
    const majority = [...durable].sort((one, other) => one - other)[1]
    const touched = new Set()
    while (committed < majority) {
      for (const { answer, client, key, value } of sent.get(++committed)) {
        store.set(key, value)
        answer.bytes = OK
        touched.add(client)
      }
      sent.delete(committed)
    }
    for (const client of touched) client.flush()
    replicate()
  }

  const links = ports.map((port, at) => {
    const socket = connect({ host: "127.0.0.1", port })
    onFrames(socket, (_, number) => acknowledged(at + 1, number))
    return socket
  })

  createServer((socket) => {
    /** The replies in the order of the requests. Those that are not known yet have no bytes. */
    const answers = []
    const flush = () => {
      const open = answers.findIndex(({ bytes }) => bytes === undefined)
      const ready = answers.splice(0, open === -1 ? answers.length : open)
      if (ready.length > 0) socket.write(Buffer.concat(ready.map(({ bytes }) => bytes)))
    }
    const client = { flush }
    const take = ([name, key, value]) => {
      const answer = { bytes: undefined }
      answers.push(answer)
      if (name.latin1Slice().toUpperCase() === "SET") {
        waiting.push({ key: key.latin1Slice(), value: Buffer.from(value), answer, client })
      } else {
        const found = store.get(key?.latin1Slice())
        answer.bytes = found === undefined
          ? NOTHING
          : Buffer.concat([Buffer.from(`$${found.length}\r\n`), found, Buffer.from("\r\n")])
      }
    }
    onBytes(socket, (bytes) => {
      let at = 0
      for (let request; (request = readRequest(bytes, at)) !== undefined; at = request.end) {
        take(request.words)
      }
      flush()
      // The requests of all clients that are ready now share a frame.
      setImmediate(replicate)
      return at
    })
  }).listen(Number(port), "127.0.0.1")
}

if (followers === undefined) follow()
else lead(followers.split(",").map(Number))
