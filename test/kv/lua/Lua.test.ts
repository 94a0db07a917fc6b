import { assert, describe, it } from "@effect/vitest"
import * as PseudoRandom from "../../../src/base/PseudoRandom.ts"
import { STEP_BYTES } from "../../../src/base/Steps.ts"
import { CALLS_LIMIT } from "../../../src/kv/lua/CallStack.ts"
import * as Lua from "../../../src/kv/lua/Lua.ts"
import { call, Native } from "../../../src/kv/lua/Native.ts"
import { IS_LONG } from "../../Long.ts"
import { examples, PRELUDE } from "./Examples.ts"
import { damaged, randomProgram } from "./RandomProgram.ts"
import { contextOf, resultOf } from "./Running.ts"

const workOf = (source: string): number => {
  const context = contextOf()
  assert.notMatch(resultOf(source, context), /^(error|syntax|exhausted)/)
  return context.meter.spent
}

const numbered = (count: number, text: (number: number) => string, separator: string): string =>
  Array.from({ length: count }, (_, number) => text(number)).join(separator)

describe.each(Object.entries(examples))("Lua agrees with Redis about %s", (_, programs) => {
  it.each(programs)("%s", (program, result) => {
    assert.strictEqual(resultOf(PRELUDE + program), result)
  })
})

describe("what differs between runs of Redis", () => {
  it.each([
    [
      "pairs follows insertion, after the array",
      `local t, s = { z = 1, a = 1, 1, 1 }, "" t[type] = 1 t.m = 1
       for k in pairs(t) do s = s .. (k == type and "f" or k) end return s`,
      "12zafm"
    ],
    [
      "tostring numbers objects in the order in which they are shown",
      `local a, b = {}, {} return tostring(b) .. tostring(type) .. tostring(b)`,
      "table: 0x000000000001function: 0x000000000002table: 0x000000000001"
    ],
    ["the collector reports nothing", `return collectgarbage("count") + gcinfo()`, "0"]
  ])("is the same in every run: %s", (_, program, result) => {
    assert.deepStrictEqual([resultOf(program), resultOf(program)], [result, result])
  })

  it.each(["loadstring", "load", "coroutine.wrap"])("%s is refused by name", (name) => {
    assert.include(resultOf(`${name}("")`), `'${name}' is not supported by raftcache: `)
  })
})

describe("a run", () => {
  it.each(["constructor", "__proto__", "process", "toString"])("has no global %s", (name) => {
    assert.include(resultOf(`return ({}).${name} or ("").${name} or ${name}`), "nonexistent global")
  })

  it("has variables of its own, also while another run is paused", () => {
    const program = Lua.compile("for i = 1, 1e5 do end return NAME .. _G.NAME")
    const runs = ["a", "b"].map((name) => {
      const context = contextOf()
      context.variables.set("NAME", name)
      return Lua.run(program, context)
    })
    let steps = runs.map((run) => run.next())
    while (!steps[0]!.done) steps = runs.map((run) => run.next())
    assert.deepStrictEqual(steps.map(({ value }) => value), [
      { kind: "returned", value: "aa" },
      { kind: "returned", value: "bb" }
    ])
  })

  it("reports the line in which it failed", () => {
    const run = Lua.run(Lua.compile("local function f()\nerror(true)\nend\nf()"), contextOf())
    assert.deepStrictEqual(run.next().value, { kind: "failed", error: true, line: 2 })
  })

  it("closes the library functions in progress when it is stopped", () => {
    const context = contextOf(10_000)
    let isClosed = false
    context.variables.set(
      "hold",
      new Native(function*(args) {
        try {
          return yield* call(args.at(1))
        } finally {
          isClosed = true
        }
      })
    )
    assert.strictEqual(resultOf("hold(function() repeat until false end)", context), "exhausted")
    assert.isTrue(isClosed)
  })
})

describe("work", () => {
  it.each([
    "while true do end",
    "local function f() return f() end f()",
    "while true do pcall(function() while true do end end) end",
    "xpcall(error, function() while true do end end)",
    "return setmetatable({}, { __index = function() while true do end end }).x",
    "table.sort({ 1, 2 }, function() while true do end end)"
  ])("is limited, and has a pause in each step: %s", (source) => {
    const context = contextOf(10 * STEP_BYTES)
    const { meter } = context
    const run = Lua.run(Lua.compile(source), context)
    let step = run.next()
    for (let before = 0; !step.done; before = meter.spent, step = run.next()) {
      assert.isBelow(meter.spent - before, STEP_BYTES + 2_000)
    }
    assert.strictEqual(step.value.kind, "exhausted")
    assert.isAbove(meter.spent, 9 * STEP_BYTES)
  })

  it.each([
    ["concatenation", `local _ = a .. "x"`],
    ["equality", "local _ = a == b"],
    ["order", "local _ = a < b"],
    ["a key", "local _ = ({ x = 1 })[a]"],
    ["a conversion", "tonumber(a)"],
    ["a message", "pcall(error, a)"]
  ])("counts the length of strings in %s", (_, statement) => {
    const start = `local a, b = ("x"):rep(8000), ("x"):rep(8000) `
    assert.isAtLeast(workOf(start + statement) - workOf(start), 2_000)
  })

  it("counts the keys that V8 cannot tell apart by their hash", () => {
    const filled = (count: number) =>
      workOf(`local s, t = ("x"):rep(20000), {} for i = 101, ${100 + count} do t[s .. i] = 1 end`)
    assert.isAbove(filled(40), 3 * filled(20))
  })

  it("counts the deleted keys that next passes", () => {
    const start = "local t = {} for i = 1, 5000 do t[i] = 1 end for i = 1, 5000 do t[i] = nil end "
    assert.isAtLeast(workOf(`${start} next(t)`) - workOf(start), 5_000)
  })

  it.each([
    ["a list", "t[#t + 1] = i"],
    ["a list that is filled from its end", "t[n - i + 1] = i"],
    ["a queue", "t[i] = i t[i - 256] = nil"],
    ["keys that come and go beside a list", `t[i] = i t["k" .. i] = i t["k" .. i] = nil`]
  ])("grows as the number of writes to %s", (_, write) => {
    const work = (n: number) => workOf(`local t, n = {}, ${n} for i = 1, n do ${write} end`)
    assert.isBelow(work(8_192), 5 * work(2_048))
  })

  it("is a part of the feature level: replicas must count alike", () => {
    const context = contextOf()
    for (const [program] of Object.values(examples).flat()) resultOf(PRELUDE + program, context)
    assert.strictEqual(context.meter.spent, 2_093_020)
  })
})

describe("a limit", () => {
  const names = (count: number) => numbered(count, (number) => `a${number}`, ",")

  it.each([
    ["too many syntax levels", `return ${"(".repeat(50_000)}`],
    ["too many syntax levels", `return ${"{".repeat(50_000)}`],
    ["too many syntax levels", `return ${"- ".repeat(50_000)}`],
    ["too many syntax levels", `return ${"2^".repeat(50_000)}`],
    ["too many syntax levels", "do ".repeat(50_000)],
    ["too many syntax levels", "return function() ".repeat(10_000)],
    ["main function has more than 200 local variables", `local ${names(201)}`],
    ["more than 60 upvalues", `local ${names(61)} return function() return ${names(61)} end`],
    ["function or expression too complex", `return ${"1,".repeat(250)}1`],
    ["function or expression too complex", `return ${"'a'..".repeat(50_000)}1`],
    ["variables in assignment", `${names(300)} = 1`],
    [
      "stack overflow",
      `local function f(...) return f(${"1,".repeat(200)} ...) end f(unpack({}, 1, 7000))`
    ],
    ["C stack overflow", "local function f() error(select(2, pcall(f)), 0) end f()"]
  ])("is an error of Lua: %s (%#)", (message, source) => {
    assert.include(resultOf(source), message)
  })

  it("does not apply to long chains, which need no nesting", () => {
    assert.strictEqual(resultOf(`local a = 1 return a${"+a".repeat(9_999)}`), "10000")
    assert.strictEqual(resultOf(`local t = {} t.t = t return t${".t".repeat(10_000)}`), "table")
    assert.strictEqual(resultOf(`return #{${"1,".repeat(10_000)}}`), "10000")
  })

  it("of calls is reached at a fixed depth, and can be caught", () => {
    const source = "local n = 0 local function f() n = n + 1 f() end pcall(f) return n"
    assert.strictEqual(resultOf(source), String(CALLS_LIMIT - 3))
  })
})

describe("a random program", () => {
  const SEEDS = IS_LONG ? 5_000 : 60

  it("returns its log, with the same work each time", () => {
    for (let seed = 0; seed < SEEDS; seed++) {
      const program = randomProgram(PseudoRandom.from(PseudoRandom.mix(seed)))
      assert.strictEqual(workOf(program), workOf(program), `seed ${seed}`)
    }
  }, 600_000)

  it("causes only errors of Lua if it is damaged", () => {
    const endings = new Set<string>()
    for (let seed = 0; seed < SEEDS; seed++) {
      const draw = PseudoRandom.from(PseudoRandom.mix(seed))
      const program = randomProgram(draw)
      for (let copy = 0; copy < 5; copy++) {
        endings.add(resultOf(damaged(program, draw), contextOf(500_000)).split(":")[0]!)
      }
    }
    assert.includeMembers([...endings], ["syntax", "error", "table"])
  }, 600_000)
})
