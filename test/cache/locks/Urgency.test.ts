import { assert, it } from "@effect/vitest"
import { Clock, Effect, References } from "effect"
import { makeStore } from "../../../src/access/replica/LocalStore.ts"
import * as NodeAccess from "../../../src/access/replica/NodeAccess.ts"
import * as LeaseKeeper from "../../../src/cache/locks/LeaseKeeper.ts"
import * as RaftCache from "../../../src/cache/RaftCache.ts"
import * as Command from "../../../src/contract/Command.ts"
import * as Machine from "../../../src/kv/Machine.ts"
import { Node } from "../../../src/node/Node.ts"

it.live("a node applies a renewal before earlier writes, and a release after them", () =>
  Effect.gen(function*() {
    const node = yield* Node
    const applied = yield* Effect.callback<ReadonlyArray<string>>((resume) => {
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
  }).pipe(
    Effect.provide(RaftCache.layerMemory),
    Effect.provideService(References.MinimumLogLevel, "None")
  ))

it.effect("a node expects renewals from its own request to its close, but not during a trial", () =>
  Effect.gen(function*() {
    const store = makeStore()
    const { isExpected } = Machine.urgency(store)
    const access = { ...NodeAccess.make({} as never, store), name: () => "n1", write: () => {} }
    const keeper = yield* LeaseKeeper.make(access, store, yield* Clock.Clock)
    store.leases.loadProcess(1, "n2", 1)
    assert.isFalse(isExpected())
    keeper.take({ name: "own", ttlMillis: 1_000, permits: 1, mode: "Wait" })
    assert.isTrue(isExpected())
    store.trials.current = {} as never
    assert.isFalse(isExpected())
    store.trials.current = undefined
    keeper.close()
    assert.isFalse(isExpected())
  }))
