/** Each function that starts a node checks its options (test/live/options has the rules). */
import { assert, describe, expect, it } from "@effect/vitest"
import { Effect, Layer, Schema } from "effect"
import { readdirSync, statSync } from "node:fs"
import { join } from "node:path"
import * as RaftCache from "../../src/cache/RaftCache.ts"
import * as NodeFolder from "../../src/cli/NodeFolder.ts"
import * as StateMachine from "../../src/effect/StateMachine.ts"
import type { Options } from "../../src/promise/index.ts"
import { open, openMemory } from "../../src/promise/index.ts"
import * as ClusterTest from "../../src/testing/effect/ClusterTest.ts"
import { simulate } from "../../src/testing/promise/index.ts"
import { temporaryFolder } from "../live/TemporaryFolder.ts"

const alone = (data: string, more: object) => ({ id: "n1", peers: "n1=127.0.0.1:0", data, ...more })

/** Opens a node, and closes it when its log has the sync mode `until`. */
const run = (options: Options, until: string) =>
  Effect.promise(async () => {
    await using cache = await open({ ...options, log: () => {} })
    do await cache.set("key", "value")
    while ((await cache.status() as RaftCache.Status).sync !== until)
  })

const refusalOf = <A, E extends { readonly message: string }>(layer: Layer.Layer<A, E>) =>
  Effect.map(Effect.flip(Effect.scoped(Layer.build(layer))), ({ message }) => message)

const Counter = StateMachine.make({
  name: "counter",
  command: Schema.Int,
  initial: 0,
  apply: (count, add) => [count + add, count + add],
  part: Schema.Int,
  snapshot: (count) => [count],
  restore: ([count = 0]) => count
})

describe("a misspelt option", () => {
  const misspelt = alone("/dev/null", { Reads: "STALE", heartbeet: 20 })
  const message = `has no option heartbeet. Did you mean "heartbeat"?`

  it("is refused by open", () => expect(open(misspelt)).rejects.toThrow(message))

  it.live("is refused by the layers of Effect", () =>
    Effect.gen(function*() {
      assert.include(yield* refusalOf(RaftCache.layer(misspelt)), message)
      assert.include(yield* refusalOf(StateMachine.layer(Counter, misspelt)), message)
    }))

  it("is refused by the tests of applications", async () => {
    const [fault, hint] = [{ fault: true } as never, `Did you mean "faults"?`]
    await expect(simulate(fault, () => {})).rejects.toThrow(hint)
    await expect(ClusterTest.run(fault, Effect.void)).rejects.toThrow(hint)
    await expect(ClusterTest.run({ faults: "no" as never }, Effect.void)).rejects.toThrow(
      "Pass true, or"
    )
  })
})

describe("an option that a call would not carry out", () => {
  it("is refused with promises", async () => {
    await using cache = await openMemory()
    await expect(cache.get("a", { ttl: 1 } as never)).rejects.toThrow("no option ttl")
    await expect(cache.delete("a", { keepTtl: true } as never)).rejects.toThrow("no option keepTtl")
  })

  it.live("is refused with Effect", () =>
    Effect.gen(function*() {
      const cache = yield* RaftCache.RaftCache
      const { message } = yield* Effect.flip(cache.set("a", "1", { timeout: 1 } as never))
      assert.include(message, "use withRequestOptions")
    }).pipe(Effect.provide(RaftCache.layerMemory)))
})

describe("a peer port that other machines could reach", () => {
  // No machine has this address, so a node that protected mode lets pass opens no port.
  const bind = "192.0.2.1:7101"
  // A single node would try its port before it creates a file.
  const peers = "n1=127.0.0.1:7101,n2=127.0.0.1:7102"
  const outcomeOf = (more: object) =>
    Effect.flatMap(
      temporaryFolder,
      (data) =>
        Effect.promise(() =>
          open(alone(data, { bind, log: () => {}, peers, ...more })).catch((
            { message }: Error
          ) => ({
            isRefused: message.includes("--cluster-secret-file"),
            hasFiles: readdirSync(data).length > 0
          }))
        )
    )

  it.live.each<readonly [object, boolean]>([
    [{ redis: { port: 0, password: "words" } }, true],
    [{ protectedMode: true, redis: { port: 0, protectedMode: false } }, true],
    [{ secret: "s".repeat(32) }, false],
    [{ protectedMode: false }, false],
    [{ redis: { port: 0, protectedMode: false } }, false]
  ])(
    "is refused without a secret, before the node has a file: %j",
    ([more, isRefused]) =>
      Effect.map(
        outcomeOf(more),
        (outcome) => expect(outcome).toEqual({ isRefused, hasFiles: !isRefused })
      )
  )

  it.live("is refused for a state machine, too", () =>
    Effect.gen(function*() {
      const counter = StateMachine.layer(Counter, alone(yield* temporaryFolder, { bind }))
      assert.include(yield* refusalOf(counter), "Give all nodes a secret")
    }))
})

describe("the data folder", () => {
  it.live("has no file that all users can read, even if it existed before", () =>
    Effect.gen(function*() {
      const data = yield* temporaryFolder
      yield* run(alone(data, {}), "always")
      const files = readdirSync(data).filter((name) => statSync(join(data, name)).isFile())
      assert.isNotEmpty(files)
      assert.isEmpty(files.filter((name) => (statSync(join(data, name)).mode & 0o007) !== 0))
    }))

  it.live("is not begun empty inside or above the data of its node", () =>
    Effect.gen(function*() {
      const above = yield* temporaryFolder
      const data = join(above, "old")
      yield* run(alone(data, {}), "always")
      for (const folder of [above, join(data, "n1")]) {
        const refusal = `${data} has the data of n1`
        assert.include(yield* refusalOf(RaftCache.layer(alone(folder, {}))), refusal)
        assert.include((yield* Effect.flip(NodeFolder.choose(folder, "n1"))).message, refusal)
      }
    }))

  it.live("may be beside old data, or inside that of another node or cluster", () =>
    Effect.gen(function*() {
      const above = yield* temporaryFolder
      const data = join(above, "node.old")
      yield* run(alone(data, {}), "always")
      yield* NodeFolder.choose(join(above, "node"), "n1")
      yield* NodeFolder.choose(join(data, "n2"), "n2")
      yield* Effect.scoped(
        Layer.build(StateMachine.layer(Counter, alone(join(data, "counter"), {})))
      )
    }))
})

describe("a cluster whose log has the sync mode everysec", () => {
  it.live("returns to always if no option asks for it", () =>
    Effect.gen(function*() {
      const data = yield* temporaryFolder
      yield* run(alone(data, { sync: "everysec" }), "everysec")
      yield* run(alone(data, {}), "always")
    }))
})
