/** `cjson.encode`. Bytes above 127 pass unchanged, and an empty table is an object. */
import * as Double from "../../../base/bytes/Double.ts"
import type { LuaError } from "../Errors.ts"
import { libraryError } from "../Errors.ts"
import type { Meter } from "../Meter.ts"
import type { Task } from "../Native.ts"
import { Table } from "../Table.ts"
import type { Value } from "../Value.ts"
import { typeOf } from "../Value.ts"
import { FLOAT_WORK } from "./Format.ts"
import type { JsonSettings } from "./JsonSettings.ts"
import { NULL } from "./JsonSettings.ts"
import type { Nested } from "./Nesting.ts"
import { NESTING_LIMIT, run, shapeOf } from "./Nesting.ts"
import { TextBuilder } from "./TextBuilder.ts"

const NEEDS_ESCAPE = /[^ !#-.0-[\]-~\x80-\xff]/g

const ESCAPES = Array.from({ length: 128 }, (_, code) => {
  const letter = "btnfr\"\\/"["\b\t\n\f\r\"\\/".indexOf(String.fromCharCode(code))]
  return `\\${letter ?? `u${code.toString(16).padStart(4, "0")}`}`
})

const escape = (character: string): string => ESCAPES[character.charCodeAt(0)]!

const refusal = (value: Value, reason: string): LuaError =>
  libraryError(`Cannot serialise ${typeOf(value)}: ${reason}`)

class Encoder {
  readonly output: TextBuilder
  readonly #settings: JsonSettings
  readonly #meter: Meter

  constructor(settings: JsonSettings, meter: Meter) {
    this.output = new TextBuilder(meter)
    this.#settings = settings
    this.#meter = meter
  }

  *value(value: Value, depth: number): Nested {
    const { output } = this
    if (typeof value === "string") {
      output.add("\"")
      yield* output.addReplaced(value, NEEDS_ESCAPE, escape)
      output.add("\"")
    } else if (typeof value === "number") output.add(this.#number(value))
    else if (typeof value === "boolean") output.add(String(value))
    else if (value === undefined || value === NULL) output.add("null")
    else if (value instanceof Table) yield this.#table(value, depth + 1)
    else throw refusal(value, "type not supported")
    return undefined
  }

  #number(number: number): string {
    const { encodesInvalid, precision } = this.#settings
    if (!Number.isFinite(number) && encodesInvalid !== true) {
      if (encodesInvalid === "null") return "null"
      throw refusal(number, "must not be NaN or Inf")
    }
    const text = Double.general(number, precision)
    if (!Number.isInteger(number) || text.includes("e")) this.#meter.charge(FLOAT_WORK)
    return text
  }

  *#table(table: Table, depth: number): Nested {
    const { convertsSparse, encodeDepth, sparseRatio, sparseSafe } = this.#settings
    if (depth > Math.min(encodeDepth, NESTING_LIMIT)) {
      throw libraryError(`Cannot serialise, excessive nesting (${depth})`)
    }
    const { count, lastIndex = 0 } = yield* shapeOf(table, this.#meter)
    const isSparse = sparseRatio > 0 && lastIndex > count * sparseRatio && lastIndex > sparseSafe
    if (isSparse && convertsSparse === false) throw refusal(table, "excessively sparse array")
    if (isSparse || lastIndex === 0) return yield this.#object(table, depth)
    for (let at = 1; at <= lastIndex; at++) {
      this.output.add(at === 1 ? "[" : ",")
      yield this.value(table.get(at), depth)
    }
    this.output.add("]")
    return undefined
  }

  *#object(table: Table, depth: number): Nested {
    let separator = ""
    this.output.add("{")
    for (const [key, value] of table.entries()) {
      if (typeof key !== "string" && typeof key !== "number") {
        throw refusal(key, "table key must be a number or string")
      }
      this.output.add(separator)
      yield this.value(typeof key === "number" ? this.#number(key) : key, depth)
      this.output.add(":")
      yield this.value(value, depth)
      separator = ","
    }
    this.output.add("}")
    return undefined
  }
}

export function* encode(value: Value, settings: JsonSettings, meter: Meter): Task<string> {
  const encoder = new Encoder(settings, meter)
  yield* run(encoder.value(value, 0), meter)
  return encoder.output.toString()
}
