/**
 * What the comparison with Redis (LibraryCalls.ts) cannot show: work, pauses, limits and state. A
 * few results are here, too, for machines without Redis.
 */
import { assert, describe, it } from "@effect/vitest"
import * as fc from "fast-check"
import { STEP_BYTES } from "../../../../src/base/Steps.ts"
import { Context } from "../../../../src/kv/lua/Context.ts"
import { libraries } from "../../../../src/kv/lua/library/Libraries.ts"
import { NESTING_LIMIT } from "../../../../src/kv/lua/library/Nesting.ts"
import { PATTERN_LIMIT_BYTES } from "../../../../src/kv/lua/library/Pattern.ts"
import * as Lua from "../../../../src/kv/lua/Lua.ts"
import { Meter } from "../../../../src/kv/lua/Meter.ts"
import { IS_LONG } from "../../../Long.ts"
import { contextOf, resultOf } from "../Running.ts"
import { calls, literal, programOf } from "./LibraryCalls.ts"

const environment = Lua.environmentOf(libraries)

const run = (source: string, limit?: number): string =>
  resultOf(source, contextOf(limit, environment))

const values = (expression: string): string => run(`return table.concat({${expression}}, " ")`)

const RUNS = IS_LONG ? 20_000 : 150

describe("Lua's libraries", () => {
  it.each([
    [`string.find("a.b", ".", 1, true)`, "2 2"],
    [`string.match("bull:q:12", "^(.-):(%a+):()(%d+)$")`, "bull q 8 12"],
    [`string.gsub("f(a(b)) c", "%b()", "<%0>")`, "f<(a(b))> c 1"],
    [`string.gsub("abc", "%w*", string.upper)`, "ABC 2"],
    [`string.format("%5.2f|%-4d|%#x|%q", 2.675, 7, 255, "a\\0")`, ` 2.67|7   |0xff|"a\\000"`],
    [`string.upper("\\233a")`, "\xe9A"],
    [`math.log10(1000), math.pow(10, 15), math.fmod(-7, 2)`, "3 1e+15 -1"],
    [`bit.band(2^32 + 6, 3), bit.tohex(-1, -4), bit.rshift(-1, 28)`, "2 FFFF 15"],
    [`struct.unpack(">hBc0", struct.pack(">hBc0", -2, 2, "ab"))`, "-2 ab 6"],
    [`cjson.encode({1, {a = "/\\n"}, {}, cjson.null})`, `[1,{"a":"\\/\\n"},{},null]`],
    [`cjson.decode('{"a":["\\\\ud83d\\\\ude00"]}').a[1]`, "\xf0\x9f\x98\x80"],
    [`cmsgpack.pack({300, -1, {a = 0.5}})`, "\x93\xcd\x01\x2c\xff\x81\xa1a\xca\x3f\0\0\0"]
  ])("give the results of Redis: %s", (expression, results) => {
    assert.strictEqual(values(expression), results)
  })

  it.each(Object.entries(calls))("raise only errors of Lua for any input: %s", async (_, call) => {
    for (const expression of await fc.sample(call, { numRuns: RUNS })) {
      assert.match(run(programOf(expression)), /^\d+\{/, expression)
    }
  })

  it("decode what JavaScript encodes, and encode it again", async () => {
    const hasNoEmptyArray = (json: string) => !json.includes("[]")
    const unit = fc.constantFrom("a", "\0", "\n", "\"", "\\", "/", "\x7f", "\xe9", "\u{1f600}")
    const leaf = fc.oneof(fc.integer(), fc.boolean(), fc.string({ unit }))
    const document = fc.dictionary(fc.string(), fc.oneof(leaf, fc.array(leaf)))
    for (
      const json of await fc.sample(
        document.map((d) => JSON.stringify(d)).filter(hasNoEmptyArray),
        { numRuns: 50 }
      )
    ) {
      const text = literal(Buffer.from(json).toString("latin1"))
      const again = run(
        `return cjson.encode(cmsgpack.unpack(cmsgpack.pack(cjson.decode(${text}))))`
      )
      assert.deepStrictEqual(JSON.parse(Buffer.from(again, "latin1").toString()), JSON.parse(json))
    }
  })

  it("find a text at any position of a long string", () => {
    const source = `
      for at = 16370, 16400 do
        local text = string.rep("a", at) .. "needle in a haystack" .. string.rep("a", 20000)
        assert(text:find("needle in a haystack", 1, true) == at + 1)
        assert(text:match("^a*()") == at + 1)
        assert(text:reverse():find("eldeen") == 20015)
      end`
    assert.strictEqual(run(source), "nil")
  })
})

describe("the state of Lua's libraries", () => {
  it("does not outlast a run", () => {
    const encoded = "return cjson.encode(math.pi)"
    assert.strictEqual(run(`cjson.encode_number_precision(3) ${encoded}`), "3.14")
    assert.strictEqual(run(encoded), "3.1415926535898")
  })

  it("gives random numbers that depend on the seed of the run alone", () => {
    const drawn = (seed: number) =>
      resultOf("return math.random()", new Context(environment, new Meter(Infinity), () => seed))
    assert.strictEqual(drawn(1), drawn(1))
    assert.notStrictEqual(drawn(1), drawn(2))
  })
})

describe("the work of Lua's libraries", () => {
  const LIMIT = 64 * STEP_BYTES

  it.each([
    `string.rep("x", 2^31 - 1)`,
    `string.find(string.rep("a", 40), string.rep("a*", 40) .. "b")`,
    `string.find(string.rep("a", 1e5), string.rep("a", 5e4) .. "b", 1, true)`,
    `string.find(string.rep("(", 1e5), "%b()")`,
    `string.gsub(string.rep("a", 1e3), ".", string.rep("%0", 1e4))`,
    `table.insert({}, -2^31, 1)`,
    `table.concat({string.byte(string.rep("a", 999), 1, -1)}, string.rep(",", 1e4))`,
    `cjson.encode_sparse_array(false, 0) cjson.encode({[2^31 - 1] = 1})`,
    `local t = {} for i = 1, 40 do t = {t, t} end cjson.encode(t)`,
    `local t = {} for i = 1, 9 do t[i] = t end cmsgpack.pack(t)`,
    `cjson.decode("[" .. string.rep("{},", 1e5))`,
    `cmsgpack.unpack("\\221\\255\\255\\255\\255" .. string.rep("\\144", 1e5))`
  ])("ends at the limit: %s", (source) => {
    assert.strictEqual(run(`pcall(function() ${source} end)`, LIMIT), "exhausted")
  })

  it.each([
    `text:find("x", 1, true)`,
    `text:find("%w*$")`,
    `text:find("^%b1x")`,
    `text:upper()`,
    `text:reverse()`,
    `string.gsub(("1"):rep(3e4), "1", "2")`,
    `string.format("%q", text)`,
    `cjson.encode(text)`,
    `cjson.decode("[" .. ("1,"):rep(1e4) .. "1]")`,
    `cmsgpack.unpack("\\220\\39\\16" .. text:sub(1, 1e4))`,
    `struct.size(("i"):rep(1e4))`,
    `table.sort({text:byte(1, 7000)})`
  ])("is done in steps: %s", (source) => {
    const context = contextOf(16 * LIMIT, environment)
    context.variables.set("text", "1".repeat(32 * STEP_BYTES))
    const steps = Lua.run(Lua.compile(source), context)
    let longest = 0
    for (let before = 0, isDone = false; !isDone; before = context.meter.spent) {
      const step = steps.next()
      isDone = step.done === true
      assert.oneOf(step.value?.kind, [undefined, "returned"])
      longest = Math.max(longest, context.meter.spent - before)
    }
    assert.isAbove(context.meter.spent, 16 * STEP_BYTES)
    // A table that doubles is counted at once.
    assert.isBelow(longest, 10 * STEP_BYTES)
  })
})

describe("the limits of Lua's libraries", () => {
  it("allow a pattern of the greatest length, however deep it backtracks", () => {
    const count = PATTERN_LIMIT_BYTES / 2
    const find = (more: string) => values(`("a"):rep(${count}):find(("a?"):rep(${count})${more})`)
    assert.strictEqual(find(""), `1 ${count}`)
    assert.match(find(` .. "a"`), /pattern too complex/)
  })

  it("allow tables of the deepest nesting, whatever the settings", () => {
    const json = (depth: number) =>
      run(`cjson.decode_max_depth(1e9) cjson.encode_max_depth(1e9)
        return #cjson.encode(cjson.decode(("["):rep(${depth}) .. ("]"):rep(${depth})))`)
    assert.strictEqual(json(NESTING_LIMIT), String(2 * NESTING_LIMIT))
    assert.match(json(NESTING_LIMIT + 1), /too many nested data structures/)
    assert.match(
      run("local t = {} t[1] = t cjson.encode_max_depth(1e9) cjson.encode(t)"),
      /excessive nesting \(4001\)/
    )
    const packed = (depth: number) => run(`return cmsgpack.unpack(("\\145"):rep(${depth}) .. "1")`)
    assert.strictEqual(packed(NESTING_LIMIT), "table")
    assert.match(packed(NESTING_LIMIT + 1), /stack overflow/)
  })

  it.each([
    `text:byte(1, -1)`,
    `cmsgpack.unpack(text)`,
    `struct.unpack(("b"):rep(#text), text)`
  ])("refuse too many results: %s", (expression) => {
    assert.match(run(`local text = ("1"):rep(9000) return ${expression}`), /stack overflow/)
  })

  it.each([
    `("x"):rep(2^30)`,
    `table.concat({1, 2, 3, 4}, ("x"):rep(2^27))`
  ])("end the run at a string that JavaScript could not hold: %s", (expression) => {
    assert.strictEqual(run(`return ${expression}`, Infinity), "exhausted")
  })
})
