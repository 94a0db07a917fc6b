/** Lua's `string`, in the locale "C". */
import * as Latin1 from "../../../base/bytes/Latin1.ts"
import { ArgumentError, libraryError } from "../Errors.ts"
import { flattened } from "../JoinedStrings.ts"
import { INSTRUCTION_WORK } from "../Meter.ts"
import type { Body } from "../Native.ts"
import { library, Native } from "../Native.ts"
import type { Table } from "../Table.ts"
import { checkStack } from "./C.ts"
import { format } from "./Format.ts"
import { find, gmatch, gsub, match, positionIn } from "./Searches.ts"
import { TextBuilder } from "./TextBuilder.ts"

const range = (text: string, first: number, last: number): string =>
  text.slice(Math.max(1, positionIn(text, first)) - 1, positionIn(text, last))

/** JavaScript would also change the case of bytes above 127. */
const changingCase = (letters: RegExp, change: (word: string) => string): Body =>
  function*(args, { meter }) {
    return (yield* new TextBuilder(meter).addReplaced(args.string(1), letters, change)).toString()
  }

const iterator = new Native(gmatch)

export const string: Table = library({
  byte: (args, { meter }) => {
    const text = args.string(1)
    const first = positionIn(text, args.integer(2, 1))
    const bytes = range(text, first, args.integer(3, first))
    checkStack(args.count + bytes.length, "string slice too long")
    meter.charge(bytes.length * INSTRUCTION_WORK)
    return bytes.length === 1 ? bytes.charCodeAt(0) : [...Latin1.encode(bytes)]
  },
  char: (args, { meter }) => {
    meter.allocate(args.count)
    return String.fromCharCode(...args.values.map((_, at) => {
      const code = args.int(at + 1)
      if (code !== (code & 0xff)) throw new ArgumentError(at + 1, "invalid value")
      return code
    }))
  },
  dump: (args) => {
    args.function(1)
    throw libraryError("unable to dump given function")
  },
  find,
  format,
  gfind: iterator,
  gmatch: iterator,
  gsub,
  len: (args) => args.string(1).length,
  lower: changingCase(/[A-Z]+/g, (word) => word.toLowerCase()),
  match,
  rep: (args, { meter }) => {
    const text = args.string(1)
    const count = Math.max(0, args.int(2))
    meter.allocate(text.length * count)
    return flattened(text.repeat(count))
  },
  *reverse(args, { meter }) {
    const text = args.string(1)
    const output = yield* new TextBuilder(meter).addChunks(text.length, (from, to) => {
      const bytes = Latin1.encode(text.slice(text.length - to, text.length - from)).toReversed()
      return Latin1.decode(bytes, 0, bytes.length)
    })
    return output.toString()
  },
  sub: (args, { meter }) => {
    const part = range(args.string(1), args.integer(2), args.integer(3, -1))
    meter.allocate(part.length)
    return part
  },
  upper: changingCase(/[a-z]+/g, (word) => word.toUpperCase())
})
