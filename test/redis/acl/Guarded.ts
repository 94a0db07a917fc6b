/** A node without a disk whose Redis server has a users file, and clients that log in to it. */
import { Effect, Layer, References } from "effect"
import { scryptSync } from "node:crypto"
import { writeFileSync } from "node:fs"
import type * as Net from "node:net"
import { join } from "node:path"
import * as RaftCache from "../../../src/cache/RaftCache.ts"
import * as RedisServer from "../../../src/redis/server/Server.ts"
import * as PasswordHash from "../../../src/redis/state/PasswordHash.ts"
import { temporaryFolder } from "../../live/TemporaryFolder.ts"
import * as Reply from "../conversations/Reply.ts"
import { RawClient, request } from "../RawClient.ts"

export const PASSWORD = "secret"

const salt = Buffer.from("salt")

/** The hash of `PASSWORD`, with the lowest cost, so that logging in takes no time. */
export const HASH = PasswordHash.format({
  costLog: 1,
  blockSize: 8,
  parallelism: 1,
  salt,
  key: scryptSync(PASSWORD, salt, 32, { cost: 2 })
})

/** The rules of each user. */
export type Listed = Readonly<Record<string, string>>

/** A users file, whose first user is "admin", without rules. */
export const textOf = (users: Listed): string =>
  Object.entries({ admin: "", ...users }).map(([name, rules]) => `${name} ${HASH} ${rules}\n`)
    .join("")

export type Value = string | null | ReadonlyArray<Value>

const valueOf = (reply: Reply.Reply): Value =>
  reply.raw === "$-1\r\n" || reply.mark === "_"
    ? null
    : Reply.isList(reply)
    ? reply.items.map(valueOf)
    : reply.text

/** Takes requests as lines whose words are separated by spaces. Errors and numbers are texts. */
export class Session {
  readonly raw: RawClient
  #readBytes = 0

  constructor(raw: RawClient) {
    this.raw = raw
  }

  /** The next reply or push message, or "(closed)". */
  readonly next: Effect.Effect<Value> = Effect.promise(async () => {
    const read = (received: string) => Reply.read(received, this.#readBytes)
    const reply = read(await this.raw.until((received) => read(received) !== undefined))
    this.#readBytes += reply?.raw.length ?? 0
    return reply === undefined ? "(closed)" : valueOf(reply)
  })

  /** Sends the requests at once, and returns a reply for each. */
  all(...lines: ReadonlyArray<string>): Effect.Effect<Array<Value>> {
    return Effect.suspend(() => {
      this.raw.send(lines.map((line) => request(...line.split(" "))).join(""))
      return Effect.forEach(lines, () => this.next)
    })
  }

  ask(line: string): Effect.Effect<Value> {
    return Effect.map(this.all(line), ([reply]) => reply!)
  }
}

export const connect = (where: Net.NetConnectOpts) =>
  Effect.map(RawClient.scoped(where), (raw) => new Session(raw))

export const serve = (users: Listed, options: Partial<RedisServer.Options> = {}) =>
  Effect.gen(function*() {
    const usersFile = join(yield* temporaryFolder, "users")
    writeFileSync(usersFile, textOf(users))
    const server = RedisServer.layer({ host: "127.0.0.1", port: 0, usersFile, ...options })
    const services = yield* Layer.build(Layer.provide(server, RaftCache.layerMemory)).pipe(
      Effect.provideService(References.MinimumLogLevel, "Warn")
    )
    const where = yield* Effect.provide(RedisServer.RedisServer, services)
    const logIn = (name: string) =>
      Effect.tap(connect(where), (session) => session.ask(`AUTH ${name} ${PASSWORD}`))
    const admin = yield* logIn("admin")
    /** Replaces the file, and returns the reply to ACL LOAD. */
    const load = (changed: Listed | string) =>
      Effect.suspend(() => {
        writeFileSync(usersFile, typeof changed === "string" ? changed : textOf(changed))
        return admin.ask("ACL LOAD")
      })
    return { admin, load, logIn, usersFile, where }
  })
