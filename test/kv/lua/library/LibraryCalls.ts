/**
 * Random programs that call the libraries, with good, bad and damaged arguments. Each returns one
 * text that shows all results or the error. Redis returns the same text: the programs avoid the
 * order of `pairs`, addresses, the last digits of C's mathematics, and whatever outlasts a script.
 */
import * as fc from "fast-check"

/** An expression or statement of Lua. */
type Code = fc.Arbitrary<string>

const words = (text: string): Code => fc.constantFrom(...text.trim().split(/\s+/))

const joined = (part: Code, maxLength: number, separator = ""): Code =>
  fc.array(part, { maxLength, size: "max" }).map((parts) => parts.join(separator))

/** A template whose holes are drawn. */
const code = (texts: TemplateStringsArray, ...holes: ReadonlyArray<Code>): Code =>
  fc.tuple(...holes).map((drawn) => String.raw({ raw: texts }, ...drawn))

const mostly = (usual: Code, rare: Code): Code => fc.oneof({ arbitrary: usual, weight: 12 }, rare)

const bytes = (codes: fc.Arbitrary<number>, maxLength: number): Code =>
  joined(codes.map((byte) => String.fromCharCode(byte)), maxLength)

export const literal = (text: string): string =>
  `"${text.replace(/[^ !#-[\]-~]/g, (c) => `\\${String(c.charCodeAt(0)).padStart(3, "0")}`)}"`

/** The text, or in half of the cases the text with a piece cut out or put in. */
const damaged = (text: Code, piece: Code): Code =>
  fc.oneof(
    text,
    fc.tuple(text, fc.nat(), fc.nat(2), fc.oneof(piece, fc.constant("")))
      .map(([whole, place, cut, inserted]) => {
        const at = place % (whole.length + 1)
        return whole.slice(0, at) + inserted + whole.slice(at + cut)
      })
  )

const anyBytes = bytes(fc.nat(255), 12)
const small = fc.integer({ min: -6, max: 12 }).map(String)

const finite = fc.oneof(
  small,
  fc.integer({ min: -4_000, max: 4_000 }).map((count) => String(count / 16)),
  fc.double({ min: -100, max: 100, noNaN: true }).filter((x) => x !== 0).map(String),
  fc.double({ noNaN: true, noDefaultInfinity: true }).filter((x) => x !== 0).map(String),
  code`(${words("1 -1")}*2^${words("5 7 8 15 16 31 32 52 53 63 64")}+${words("-1 0 1")})`,
  words("0.1 1e14 1e15 1e100 99999.95 1e-5")
)

const number = mostly(finite, words("math.huge -math.huge (0/0) tonumber('-0')"))

const character = fc.constantFrom(..."aaabbcAZ019  ()[]%.-^$_\n\0\xe9\"\\/")
const subject = joined(character, 14).map(literal)
const text = fc.oneof(subject, anyBytes.map(literal), code`string.rep("ab\\0", ${words("11 90")})`)

const wrong = words("nil true false {} '' 'x' '2' 1.5 type")

/** A call. In some calls an argument has a wrong type, or the last ones are missing. */
const call = (name: Code | string, ...args: ReadonlyArray<Code>): Code =>
  fc.tuple(
    typeof name === "string" ? words(name) : name,
    fc.tuple(...args.map((each) => mostly(each, wrong))),
    fc.nat(4 * args.length + 2)
  ).map(([callee, drawn, count]) => `${callee}(${drawn.slice(0, count).join(", ")})`)

const set = fc.oneof(
  { arbitrary: words("a a b . . %a %d %s %w %l %u %p %c %x %z %A %S %W %% %. %("), weight: 4 },
  code`[${fc.constantFrom("", "^")}${joined(words("a b-z 0-9 %a %] %D - ] ^ z-a a-"), 3)}]`
)
const item = mostly(
  code`${set}${fc.constantFrom("", "", "*", "+", "-", "?")}`,
  words("() %1 %2 %b() %baa %f[%w] %f[%z] %f[^a]")
)
const pattern = damaged(
  code`${mostly(fc.constant(""), words("^"))}${
    joined(fc.oneof(item, item, code`(${joined(item, 2)})`), 3)
  }${mostly(fc.constant(""), words("$"))}`,
  fc.oneof(character, words("%b %f %0 %1"))
).map(literal)

const replacement = fc.oneof(
  joined(words("x %0 %1 %2 %% %y %"), 3).map(literal),
  words("{a='A',b=false,[1]=7,c={}} string.upper string.byte"),
  fc.constant("function(...) return select('#', ...) > 1 and table.concat({...}, '|') end")
)

const directive = code`%${joined(fc.constantFrom(..."-+ #0"), 2)}${
  fc.constantFrom("", "", "3", "12", "25")
}${fc.constantFrom("", "", ".", ".0", ".1", ".3", ".17", ".99")}`

const strings = [
  call("string.find", subject, fc.oneof(pattern, joined(character, 2).map(literal)), small, wrong),
  call("string.match", subject, pattern, small),
  code`string.match(${subject}, ${pattern})`,
  code`all(${call("string.gmatch", subject, pattern)})`,
  call("string.gsub", subject, pattern, replacement, small),
  code`string.gsub(${subject}, ${pattern}, ${replacement})`,
  call("string.sub string.byte", text, fc.oneof(small, number), fc.oneof(small, number)),
  call("string.len string.lower string.upper string.reverse", text),
  call("string.rep", subject, small),
  call("string.char", small, words("65 255 256"), small),
  code`string.format("<${directive}${words("d i u o x X c e E f g G s")}>", ${number})`,
  code`string.format("${directive}${words("s q")}", ${text})`,
  call("string.format", damaged(code`%%${directive}d %s`, character).map(literal), number, text)
]

const list = code`{${joined(mostly(small, words("'a' 'b' nil 0.5")), 12, ", ")}}`

const order = fc.constantFrom(
  "nil",
  "function(a, b) return a > b end",
  "function(a, b) return a % 3 < b % 3 end",
  "function(a, b) return (a or 0) < (b or 0) or a == 1 and b ~= nil end"
)

const changing = (change: Code): Code =>
  code`(function(t) local results = {${change}} return results, t, #t end)(${list})`

const t = fc.constant("t")

const tables = [
  call("table.concat", list, subject, small, small),
  call("table.getn table.maxn table.setn", list),
  call("table.foreachi", list, fc.constant("function(i, v) if v == 2 then return i end end")),
  changing(call("table.insert", t, small, small)),
  changing(code`table.insert(t, ${small})`),
  changing(call("table.remove", t, small)),
  changing(code`table.sort(t, ${order})`)
]

const inMath = (names: string): Code => code`math.${words(names)}`

const mathematics = [
  call(inMath("abs ceil floor sqrt modf frexp deg rad"), number),
  code`math.${words("fmod mod min max ldexp")}(${number}, ${number})`,
  code`near(${call(inMath("exp log log10 sin cos tan asin acos atan sinh cosh tanh"), number)})`,
  code`near(math.${words("pow atan2")}(${number}, ${number}))`,
  code`math.randomseed(${number}), math.random(), ${call("math.random", small, small)}`,
  call(code`bit.${words("tobit bnot bswap")}`, number),
  call(code`bit.${words("band bor bxor")}`, number, number, number),
  code`bit.${words("lshift rshift arshift rol ror")}(${number}, ${number})`,
  code`bit.tohex(${number}), bit.tohex(${number}, ${small})`
]

const layout = damaged(
  joined(words("< > ! !2 !4 b B h H l L T i I i1 i3 I5 I8 I12 f d x c c2 c0 s"), 4),
  fc.constantFrom(..." z!x")
).map(literal)

const structs = [
  code`struct.pack(${layout}, ${number}, ${number}, ${fc.oneof(number, text)}, ${number})`,
  call("struct.pack", layout, small, text),
  call("struct.unpack", layout, bytes(fc.oneof(fc.nat(3), fc.nat(255)), 30).map(literal), small),
  call("struct.size", layout)
]

/** A table is a list or has one key, so that the order of its keys is certain. */
const { value } = fc.letrec<{ value: string }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    fc.oneof(number, text, words("true false cjson.null {}")),
    mostly(code`{${joined(tie("value"), 4, ", ")}}`, words("type {1,nil,3}")),
    code`{[${fc.oneof(subject, small, words("0.5 true 100"))}] = ${tie("value")}}`,
    code`{string.byte(string.rep("a", ${words("15 16 300")}), 1, -1)}`
  )
}))

const jsonPiece = fc.oneof(
  character,
  words(`{ } [ ] : , " true null - + 0x1F 01 1e 1e999 inf NaN \\u00e9 \\ud83d \\ude00 \\u12`)
)

const json = damaged(
  fc.oneof(
    fc.json({ maxDepth: 2 }),
    code`["${joined(words("a \\n \\/ \\u0000 \\u07ff \\u20AC \\ud83d\\ude00"), 3)}" ,\t${small}]`,
    joined(jsonPiece, 4)
  ),
  jsonPiece
).map(literal)

/** A new `cjson` with one setting changed. */
const configured = (use: Code): Code =>
  code`(function(json) return {${
    fc.oneof(
      call("json.encode_sparse_array", words("true false 'on'"), small, small),
      call("json.encode_max_depth json.decode_max_depth json.encode_number_precision", small),
      call(
        "json.encode_invalid_numbers json.decode_invalid_numbers json.encode_keep_buffer",
        words("true false 'off' 'null'")
      )
    )
  }}, ${use} end)(cjson.new())`

const messagePack = bytes(
  fc.oneof(
    fc.nat(3),
    fc.integer({ min: 0xc0, max: 0xe0 }),
    fc.constantFrom(0x81, 0x92, 0xa1, 0xff)
  ),
  12
).map(literal)

const codecs = [
  call("cjson.encode", value),
  call("cjson.decode", json),
  code`cjson.decode(${json})`,
  configured(fc.oneof(code`json.encode(${value})`, code`json.decode(${json})`)),
  call("cmsgpack.pack", value, value),
  code`cmsgpack.unpack(string.sub(cmsgpack.pack(${value}, ${value}), ${words("1 1 2")}, ${
    words("-1 -1 -2")
  }))`,
  call("cmsgpack.unpack cmsgpack.unpack_one cmsgpack.unpack_limit", messagePack, small, small)
]

/** Expressions by library. They may use the functions of `PRELUDE`. */
export const calls: Readonly<Record<string, Code>> = {
  "string": fc.oneof(...strings),
  "table": fc.oneof(...tables),
  "math and bit": fc.oneof(...mathematics),
  "struct": fc.oneof(...structs),
  "cjson and cmsgpack": fc.oneof(...codecs)
}

const PRELUDE = `
local function show(v)
  if type(v) == "number" then return v ~= v and "nan" or string.format("%.17g", v) end
  if type(v) == "string" then return "'" .. v .. "'" end
  if type(v) == "boolean" then return tostring(v) end
  if type(v) ~= "table" then return type(v) end
  local parts = {}
  for key, item in pairs(v) do parts[#parts + 1] = show(key) .. "=" .. show(item) end
  table.sort(parts)
  return "{" .. table.concat(parts, " ") .. "}"
end
local function listed(...) return select("#", ...) .. show({...}) end
local function near(x) return x ~= x and "nan" or string.format("%.8g", x) end
local function all(iterator)
  local found = {}
  for a, b in iterator do found[#found + 1] = {a, b} end
  return found
end`

export const programOf = (expression: string): string =>
  `${PRELUDE}\nreturn listed(pcall(function() return ${expression} end))`

export const libraryProgram: Code = fc.oneof(...Object.values(calls)).map(programOf)
