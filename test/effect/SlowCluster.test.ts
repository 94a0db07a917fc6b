import { Effect, ManagedRuntime } from "effect"
import { afterEach, expect, it, vi } from "vitest"
import { RaftCache } from "../../src/index.ts"
import {
  millisOf,
  OPTIONS,
  sleep,
  slowDown,
  TIMEOUT_MILLIS,
  withSlowWrites
} from "../promise/SlowWrites.ts"

afterEach(() => void vi.restoreAllMocks())

it("a repeated miss of cached waits a second for a slow cluster", () =>
  withSlowWrites(0, async ({ delay, url }) => {
    const { get } = RaftCache.cached({ ...OPTIONS, ttl: 3_600_000, load: Effect.succeed<number> })
    const runtime = ManagedRuntime.make(RaftCache.layerClient({ at: url }))
    const run = (id: number) => runtime.runPromise(get(id))
    const others = setInterval(() => void run(Date.now()).catch(() => {}), 200)
    await slowDown(delay, 2_000)
    await run(1).then(() => sleep(6_000))
    expect(await millisOf(run(1))).toBeLessThan(TIMEOUT_MILLIS)
    clearInterval(others)
    await runtime.dispose()
  }))
