import { afterEach, assert, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import type { DevCluster } from "../../src/cli/DevCluster.ts"
import * as DevKeys from "../../src/cli/DevKeys.ts"

const { setRawMode } = process.stdin

afterEach(() => {
  process.stdin.setRawMode = setRawMode
})

it.live("h reconnects all nodes, also before any other key and without a leader", () =>
  Effect.gen(function*() {
    process.stdin.setRawMode = () => process.stdin
    const members = ["n1", "n2", "n3"].map((id) => ({ id, isCutOff: id !== "n1" }))
    const cluster = { members, status: () => Effect.succeed(undefined) } as unknown as DevCluster
    const running = yield* Effect.forkChild(DevKeys.run(cluster).pipe(Effect.scoped))
    yield* Effect.yieldNow
    for (const key of ["h", "q"]) process.stdin.emit("keypress", key, { name: key })
    yield* Fiber.join(running)
    assert.deepStrictEqual(members.map(({ isCutOff }) => isCutOff), [false, false, false])
  }))
