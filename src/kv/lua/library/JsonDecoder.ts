/**
 * `cjson.decode`. It accepts what Redis's does, which is more than JSON: any number of C's
 * `strtod`, control characters in strings, and anything after a zero byte.
 */
import * as Double from "../../../base/bytes/Double.ts"
import type { LuaError } from "../Errors.ts"
import { libraryError } from "../Errors.ts"
import type { Meter } from "../Meter.ts"
import { INSTRUCTION_WORK } from "../Meter.ts"
import type { Task } from "../Native.ts"
import { Table } from "../Table.ts"
import type { Value } from "../Value.ts"
import type { JsonSettings } from "./JsonSettings.ts"
import { NULL } from "./JsonSettings.ts"
import type { Nested } from "./Nesting.ts"
import { NESTING_LIMIT, run } from "./Nesting.ts"
import { TextBuilder } from "./TextBuilder.ts"

const NUMBER_WORK = 16 * INSTRUCTION_WORK
const ESCAPE_WORK = 8 * INSTRUCTION_WORK

/** The tokens of one character, by the names that they have in errors. */
const PUNCTUATION: Readonly<Record<string, string>> = {
  "{": "T_OBJ_BEGIN",
  "}": "T_OBJ_END",
  "[": "T_ARR_BEGIN",
  "]": "T_ARR_END",
  ":": "T_COLON",
  ",": "T_COMMA",
  "\0": "T_END"
}

const WORDS = [["true", true], ["false", false], ["null", NULL]] as const

const BLANKS = /[ \t\n\r]*/y
const UNESCAPED = /[^"\\\0]*/y
const INVALID_NUMBER = /\+|-?(?:0[x\d]|inf|nan)/iy

/** A character, as one unit of UTF-16 or as a pair of surrogates. */
const UNICODE = /\\u(?:(?![dD][89a-fA-F])(\w{4})|([dD][89abAB]\w\w)\\u([dD][c-fC-F]\w\w))/y

const utf8 = (code: number): string => {
  if (code < 0x80) return String.fromCharCode(code)
  const more = code < 0x800 ? 1 : code < 0x1_0000 ? 2 : 3
  let bytes = String.fromCharCode((0xff80 >> more | code >> 6 * more) & 0xff)
  for (let left = more - 1; left >= 0; left--) {
    bytes += String.fromCharCode(0x80 | code >> 6 * left & 0x3f)
  }
  return bytes
}

class Decoder {
  readonly #text: string
  readonly #settings: JsonSettings
  readonly #meter: Meter
  #at = 0

  constructor(text: string, settings: JsonSettings, meter: Meter) {
    this.#text = text
    this.#settings = settings
    this.#meter = meter
  }

  *document(): Nested {
    const value = yield this.#value(0, "value")
    return this.#skips("\0") ? value : yield this.#refuse("the end")
  }

  /** `expected` is for the error if there is no valid token. */
  *#value(depth: number, expected: string): Nested {
    const first = this.#peek()
    if (first === "\"") return yield* this.#string(expected)
    if (first !== "{" && first !== "[") return this.#scalar(first, expected)
    this.#at++
    if (depth >= Math.min(this.#settings.decodeDepth, NESTING_LIMIT)) {
      throw libraryError(
        `Found too many nested data structures (${depth + 1}) at character ${this.#at}`
      )
    }
    const isObject = first === "{"
    const close = isObject ? "}" : "]"
    const table = new Table(this.#meter)
    if (this.#skips(close)) return table
    for (let index = 1;; index++) {
      const key = isObject ? yield this.#key() : index
      table.set(key, yield this.#value(depth + 1, "value"))
      if (this.#skips(close)) return table
      if (!this.#skips(",")) yield this.#refuse(`comma or ${isObject ? "object" : "array"} end`)
    }
  }

  *#key(): Nested {
    if (this.#peek() !== "\"") yield this.#refuse("object key string")
    const key = yield* this.#string("object key string")
    return this.#skips(":") ? key : yield this.#refuse("colon")
  }

  #scalar(first: string, expected: string): Value {
    const text = this.#text
    const word = WORDS.find(([name]) => name[0] === first && text.startsWith(name, this.#at))
    if (word !== undefined) {
      this.#at += word[0].length
      return word[1]
    }
    this.#meter.charge(NUMBER_WORK)
    const isInvalid = this.#match(INVALID_NUMBER) !== null
    const isAllowed = !isInvalid || this.#settings.decodesInvalid === true
    if (first !== "-" && (first < "0" || first > "9") && !(isInvalid && isAllowed)) {
      throw this.#error(expected, PUNCTUATION[first] ?? "invalid token")
    }
    const { end, value } = Double.scan(text, this.#at)
    if (end === this.#at || !isAllowed) throw this.#error(expected, "invalid number")
    this.#at = end
    return value
  }

  *#string(expected: string): Nested {
    let output: TextBuilder | undefined
    for (this.#at++;;) {
      const [plain] = this.#match(UNESCAPED)!
      this.#at += plain.length
      const next = this.#text[this.#at]
      if (next !== "\"" && next !== "\\") throw this.#error(expected, "unexpected end of string")
      if (next === "\"") this.#at++
      if (next === "\"" && output === undefined) {
        this.#meter.allocate(plain.length)
        return plain
      }
      output ??= new TextBuilder(this.#meter)
      output.add(plain)
      if (next === "\"") return output.toString()
      output.add(this.#escape(expected))
      if (this.#meter.isDue) yield
    }
  }

  #escape(expected: string): string {
    this.#meter.charge(ESCAPE_WORK)
    const letter = this.#text[this.#at + 1] ?? "\0"
    if (letter !== "u") {
      const character = "\b\t\n\f\r\"\\/"["btnfr\"\\/".indexOf(letter)]
      if (character === undefined) throw this.#error(expected, "invalid escape code")
      this.#at += 2
      return character
    }
    const [all = "", single, high, low] = this.#match(UNICODE) ?? []
    const code = single === undefined
      ? 0x1_0000 + (Number(`0x${high}`) - 0xd800) * 0x400 + Number(`0x${low}`) - 0xdc00
      : Number(`0x${single}`)
    if (Number.isNaN(code)) throw this.#error(expected, "invalid unicode escape code")
    this.#at += all.length
    return utf8(code)
  }

  /** Raises the error for the next token, which is read first, because it may be invalid itself. */
  *#refuse(expected: string): Nested {
    const punctuation = PUNCTUATION[this.#peek()]
    if (punctuation !== undefined) throw this.#error(expected, punctuation)
    const start = this.#at
    const value = yield this.#value(0, expected)
    this.#at = start
    throw this.#error(expected, `T_${value === NULL ? "NULL" : (typeof value).toUpperCase()}`)
  }

  #error(expected: string, found: string): LuaError {
    return libraryError(`Expected ${expected} but found ${found} at character ${this.#at + 1}`)
  }

  /** Skips white space and returns the next character. A zero byte stands after the text. */
  #peek(): string {
    if (this.#text.charCodeAt(this.#at) <= 0x20) this.#at += this.#match(BLANKS)![0].length
    return this.#text[this.#at] ?? "\0"
  }

  #skips(character: string): boolean {
    const isThere = this.#peek() === character
    if (isThere) this.#at++
    return isThere
  }

  #match(pattern: RegExp): RegExpExecArray | null {
    pattern.lastIndex = this.#at
    return pattern.exec(this.#text)
  }
}

export const decode = (text: string, settings: JsonSettings, meter: Meter): Task<Value> => {
  if (text.slice(0, 2).includes("\0") && text.length >= 2) {
    throw libraryError("JSON parser does not support UTF-16 or UTF-32")
  }
  meter.charge(text.length)
  return run(new Decoder(text, settings, meter).document(), meter)
}
