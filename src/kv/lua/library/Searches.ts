/** `string.find`, `match`, `gmatch` and `gsub`. */
import type { Context } from "../Context.ts"
import { ArgumentError, libraryError } from "../Errors.ts"
import { apply, index } from "../Metamethods.ts"
import type { Meter } from "../Meter.ts"
import { INSTRUCTION_WORK } from "../Meter.ts"
import type { Arguments, Body, Task } from "../Native.ts"
import { Native } from "../Native.ts"
import { toText } from "../Numbers.ts"
import { Table } from "../Table.ts"
import { isTruthy, LuaFunction, typeOf } from "../Value.ts"
import { terminated } from "./C.ts"
import { Matcher } from "./Matcher.ts"
import * as Pattern from "./Pattern.ts"
import { CHUNK_BYTES, TextBuilder } from "./TextBuilder.ts"

const SPECIAL = /[$%(*+.?[^-]/

/** The engine searches only for this many bytes of a text, so that its worst case is linear. */
const HEAD_BYTES = 8

/** An estimate of the memory of the function that `gmatch` returns. */
const ITERATOR_BYTES = 256

/** A position from 1 on. A negative one counts from the end. */
export const positionIn = (text: string, position: number): number =>
  position < 0 ? Math.max(0, text.length + position + 1) : position

const startOf = (subject: string, args: Arguments): number =>
  Math.min(Math.max(0, positionIn(subject, args.integer(3, 1)) - 1), subject.length)

function* findPlain(subject: string, text: string, from: number, meter: Meter): Task {
  const head = text.slice(0, HEAD_BYTES)
  for (let at = from; at + text.length <= subject.length; at++) {
    const chunk = subject.slice(at, at + CHUNK_BYTES + head.length)
    const offset = chunk.indexOf(head)
    meter.charge(2 * INSTRUCTION_WORK + (offset < 0 ? chunk.length : offset + (text.length >> 2)))
    at += offset < 0 ? CHUNK_BYTES : offset
    if (offset >= 0 && subject.slice(at, at + text.length) === text) {
      return [at + 1, at + text.length]
    }
    if (meter.isDue) yield
  }
  return undefined
}

export const find: Body = function*(args, { meter }) {
  const subject = args.string(1)
  const pattern = args.string(2)
  const from = startOf(subject, args)
  meter.charge(pattern.length)
  if (isTruthy(args.at(4)) || !SPECIAL.test(terminated(pattern))) {
    return yield* findPlain(subject, pattern, from, meter)
  }
  const matcher = new Matcher(subject, Pattern.parse(pattern, meter), meter)
  if (!(yield* matcher.search(from))) return undefined
  return [matcher.start + 1, matcher.end, ...matcher.captures(0)]
}

export const match: Body = function*(args, { meter }) {
  const subject = args.string(1)
  const matcher = new Matcher(subject, Pattern.parse(args.string(2), meter), meter)
  return (yield* matcher.search(startOf(subject, args))) ? matcher.captures(1) : undefined
}

export const gmatch: Body = (args, { meter }) => {
  const subject = args.string(1)
  const pattern = Pattern.parse(args.string(2), meter, false)
  meter.allocate(ITERATOR_BYTES + pattern.items.length * Pattern.ITEM_BYTES)
  const matcher = new Matcher(subject, pattern, meter)
  let from = 0
  return new Native(function*() {
    if (!(yield* matcher.search(from))) return []
    from = matcher.resumption
    return matcher.captures(1)
  })
}

/** Adds a replacement in which `%0` stands for the match, and `%1` to `%9` for its captures. */
function* expand(
  template: string,
  matcher: Matcher,
  output: TextBuilder,
  meter: Meter
): Task<void> {
  let from = 0
  for (let at = template.indexOf("%"); at >= 0; at = template.indexOf("%", from)) {
    output.add(template.slice(from, at))
    const character = template[at + 1] ?? "\0"
    if (character < "0" || character > "9") output.add(character)
    else if (character === "0") output.add(matcher.text)
    else output.add(toText(matcher.capture(Number(character) - 1), meter)!)
    from = at + 2
    if (meter.isDue) yield
  }
  output.add(template.slice(from))
}

function* lookUp(source: Table | LuaFunction, matcher: Matcher, context: Context): Task<string> {
  const value = source instanceof Table
    ? yield* index(source, matcher.capture(0), context)
    : yield* apply(source, ...matcher.captures(1))
  const text = isTruthy(value) ? toText(value, context.meter) : matcher.text
  if (text === undefined) throw libraryError(`invalid replacement value (a ${typeOf(value)})`)
  return text
}

export const gsub: Body = function*(args, context) {
  const { meter } = context
  const subject = args.string(1)
  const pattern = Pattern.parse(args.string(2), meter)
  const wanted = args.int(4, subject.length + 1)
  const source = toText(args.at(3), meter) ?? args.at(3)
  if (!(typeof source === "string" || source instanceof Table || source instanceof LuaFunction)) {
    throw new ArgumentError(3, "string/function/table expected")
  }
  if (typeof source !== "string") meter.allocate(pattern.items.length * Pattern.ITEM_BYTES)
  const limit = pattern.isAnchored ? Math.min(wanted, 1) : wanted
  const matcher = new Matcher(subject, pattern, meter)
  const output = new TextBuilder(meter)
  let copied = 0
  let count = 0
  for (let from = 0; count < limit && (yield* matcher.search(from)); from = matcher.resumption) {
    meter.charge(4 * INSTRUCTION_WORK)
    output.add(subject.slice(copied, matcher.start))
    if (typeof source === "string") yield* expand(source, matcher, output, meter)
    else output.add(yield* lookUp(source, matcher, context))
    copied = matcher.end
    count++
  }
  output.add(subject.slice(copied))
  return [output.toString(), count]
}
