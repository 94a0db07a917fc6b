import { assert, it } from "@effect/vitest"
import { Effect, Logger, LogLevel } from "effect"
import { makeStore } from "../../../src/access/LocalStore.js"
import * as RaftCache from "../../../src/cache/RaftCache.js"
import * as Command from "../../../src/kv/Command.js"
import * as Machine from "../../../src/kv/Machine.js"
import { Node } from "../../../src/node/Node.js"

it.live("a node applies a renewal before earlier writes, and a release after them", () =>
  Effect.gen(function*() {
    const node = yield* Node
    const applied = yield* Effect.async<ReadonlyArray<string>>((resume) => {
      const names: Array<string> = []
      const write = (name: string, command: Command.Command): void =>
        node.write(Command.encode(command), () => {
          if (names.push(name) === 3) resume(Effect.succeed(names))
        })
      write("write", { _tag: "Call", words: Command.words("SET", "a", "1") })
      write("release", { _tag: "RenewLeases", process: 1, released: [1] })
      write("renewal", { _tag: "RenewLeases", process: 1, released: [] })
    })
    assert.deepStrictEqual(applied, ["renewal", "write", "release"])
  }).pipe(Effect.provide(RaftCache.layerMemory), Logger.withMinimumLogLevel(LogLevel.None)))

it("a node expects renewals while there are leases, unless a script waits for its verdict", () => {
  const store = makeStore()
  const { isExpected } = Machine.urgency(store)
  assert.isFalse(isExpected())
  store.leases.loadProcess(1, "n1", 1)
  assert.isTrue(isExpected())
  store.trials.current = {} as never
  assert.isFalse(isExpected())
})
