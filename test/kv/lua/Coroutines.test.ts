/** Coroutines. redis/conversations/ScriptWords.ts also sends the examples to Redis. */
import { describe, expect, it } from "@effect/vitest"
import { coroutine } from "../../../src/kv/lua/Coroutines.ts"
import { libraries } from "../../../src/kv/lua/library/Libraries.ts"
import * as Lua from "../../../src/kv/lua/Lua.ts"
import { coroutineExamples, PRELUDE } from "./Examples.ts"
import { contextOf, resultOf } from "./Running.ts"

const environment = Lua.environmentOf({ ...libraries, coroutine })

const run = (source: string, limit?: number): string =>
  resultOf(PRELUDE + source, contextOf(limit, environment))

const workOf = (source: string): number => {
  const context = contextOf(undefined, environment)
  expect(resultOf(source, context)).toBe("nil")
  return context.meter.spent
}

const DESCEND = "local function down(n, f) if n == 0 then f() else down(n - 1, f) end return 1 end "

describe("coroutines", () => {
  it.each(coroutineExamples)("agree with Redis about %s", (program, result) => {
    expect(run(program)).toBe(result)
  })

  it("share the limit of depth with those that resume them", () => {
    const resumedAt = (depth: number) =>
      run(`${DESCEND} local next = coroutine.wrap(down) next(15000, coroutine.yield)
        return down(${depth}, next)`)
    expect(resumedAt(4_000)).toBe("1")
    expect(resumedAt(6_000)).toMatch(/^error: .*stack overflow$/)
  })

  it("count the memory of the frames that wait, and only once", () => {
    const waiting = (count: number, yields: number) =>
      workOf(`${DESCEND} for _ = 1, ${count} do
        local next = coroutine.wrap(down)
        next(1000, function() while true do coroutine.yield() end end)
        for _ = 2, ${yields} do next() end
      end`)
    expect(waiting(10, 1)).toBeGreaterThan(10 * 1000 * 4 * 160)
    expect(waiting(1, 10)).toBeLessThan(waiting(2, 1))
  })

  it("cannot catch the limit of work", () => {
    expect(run("coroutine.resume(coroutine.create(function() while true do end end))", 1e5))
      .toBe("exhausted")
  })

  it("have a work that is a part of the feature level", () => {
    expect(
      workOf(
        "for _ in coroutine.wrap(function() for i = 1, 9 do coroutine.yield(i) end end) do end"
      )
    )
      .toBe(3784)
  })
})
