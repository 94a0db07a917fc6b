import { assert, it, vi } from "@effect/vitest"
import { Effect } from "effect"
import * as Logs from "../../src/cli/Logs.ts"

it("each line is printed once, even if a part of the program provided logs of its own", async () => {
  const print = vi.spyOn(console, "error").mockImplementation(() => {})
  const logs = Logs.layer("Info")
  await Effect.runPromise(Effect.gen(function*() {
    yield* Effect.provide(Effect.void, logs)
    yield* Effect.provide(Effect.void, Logs.layer("Warn"))
    yield* Effect.provide(Effect.logInfo("once"), logs)
  }))
  const lines = print.mock.calls
  print.mockRestore()
  assert.lengthOf(lines, 1)
  assert.include(lines[0]![0], "message=once")
})

it("a message in JSON is one line, whatever it contains, also from a layer within", async () => {
  const print = vi.spyOn(console, "error").mockImplementation(() => {})
  const text = `"},\n{"level":"FATAL"} \\ \u001b[2J ü`
  await Effect.logWarning(text).pipe(
    Effect.provide(Logs.layer("Warn")),
    Logs.ofNode("n1"),
    Logs.inFormat("json"),
    Effect.runPromise
  )
  const lines = print.mock.calls.map(([line]) => String(line))
  print.mockRestore()
  assert.lengthOf(lines, 1)
  assert.notInclude(lines[0], "\n")
  assert.notInclude(lines[0], "\u001b")
  const entry = JSON.parse(lines[0]!)
  assert.hasAllKeys(entry, ["timestamp", "level", "fiber", "message", "node"])
  assert.include(entry, { level: "WARN", message: text, node: "n1" })
})
