/** `string.format`, with the conversions of C's `printf`. */
import * as Double from "../../../base/bytes/Double.ts"
import { ArgumentError, libraryError } from "../Errors.ts"
import type { Meter } from "../Meter.ts"
import { INSTRUCTION_WORK } from "../Meter.ts"
import type { Arguments, Body } from "../Native.ts"
import { terminated, toLong, toUnsignedLong } from "./C.ts"
import { TextBuilder } from "./TextBuilder.ts"

const DIRECTIVE_WORK = 16 * INSTRUCTION_WORK

/** The work of writing a floating-point number. Its exact digits may take long division. */
export const FLOAT_WORK = 256 * INSTRUCTION_WORK

/** Lua bypasses `printf` for a string of this length, so a zero byte does not end it. */
const LONG_STRING_BYTES = 100

const FLAGS_LIMIT = 5

const DIRECTIVE = /%([-+ #0]{0,6})(\d{0,2})(?:\.(\d{0,2}))?([^]?)/y

const QUOTED: Readonly<Record<string, string>> = { "\r": "\\r", "\0": "\\000" }

interface Directive {
  readonly flags: string
  readonly width: number
  readonly precision: number | undefined
  readonly conversion: string
}

const padded = ({ flags, width }: Directive, text: string): string =>
  flags.includes("-") ? text.padEnd(width) : text.padStart(width)

const paddedNumber = (
  directive: Directive,
  prefix: string,
  digits: string,
  allowsZeros: boolean
): string => {
  const { conversion, flags, width } = directive
  const hasZeros = allowsZeros && flags.includes("0") && !flags.includes("-")
  const text = prefix + (hasZeros ? digits.padStart(width - prefix.length, "0") : digits)
  return padded(directive, "XEG".includes(conversion) ? text.toUpperCase() : text)
}

const signOf = ({ flags }: Directive, isNegative: boolean): string =>
  isNegative ? "-" : flags.includes("+") ? "+" : flags.includes(" ") ? " " : ""

const integer = (directive: Directive, number: number): string => {
  const { conversion, flags, precision } = directive
  const isSigned = "di".includes(conversion)
  const value = isSigned ? toLong(number) : toUnsignedLong(number)
  const radix = conversion === "o" ? 8 : "xX".includes(conversion) ? 16 : 10
  const significant = value === 0n ? "" : (value < 0n ? -value : value).toString(radix)
  const isMarked = flags.includes("#")
  const digits = (isMarked && radix === 8 ? `0${significant}` : significant)
    .padStart(precision ?? 1, "0")
  const mark = isMarked && radix === 16 && value !== 0n ? "0x" : ""
  const prefix = isSigned ? signOf(directive, value < 0n) : mark
  return paddedNumber(directive, prefix, digits, precision === undefined)
}

const float = (directive: Directive, number: number): string => {
  const { conversion, flags, precision = 6 } = directive
  const isAlternate = flags.includes("#")
  const size = Math.abs(number)
  const digits = "gG".includes(conversion)
    ? Double.general(size, Math.max(1, precision), isAlternate)
    : (conversion === "f" ? Double.fixed : Double.exponential)(size, precision, isAlternate)
  // NaN is negative, as in Numbers.ts.
  const sign = signOf(directive, !(number > 0 || Object.is(number, 0)))
  return paddedNumber(directive, sign, digits, Number.isFinite(number))
}

const convert = (directive: Directive, args: Arguments, position: number, meter: Meter): string => {
  const { conversion, precision } = directive
  if (conversion === "s") {
    const text = args.string(position)
    if (precision === undefined && text.length >= LONG_STRING_BYTES) return text
    return padded(directive, terminated(text.slice(0, precision)))
  }
  if (conversion === "c") {
    const code = args.number(position)
    const byte = Math.abs(code) < 0x8000_0000 ? code & 0xff : 0
    return terminated(padded(directive, String.fromCharCode(byte)))
  }
  if (/[diouxX]/.test(conversion)) return integer(directive, args.number(position))
  if (!/[eEfgG]/.test(conversion)) {
    throw libraryError(`invalid option '%${terminated(conversion)}' to 'format'`)
  }
  meter.charge(FLOAT_WORK)
  return float(directive, args.number(position))
}

export const format: Body = function*(args, { meter }) {
  const template = args.string(1)
  const output = new TextBuilder(meter)
  let position = 1
  let from = 0
  for (let at = template.indexOf("%"); at >= 0; at = template.indexOf("%", from)) {
    meter.charge(DIRECTIVE_WORK)
    output.add(template.slice(from, at))
    if (meter.isDue) yield
    DIRECTIVE.lastIndex = at
    const [all, flags = "", width, precision, conversion = ""] = DIRECTIVE.exec(template)!
    from = at + all.length
    if (all === "%%") {
      output.add("%")
      continue
    }
    if (++position > args.count) throw new ArgumentError(position, "no value")
    if (flags.length > FLAGS_LIMIT) throw libraryError("invalid format (repeated flags)")
    if (/\d/.test(conversion)) throw libraryError("invalid format (width or precision too long)")
    if (conversion === "q") {
      output.add("\"")
      yield* output.addReplaced(args.string(position), /["\\\n\r\0]/g, (c) => QUOTED[c] ?? `\\${c}`)
      output.add("\"")
      continue
    }
    const digits = precision === undefined ? undefined : Number(precision)
    const directive = { flags, width: Number(width), precision: digits, conversion }
    output.add(convert(directive, args, position, meter))
  }
  output.add(template.slice(from))
  return output.toString()
}
