/** The options of the Redis server, as a program without types may write them. */
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { serve } from "../FakeServer.ts"

describe("the options of the Redis server", () => {
  it.effect("may be spelt like those of a node", () =>
    Effect.gen(function*() {
      const { ask } = yield* serve(
        { connectionsLimit: 5, port: "0", cluster_mode: false } as object
      )
      assert.deepStrictEqual(yield* ask("CONFIG", "GET", "cluster-enabled"), [
        "cluster-enabled",
        "no"
      ])
    }))

  it.effect.each<readonly [object, string]>([
    [{ protected: false }, `has no option protected. Did you mean "protectedMode"?`],
    [{ requirepass: "pw" }, "RedisServer.layer has no option requirepass"],
    [{ protectedMode: "no" }, `protectedMode: "no" is not true or false`],
    [{ password: "${PASSWORD}" }, "others could guess it"],
    [{ reads: "stael" }, `Did you mean "stale"?`],
    [{ groupName: "my cache" }, "is not a name without spaces"],
    [{ notifyKeyspaceEvents: "all" }, "is not letters of"],
    [{ port: 70_000 }, "port: 70000 is not a whole number from 0 to 65535"]
  ])(
    "are refused if they contain %j",
    ([given, expected]) =>
      Effect.map(Effect.flip(serve(given)), ({ message }) => assert.include(message, expected))
  )
})
