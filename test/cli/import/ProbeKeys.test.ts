import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as ProbeKeys from "../../../src/cli/import/ProbeKeys.ts"
import type { Server } from "../../../src/cli/import/Server.ts"

const serverOf = (replies: Record<string, number>) =>
  ({ ask: (name: string) => Effect.succeed(replies[name]) }) as unknown as Server

describe("a source that lacks the mark of a cluster", () => {
  const source = serverOf({ PTTL: -2 })

  it.effect("is another cluster", () =>
    Effect.gen(function*() {
      assert.isFalse(yield* ProbeKeys.isAmong(source, [serverOf({ PTTL: 59_000 })]))
    }))

  it.effect("may be that cluster, if the mark was evicted", () =>
    Effect.gen(function*() {
      const error = yield* Effect.flip(ProbeKeys.isAmong(source, [serverOf({ PTTL: -2 })]))
      assert.include(error.message, "has lost the marker key")
    }))
})
