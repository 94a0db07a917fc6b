import { Duration, Effect } from "effect"
import { expect, it } from "vitest"
import { RaftCache } from "../../src/index.ts"

it("a call has the errors of its loader, and takes durations", () =>
  Effect.gen(function*() {
    const calls = RaftCache.cachedCalls({ prefix: "app:", ttl: Duration.hours(1) })
    expect(yield* Effect.flip(calls.get("a", Effect.fail("down")))).toBe("down")
    yield* calls.get("a", Effect.succeed(0), { ttl: Duration.minutes })
    yield* calls.get("a", Effect.succeed(1), { ttl: Duration.minutes(9) })
    expect(yield* calls.get("a", Effect.succeed(2))).toBe(1)
    expect(yield* RaftCache.command(["TTL", "app:a"], { as: "number" })).toBeLessThan(600)
    expect((yield* Effect.flip(calls.get("a", Effect.void, 60 as never)))._tag).toBe("Invalid")
    yield* calls.invalidate("a")
    expect(yield* RaftCache.command(["HGETALL", "app:a"], { as: "record" })).toEqual({})
  }).pipe(Effect.provide(RaftCache.layerMemory), Effect.runPromise))
