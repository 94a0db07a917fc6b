/**
 * Divides the text of a script into the tokens of Lua 5.1, and words errors of syntax as it does.
 */
import { LuaError } from "../Errors.ts"
import * as Numbers from "../Numbers.ts"

export interface Token {
  /** A keyword or a symbol as it is written, or `<name>`, `<string>`, `<number>` or `<eof>`. */
  readonly kind: string
  /** How a message quotes the token. */
  readonly text: string
  readonly value?: string | number
}

const END: Token = { kind: "<eof>", text: "<eof>" }

/** The keywords and symbols. */
const FIXED = new Map(
  ("and break do else elseif end false for function if in local nil not or repeat return then " +
    "true until while + - * / % ^ # == ~= <= >= < > = ( ) { } [ ] ; : , . .. ...").split(" ")
    .map((kind): [string, Token] => [kind, { kind, text: kind }])
)

/** The symbols with which no longer token begins. */
const LONE = new Map([..."+-*/%^#(){}];:,"].map((kind) => [kind, FIXED.get(kind)!]))

const ESCAPES: Readonly<Record<string, string>> = {
  a: "\x07",
  b: "\b",
  f: "\f",
  n: "\n",
  r: "\r",
  t: "\t",
  v: "\v"
}

const NEWLINE = /\n\r?|\r\n?/y
const NEWLINES = /\n\r?|\r\n?/g
const REST_OF_LINE = /[^\n\r]*/y
const NAME = /[A-Za-z_]\w*/y
const NUMBER = /\.?\d[\d.]*(?:[Ee][+-]?)?\w*/y
const SYMBOL = /[=~<>]=|\.{1,3}|[^]/y
const LONG_BRACKET = /\[=*\[/y
const BROKEN_LONG_BRACKET = /\[=+/y
const PLAIN_CHARACTERS = /[^\\\n\r"']*/y
const DECIMAL_ESCAPE = /\d{1,3}/y

export class Lexer {
  token = END
  /** The line up to which the text has been read. */
  line = 1
  /** The line of the token before `token`. Instructions are attributed to it. */
  lastLine = 1
  readonly #source: string
  readonly #chunkName: string
  #at = 0
  #ahead: Token | undefined = undefined

  constructor(source: string, chunkName: string) {
    this.#source = source
    this.#chunkName = chunkName
    this.advance()
  }

  /** Returns the current token, and goes on to the next. */
  advance(): Token {
    const { token } = this
    this.lastLine = this.line
    this.token = this.#ahead ?? this.#scan()
    this.#ahead = undefined
    return token
  }

  /** The token after the current one. */
  peek(): Token {
    return this.#ahead ??= this.#scan()
  }

  /** Skips the current token if it is of this kind. */
  accept(kind: string): boolean {
    if (this.token.kind !== kind) return false
    this.advance()
    return true
  }

  expect(kind: string): Token {
    if (this.token.kind !== kind) throw this.errorNear(`'${kind}' expected`)
    return this.advance()
  }

  /** Expects the token that closes the one that was opened in `line`. */
  expectClosing(kind: string, opening: string, line: number): void {
    if (this.token.kind !== kind && line !== this.line) {
      throw this.errorNear(`'${kind}' expected (to close '${opening}' at line ${line})`)
    }
    this.expect(kind)
  }

  name(): string {
    return this.expect("<name>").text
  }

  error(message: string): LuaError {
    return new LuaError(`${this.#chunkName}:${this.line}: ${message}`)
  }

  errorNear(message: string, text = this.token.text): LuaError {
    // In C, the token of a zero byte stands for no token.
    if (text === "char(0)") return this.error(message)
    return this.error(`${message} near '${text.split("\0", 1)[0]!}'`)
  }

  /** Reads what the sticky `pattern` matches here. */
  #read(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.#at
    if (!pattern.test(this.#source)) return undefined
    const from = this.#at
    this.#at = pattern.lastIndex
    return this.#source.slice(from, this.#at)
  }

  #skipNewline(): boolean {
    if (this.#read(NEWLINE) === undefined) return false
    this.line++
    return true
  }

  /** Skips white space and comments, and returns the character after them. */
  #skipToToken(): string | undefined {
    for (const source = this.#source; this.#at < source.length;) {
      const next = source[this.#at]!
      if (next === " " || next === "\t" || next === "\v" || next === "\f") this.#at++
      else if (next === "\n" || next === "\r") this.#skipNewline()
      else if (next === "-" && source[this.#at + 1] === "-") {
        this.#at += 2
        if (this.#longText("comment") === undefined) this.#read(REST_OF_LINE)
      } else return next
    }
    return undefined
  }

  #scan(): Token {
    const first = this.#skipToToken()
    if (first === undefined) return END
    const lone = LONE.get(first)
    if (lone !== undefined) {
      this.#at++
      return lone
    }
    if (first === "\"" || first === "'") return this.#quoted(first)
    const name = this.#read(NAME)
    if (name !== undefined) return FIXED.get(name) ?? { kind: "<name>", text: name }
    const numeral = this.#read(NUMBER)
    if (numeral !== undefined) {
      const value = Numbers.parse(numeral)
      if (value === undefined) throw this.errorNear("malformed number", numeral)
      return { kind: "<number>", text: numeral, value }
    }
    if (first === "[") {
      const long = this.#longText("string")
      if (long !== undefined) return long
      const broken = this.#read(BROKEN_LONG_BRACKET)
      if (broken !== undefined) throw this.errorNear("invalid long string delimiter", broken)
    }
    const kind = this.#read(SYMBOL)!
    const isControl = first < " " || first === "\x7f"
    return FIXED.get(kind) ?? { kind, text: isControl ? `char(${first.charCodeAt(0)})` : kind }
  }

  /** Reads `[[...]]` or `[=[...]=]`, if one begins here. */
  #longText(what: "string" | "comment"): Token | undefined {
    const opening = this.#read(LONG_BRACKET)
    if (opening === undefined) return undefined
    const closing = opening.replaceAll("[", "]")
    this.#skipNewline()
    const end = this.#source.indexOf(closing, this.#at)
    const raw = this.#source.slice(this.#at, end < 0 ? undefined : end)
    const value = raw.replace(NEWLINES, () => {
      this.line++
      return "\n"
    })
    if (end < 0) throw this.errorNear(`unfinished long ${what}`, "<eof>")
    this.#at = end + closing.length
    return { kind: "<string>", text: opening + value + closing, value }
  }

  #quoted(quote: string): Token {
    let value = ""
    for (this.#at++;;) {
      value += this.#read(PLAIN_CHARACTERS)!
      const next = this.#source[this.#at++]
      if (next === quote) return { kind: "<string>", text: quote + value + quote, value }
      if (next === undefined) throw this.errorNear("unfinished string", "<eof>")
      if (next === "\n" || next === "\r") throw this.errorNear("unfinished string", quote + value)
      value += next === "\\" ? this.#escaped(quote + value) : next
    }
  }

  /** The character that the text after a backslash stands for. */
  #escaped(before: string): string {
    if (this.#skipNewline()) return "\n"
    const digits = this.#read(DECIMAL_ESCAPE)
    if (digits === undefined) {
      const character = this.#source.charAt(this.#at++)
      return ESCAPES[character] ?? character
    }
    if (Number(digits) > 0xff) throw this.errorNear("escape sequence too large", before)
    return String.fromCharCode(Number(digits))
  }
}
