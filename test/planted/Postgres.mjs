/**
 * PGlite as a server on a simulated port, so that the package pg has something to talk to. It has
 * one session: a transaction holds up all other connections, and so hides their races.
 */
import net from "node:net"

const READY = "Z\0\0\0\x05I"
const LOGGED_IN = `R\0\0\0\x08\0\0\0\0${READY}`
const ROLLBACK = Buffer.from("Q\0\0\0\x0drollback\0")
const TERMINATE = "X".charCodeAt(0)

export const postgres = (db) => () => {
  let [owner, waiting] = [undefined, []]
  const next = () => waiting.findIndex(([socket]) => (owner ?? socket) === socket)
  const drain = () => {
    while (next() >= 0) {
      const [[socket, message]] = waiting.splice(next(), 1)
      const reply = Buffer.from(db.execProtocolRawSync(message))
      owner = reply.toString("latin1").endsWith(READY) ? undefined : socket
      socket.write(reply)
    }
  }
  const serve = (socket) => {
    let rest = Buffer.alloc(0)
    socket.write(LOGGED_IN)
    socket.on("data", (bytes) => {
      rest = Buffer.concat([rest, bytes])
      while (rest.length >= 5 && rest.length > rest.readInt32BE(1)) {
        const size = 1 + rest.readInt32BE(1)
        if (rest[0] !== TERMINATE) waiting.push([socket, rest.subarray(0, size)])
        rest = rest.subarray(size)
      }
      drain()
    }).on("close", () => {
      waiting = waiting.filter(([each]) => each !== socket)
      if (owner !== socket) return
      db.execProtocolRawSync(ROLLBACK)
      owner = undefined
      drain()
    })
  }
  db.execProtocolRawSync(ROLLBACK)
  net.createServer((socket) => socket.on("error", () => {}).once("data", () => serve(socket)))
    .listen(5432)
}
