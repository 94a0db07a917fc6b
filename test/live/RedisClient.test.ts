import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { once } from "node:events"
import * as Net from "node:net"
import * as RedisClient from "../../src/live/RedisClient.ts"

/** A server that knows no users, like Redis 5, and answers anything else with a large number. */
const oldRedis = Effect.acquireRelease(
  Effect.promise(async () => {
    const server = Net.createServer((socket) =>
      socket.on("error", () => {}).on("data", (request) => {
        const [count, , name] = String(request).split("\r\n")
        if (name !== "AUTH") socket.write(":9223372036854775807\r\n")
        else if (count === "*2") socket.write("+OK\r\n")
        else socket.write("-ERR wrong number of arguments for 'auth' command\r\n")
      })
    )
    await once(server.listen(0, "127.0.0.1"), "listening")
    return server
  }),
  (server) => Effect.sync(() => server.close())
)

it.live("the program's client logs in to Redis 5, and rounds no integer", () =>
  Effect.gen(function*() {
    const { port } = (yield* oldRedis).address() as Net.AddressInfo
    const address = { host: "127.0.0.1", port, credentials: { user: "default", password: "p" } }
    assert.strictEqual(yield* RedisClient.ask(address, ["PTTL", "k"]), "9223372036854775807")
  }))
