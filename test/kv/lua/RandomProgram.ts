/**
 * Generates programs of Lua that end soon and return a log of what they computed. Expressions
 * mostly have the type that their place needs, so that programs get far. The others cause errors,
 * whose messages are logged.
 *
 * The log must be the same in Redis, so it shows no address, no order of `pairs` and no sign of NaN
 * or of zero, which Lua 5.1 takes from the first constant of a function that equals it.
 */
import type { Draw } from "../../../src/base/PseudoRandom.ts"

const PRELUDE = `local out = {}
local function log(...)
  for i = 1, select("#", ...) do
    local v = select(i, ...)
    if type(v) == "table" or type(v) == "function" then v = type(v) end
    out[#out + 1] = (v ~= v or v == 0) and "0" or tostring(v)
  end
  return ...
end
local function cut(s) return type(s) == "string" and #s > 40 and "long" or s end
local function sum(t) local n = 0 for _ in pairs(t) do n = n + 1 end return n end
local meta = {}
for _, e in ipairs({ "add", "sub", "mul", "mod", "unm", "concat", "eq", "lt", "index", "newindex", "call" }) do
  meta["__" .. e] = function(a, b) log(e, a, b) return (e == "concat" or #out % 3 > 0) and #out, 1 end
end
local o1, o2 = setmetatable({}, meta), setmetatable({ x = 1 }, meta)
local n0, s0, t0, v0 = 3, "s", { 1, 2, 3, x = 4 }
`

/** The first letter of a variable's name: number, string, table, any value, function. */
type Kind = "n" | "s" | "t" | "v" | "f"

type Choices = ReadonlyArray<string | (() => string)>

class Generator {
  readonly #draw: Draw
  #scope = ["n0", "s0", "t0", "v0"]
  #names = 0
  #isInLoop = false
  /** How many more compound expressions and statements there may be. */
  #fuel = 0

  constructor(draw: Draw) {
    this.#draw = draw
  }

  program(): string {
    const parts = this.#some(
      6,
      () => {
        this.#fuel = 40
        return `log(pcall(${this.#function()}, 1, nil, "z"))`
      },
      "\n",
      1
    )
    return `${PRELUDE}${parts}\nlog(n0, s0, v0)\nreturn out`
  }

  #one(...choices: Choices): string {
    const choice = choices[this.#draw(choices.length)]!
    return typeof choice === "string" ? choice : choice()
  }

  #some(most: number, item: () => string, separator = ", ", least = 0): string {
    return Array.from({ length: least + this.#draw(most + 1 - least) }, item).join(separator)
  }

  #variable(kind: Kind): string {
    const names = this.#scope.filter((name) => name.startsWith(kind))
    return names.length === 0 ? "log" : this.#one(...names)
  }

  /** Sometimes a name that hides another one. */
  #newName(kind: Kind): string {
    return kind !== "f" && this.#draw(4) === 0 ? this.#variable(kind) : `${kind}${++this.#names}`
  }

  #of(kind: Kind): string {
    if (this.#draw(40) === 0) return this.#one("nil", "v0", "o1", "{}", () => this.#field())
    if (kind === "n") return this.#number()
    if (kind === "s") return this.#string()
    return kind === "t" ? this.#table() : this.#any()
  }

  #expression(simple: Choices, compound: Choices): string {
    if (this.#draw(2) === 0 || this.#fuel-- <= 0) return this.#one(...simple)
    const text = this.#one(...compound)
    return this.#draw(3) === 0 ? `(${text})` : text
  }

  #number(): string {
    const n = () => this.#of("n")
    return this.#expression([
      () => this.#variable("n"),
      () => String(1 + this.#draw(9)),
      () => this.#one("0.5", "1e3", "0x10", ".25", "'2'", "o1", "17")
    ], [
      () => `${n()} ${this.#one("+", "-", "*", "+\n")} ${n()}`,
      () => `${n()} ${this.#one("/ 4", "% 3", "% -2")}`,
      () => `(${this.#draw(5)} ^ 2)`,
      () => `- ${n()}`,
      () => `#${this.#variable(this.#draw(2) === 0 ? "s" : "t")}`,
      () => `select("#", ${this.#list(1)})`,
      () => `sum(${this.#of("t")})`,
      () => `cut(${this.#any()} and ${n()} or ${n()})`
    ])
  }

  #string(): string {
    return this.#expression([
      () => this.#variable("s"),
      () => this.#one(`""`, `"a"`, `'b\\n'`, `"\\0\\200"`, "[[x]]", `"10"`, "[=[\ny]]=]")
    ], [
      () => `cut(${this.#some(4, () => this.#of("s"), " .. ", 2)})`,
      () => `${this.#of("s")} .. ${this.#one("1.5", "7", "o2", () => `#${this.#variable("t")}`)} `,
      () => `type(${this.#list(1)})`
    ])
  }

  #table(): string {
    const field = () =>
      this.#one(
        () => this.#any(),
        () => this.#any(),
        () => `${this.#one("x", "y")} = ${this.#notNil()}`,
        () => `[ ${this.#key()} ] = ${this.#notNil()}`
      )
    return this.#expression(
      [() => this.#variable("t")],
      [
        () => `{ ${this.#some(5, field, this.#one(", ", "; "))} }`,
        () => `{ ${this.#some(60, () => this.#one("1", "2", "nil"))} }`,
        () => `setmetatable({}, { ${this.#one("__index", "__newindex")} = ${this.#table()} })`
      ]
    )
  }

  #key(): string {
    return this.#one(() => String(1 + this.#draw(6)), () => this.#of("n"), () => this.#of("s"))
  }

  #field(): string {
    const table = this.#draw(8) === 0 ? this.#one("o1", "v0", "t0.x") : this.#variable("t")
    return table + this.#one(".x", ".y", () => `[ ${this.#key()} ]`, `[#${table} + 1]`)
  }

  #call(): string {
    return this.#one(
      () => `${this.#variable("f")}(${this.#list(0)})`,
      () => `log(${this.#list(0)})`,
      () => `pcall(${this.#variable("f")}, ${this.#list(1)})`,
      () => `${this.#one("unpack", "rawget", "getmetatable")}(${this.#of("t")}, 2)`,
      () => `${this.#one("select", "tonumber", "assert", "rawequal", "o2")}(2, ${this.#list(1)})`,
      () => `({ m = log }):m${this.#one(`"s"`, "{}", "(...)")}`
    )
  }

  #any(): string {
    const comparison = () => this.#one("<", "<=", ">", ">=", "==", "~=")
    const typed = () => this.#of(this.#one("n", "s", "t") as Kind)
    return this.#expression([
      () => this.#one("nil", "true", "false", "...", "o1", "o2"),
      () => this.#variable("v"),
      () => this.#variable(this.#one("n", "s", "t") as Kind)
    ], [
      typed,
      typed,
      () => this.#field(),
      () => this.#call(),
      () => `not ${this.#any()}`,
      () => `${this.#any()} ${this.#one("and", "or", "==", "~=")} ${this.#any()}`,
      () => `${this.#of("n")} ${comparison()} ${this.#of("n")}`,
      () => `${this.#of("s")} ${comparison()} ${this.#of("s")}`,
      () => `o1 ${comparison()} o2`
    ])
  }

  /** After a field was set to nil, which border `#` finds in Redis depends on hashes. */
  #notNil(): string {
    return `(${this.#any()}) or false`
  }

  #list(least: number): string {
    return this.#some(3, () => this.#any(), ", ", least)
  }

  #function(): string {
    const parameters = this.#some(2, () => `${this.#newName("v")}, `, "")
    return `function(${parameters}...) ${this.#block(parameters.split(", "), false)} end`
  }

  /** `after` sees the locals of the block. */
  #block(names: ReadonlyArray<string> = [], isInLoop = this.#isInLoop, after = () => ""): string {
    const outer = [this.#scope, this.#isInLoop] as const
    this.#scope = [...this.#scope, ...names]
    this.#isInLoop = isInLoop
    const statements = this.#some(5, () => `${this.#statement()};\n`, "", 1)
    const last = this.#draw(4) > 0
      ? ""
      : this.#one(() => `return ${this.#list(0)}`, isInLoop ? "break" : "")
    const text = `${statements}${last} ${after()}`
    ;[this.#scope, this.#isInLoop] = outer
    return text
  }

  #local(): string {
    const kinds = this.#some(3, () => this.#one("n", "s", "t", "v"), "", 1).split("") as Array<Kind>
    const names = [...kinds, "v" as const].map((kind) => this.#newName(kind))
    const values = kinds.map((kind) => this.#of(kind)).join(", ")
    this.#scope.push(...names)
    return `local ${names.join(", ")} = ${values}${this.#one("", () => `, ${this.#list(1)}`)}`
  }

  #assignment(): string {
    const kinds = this.#some(3, () => this.#one("n", "s", "t", "v", "v"), "", 1).split("") as Array<
      Kind
    >
    const places = kinds.map((kind) =>
      kind === "v" && this.#draw(3) > 0 ? this.#field() : this.#variable(kind)
    )
    const values = kinds.map((kind) => kind === "v" ? this.#notNil() : `cut(${this.#of(kind)})`)
    return `${places.join(", ")} = ${values.join(", ")}`
  }

  #loop(): string {
    const name = `n${++this.#names}`
    const counter = `c${this.#names}`
    const count = `${counter} = ${counter} + 1`
    return this.#one(
      () =>
        `for ${name} = ${this.#one("1, 3", "2, 1, -0.5", "1, 0")} do ${
          this.#block([name], true)
        } end`,
      () => `for ${name}, v0 in ipairs({ ${this.#list(0)} }) do ${this.#block([name], true)} end`,
      () => `local ${counter} = 0 while ${counter} < 2 do ${count}; ${this.#block([], true)} end`,
      () =>
        `local ${counter} = 0 repeat ${count}; ` +
        this.#block([], true, () => `until ${counter} > 1 or ${this.#any()}`)
    )
  }

  #statement(): string {
    const log = () => `log(${this.#list(1)})`
    const simple = [log, log, () => this.#local(), () => this.#assignment(), () => this.#call()]
    if (this.#draw(3) > 0 || (this.#fuel -= 3) <= 0) return this.#one(...simple)
    return this.#one(
      () => this.#loop(),
      () =>
        `if ${this.#some(3, () => `${this.#any()} then ${this.#block()}`, " elseif ", 1)} ` +
        `${this.#one("", () => `else ${this.#block()}`)} end`,
      () => `do ${this.#block()} end`,
      () => `log(pcall(${this.#function()}))`,
      () => `log(xpcall(${this.#function()}, log))`,
      () => `if ${this.#any()} then error(${this.#of("s")}, ${this.#draw(4)}) end`,
      () => {
        const [name, value] = [this.#newName("f"), this.#function()]
        this.#scope.push(name)
        return `local ${name} = ${value}`
      }
    )
  }
}

export const randomProgram = (draw: Draw): string => new Generator(draw).program()

const DEBRIS = [
  ..."()[]{}=,;.:#'\"\\-\n\x01\xff",
  ..."end function local ... .. [[ ]] --[[ 1e 0x break return until nil while".split(" ")
    .map((word) => ` ${word} `)
]

/** The program with a few of its tokens removed, replaced or repeated. It may never end. */
export const damaged = (program: string, draw: Draw): string => {
  const tokens = program.match(/\w+|[^]/g)!
  for (let left = 1 + draw(3); left > 0; left--) {
    const from = draw(tokens.length)
    const pieces = [[], [DEBRIS[draw(DEBRIS.length)]!], tokens.slice(from, from + 1 + draw(4))]
    tokens.splice(draw(tokens.length), draw(3), ...pieces[draw(pieces.length)]!)
  }
  return tokens.join("")
}
