/**
 * Splits the output of a Redis server into replies, in RESP2 and RESP3, and keeps the bytes of
 * each: two replies are equal if their bytes are. Each character stands for one byte.
 */

export interface Reply {
  /** The reply's bytes, including the bytes of its items. */
  readonly raw: string
  /** The first byte, which is its type. */
  readonly mark: string
  /** The rest of its line, or the content of a bulk string. */
  readonly text: string
  /** The items of an array, set, map, push or attribute. In a map, keys and values alternate. */
  readonly items: ReadonlyArray<Reply>
}

/** The connection ended before the reply. No server sends this. */
export const CLOSED: Reply = { raw: "(closed)", mark: "", text: "", items: [] }

/** The server has not replied in time. No server sends this. */
export const SILENT: Reply = { raw: "(silent)", mark: "", text: "", items: [] }

const BULKS = "$=!"
const LISTS = "*~>"
/** Their length counts pairs. An attribute precedes the reply that it belongs to. */
const PAIRS = "%|"
const MARKS = `+-:_,#(${BULKS}${LISTS}${PAIRS}`

/**
 * The reply that begins at `from`, or undefined while it is incomplete. Text that is not valid RESP
 * is one reply, with everything after it.
 */
export const read = (said: string, from: number): Reply | undefined => {
  const lineEnd = said.indexOf("\r\n", from)
  if (lineEnd < 0) return undefined
  const mark = said[from]!
  if (!MARKS.includes(mark)) return { raw: said.slice(from), mark: "", text: "", items: [] }
  const line = said.slice(from + 1, lineEnd)
  const start = lineEnd + 2
  if (BULKS.includes(mark) && line !== "-1") {
    const end = start + Number(line)
    if (said.length < end + 2) return undefined
    return { raw: said.slice(from, end + 2), mark, text: said.slice(start, end), items: [] }
  }
  const items = readItems(said, start, countOf(mark, line))
  if (items === undefined) return undefined
  const end = items.reduce((at, { raw }) => at + raw.length, start)
  return { raw: said.slice(from, end), mark, text: line, items }
}

const countOf = (mark: string, line: string): number => {
  if (LISTS.includes(mark)) return Math.max(0, Number(line))
  if (!PAIRS.includes(mark)) return 0
  return 2 * Number(line) + (mark === "|" ? 1 : 0)
}

const readItems = (
  said: string,
  start: number,
  count: number
): ReadonlyArray<Reply> | undefined => {
  const items: Array<Reply> = []
  let at = start
  while (items.length < count) {
    const item = read(said, at)
    if (item === undefined) return undefined
    items.push(item)
    at += item.raw.length
  }
  return items
}

/** A push message (CLIENT TRACKING, subscriptions) is not a reply to a request. */
export const isPush = ({ mark }: Reply): boolean => mark === ">"

/** An array of any kind: not nil, and not an error. */
export const isList = ({ mark, text }: Reply): boolean =>
  (LISTS + PAIRS).includes(mark) && mark !== "" && text !== "-1"

/** An array with these items. */
export const list = (items: ReadonlyArray<Reply>): Reply => {
  const raws = items.map(({ raw }) => raw).join("")
  return { raw: `*${items.length}\r\n${raws}`, mark: "*", text: String(items.length), items }
}
