import { expect, it } from "@effect/vitest"
import { Effect, Logger } from "effect"
import { RawClient, request } from "../RawClient.ts"
import { connect, PASSWORD, serve } from "./Guarded.ts"

it.live("refused logins are logged once for each user, without any secret", () =>
  Effect.gen(function*() {
    const lines: Array<string> = []
    const logger = Logger.map(Logger.formatLogFmt, (line) => void lines.push(line))
    const { where } = yield* serve({ ann: "", bob: "off" }).pipe(
      Effect.provide(Logger.layer([logger]))
    )
    const session = yield* connect(where)
    yield* session.all("AUTH ann hidden1", "AUTH ann hidden2", "AUTH hidden3 ann", "AUTH hidden4 x")
    yield* session.all(`AUTH admin ${PASSWORD}`, "AUTH hidden5", `HELLO 2 AUTH bob ${PASSWORD}`)
    const from = `from 127.0.0.1:${session.raw.socket.localPort}`
    yield* Effect.promise(async () =>
      await expect.poll(() => lines.filter((line) => line.includes("login")), { timeout: 30_000 })
        .toEqual(
          ["the user ann", "an unknown user", "the user default", "the user bob"]
            .map((user) => expect.stringContaining(`refused a login as ${user} ${from}`))
        )
    )
    expect(lines.join()).not.toMatch(new RegExp(`hidden|${PASSWORD}`))
  }))

it.live("half-closed connections that share a check all get their replies", () =>
  Effect.gen(function*() {
    const { where } = yield* serve({ ann: "" })
    const text = request("AUTH", "ann", "old") + request("AUTH", "ann", PASSWORD) + request("PING")
    const all = () => Promise.all([1, 2, 3].map(() => RawClient.converse(where, text)))
    for (const replies of yield* Effect.promise(all)) {
      expect(replies).toMatch(/^-WRONGPASS.*\r\n\+OK\r\n\+PONG\r\n$/)
    }
  }))
