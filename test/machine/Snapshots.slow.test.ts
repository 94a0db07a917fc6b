import { assert, it } from "@effect/vitest"
import { Deferred, Effect, Exit, Layer, Logger, Schema } from "effect"
import * as StateMachine from "../../src/effect/StateMachine.ts"
import { freePort } from "../live/tcp/RawPeer.ts"
import { temporaryFolder } from "../live/TemporaryFolder.ts"

const Lowest = StateMachine.make({
  name: "lowest",
  command: Schema.Struct({ price: Schema.optional(Schema.Number), note: Schema.String }),
  initial: Infinity,
  apply: (lowest, { price = Infinity }) => [Math.min(lowest, price), undefined],
  part: Schema.Finite,
  snapshot: (lowest) => [lowest],
  restore: ([lowest]) => lowest!
})

/** A snapshot is due after 64 MiB of commands. */
const [COMMANDS, NOTE] = [17, "x".repeat(4 * 1024 * 1024)]

it.live("a node whose state does not fit into a snapshot warns, and keeps its log", () =>
  Effect.gen(function*() {
    const peers = `n1=127.0.0.1:${yield* freePort}`
    const options = { id: "n1", peers, data: yield* temporaryFolder, requestTimeout: 60_000 }
    const node = StateMachine.layer(Lowest, options)
    const warning = yield* Deferred.make<string>()
    const logger = Logger.make(({ message }) => {
      const text = String(message)
      if (text.startsWith("No snapshot")) Deferred.doneUnsafe(warning, Exit.succeed(text))
    })
    yield* Effect.gen(function*() {
      for (let count = 0; count < COMMANDS; count++) yield* Lowest.submit({ note: NOTE })
      assert.match(yield* Deferred.await(warning), /lowest .* Expected a finite number/)
      assert.strictEqual((yield* Lowest.status).snapshotIndex, 0)
      yield* Lowest.submit({ price: 5, note: "" })
    }).pipe(
      Effect.provide(Layer.provide(node, Logger.layer([logger])))
    )
    assert.strictEqual(yield* Effect.provide(Lowest.read((lowest) => lowest), node), 5)
  }))
