/** The errors of WAITAOF are those of Redis 7.4.7. The installed Redis 7.0 does not have it. */
import { describe, expect, it } from "@effect/vitest"
import { Context, Effect, Layer } from "effect"
import { Node } from "../../../src/node/Node.ts"
import { FakeNode } from "../FakeNode.ts"
import { serve } from "../FakeServer.ts"

/** The replies of a node to these lines. Without `isSynced`, it has no disk. */
const repliesTo = (lines: string, isSynced?: (writes: number) => boolean) =>
  Effect.gen(function*() {
    const node = new FakeNode()
    const syncedCopies = isSynced && (() => {
      const writes = node.calls.length
      return { isSyncedHere: () => isSynced(writes), others: 2 }
    })
    const layer = Layer.flatMap(
      node.layer,
      (services) =>
        Layer.succeedContext(
          Context.add(services, Node, { ...Context.get(services, Node), syncedCopies })
        )
    )
    const client = yield* (yield* serve({}, Object.assign(node, { layer }))).connect
    client.send(`${lines}; QUIT; `.replaceAll("; ", "\r\n"))
    return (yield* Effect.promise(() => client.ended())).split("\r\n").slice(0, -2).join(" ")
  })

const onlyEmptyLog = (writes: number) => writes === 0

describe("WAITAOF", () => {
  it.live("waits for the sync of this node, but not for more members", () =>
    Effect.gen(function*() {
      let checks = 0
      expect(yield* repliesTo("WAITAOF 1 9 0", () => ++checks > 3)).toBe("*2 :1 :2")
    }))

  it.live.each([
    ["at its timeout", "SET a 1; WAITAOF 1 0 1", "+OK"],
    ["if it need not wait", "SET a 1; WAITAOF 0 0 0", "+OK"],
    ["in a transaction", "MULTI; SET a 1; WAITAOF 1 0 0; EXEC", "+OK +QUEUED +QUEUED *2 +OK"]
  ])("does not count an unsynced write %s", ([, lines, before]) =>
    Effect.gen(function*() {
      expect(yield* repliesTo(lines!, onlyEmptyLog)).toBe(`${before} *2 :0 :2`)
    }))

  it.live("counts nothing without a disk, and refuses to wait for one", () =>
    Effect.gen(function*() {
      expect(yield* repliesTo("WAITAOF 0 1 0; WAITAOF 1 0 0")).toMatch(
        /^\*2 :0 :0 -ERR WAITAOF cannot be used when numlocal is set .* data folder$/
      )
    }))

  it.live.each([
    ["x 0 0", "value is not an integer or out of range"],
    ["2 0 0", "value is out of range, value must between 0 and 1"],
    ["-1 0 0", "value is out of range, value must between 0 and 1"],
    ["0 x 0", "value is out of range, must be positive"],
    ["0 -1 0", "value is out of range, must be positive"],
    ["0 0 x", "timeout is not an integer or out of range"],
    ["0 0 -1", "timeout is negative"]
  ])("refuses %s", ([words, error]) =>
    Effect.gen(function*() {
      expect(yield* repliesTo(`WAITAOF ${words}`)).toBe(`-ERR ${error}`)
    }))
})

describe("the version of Redis", () => {
  it.live("is 7.4 for clients", () =>
    Effect.gen(function*() {
      expect(yield* repliesTo("HELLO")).toContain("redis $7 version $5 7.4.0 ")
      expect(yield* repliesTo("INFO server")).toContain(" redis_version:7.4.0 ")
    }))

  // A script can store these texts, so they must be the same on the replicas of every release.
  it.live.each([
    ["redis.REDIS_VERSION .. '/' .. redis.REDIS_VERSION_NUM", "7.0.15/458767"],
    ["redis.pcall('waitaof', 0, 0, 0)", "-ERR Unknown Redis command called from script"],
    ["redis.pcall('info')", "-ERR This Redis command is not allowed from script"],
    ["redis.pcall('cluster', 'myshardid')", "-ERR This Redis command is not allowed from script"]
  ])("is 7.0 for scripts: %s", ([code, reply]) =>
    Effect.gen(function*() {
      expect(yield* repliesTo(`EVAL "return ${code}" 0`)).toContain(reply)
    }))
})
