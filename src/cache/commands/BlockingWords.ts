/** What the words of a blocking command say. The node checks them when it gets the command. */
import type { Words } from "../../contract/Command.ts"
import { keyAt } from "../../contract/Words.ts"

export interface Blocking {
  /** Zero means no limit. */
  readonly timeoutMillis: number
  /** The keys for which it waits. */
  readonly keys: Words
  /** The type of value for which it waits, as `TYPE` names it. */
  readonly type: "list" | "zset" | "stream"
  /** Whether it also has a destination, for which it does not wait. */
  readonly isMove?: boolean
  /** For streams: the index of the first id. */
  readonly idsAt?: number
  /** For XREADGROUP. */
  readonly group?: Uint8Array | undefined
  /** Equal for commands that compete for the same items. XREAD takes none, and has no queue. */
  readonly queue: string | undefined
  /** The command that puts its items back. Without one, they are still in the cluster. */
  readonly undo?: "LPUSH" | "RPUSH" | "ZADD" | undefined
}

/** The number of arguments of each option of `XREAD` and `XREADGROUP`. */
const ARGUMENTS: Readonly<Record<string, number>> = { GROUP: 2, COUNT: 1, BLOCK: 1 }

const textAt = (words: Words, at: number): string =>
  words[at] === undefined ? "" : keyAt(words, at).toUpperCase()

const queueOf = (names: Words): string => JSON.stringify(names.map((_, at) => keyAt(names, at)))

/** A key or a group may have the name `BLOCK`, too. */
const ofStreams = (words: Words): Blocking | undefined => {
  let [at, timeoutMillis] = [1, NaN]
  let group: Uint8Array | undefined
  while (at < words.length) {
    const option = textAt(words, at++)
    if (option === "STREAMS") break
    if (option === "BLOCK") timeoutMillis = Number(textAt(words, at))
    if (option === "GROUP") group = words[at]
    at += ARGUMENTS[option] ?? 0
  }
  const idsAt = (words.length + at) / 2
  if (Number.isNaN(timeoutMillis) || !Number.isInteger(idsAt)) return undefined
  const keys = words.slice(at, idsAt)
  const queue = group && `group ${queueOf([group, ...keys])}`
  return { timeoutMillis, keys, type: "stream", idsAt, group, queue }
}

/** Undefined if the command does not block. `name` is in capitals. */
export const parse = (name: string, words: Words): Blocking | undefined => {
  const pop = (keys: Words, secondsAt: number, undo?: Blocking["undo"]): Blocking => {
    const type = undo === "ZADD" ? "zset" : "list"
    const timeoutMillis = Number(textAt(words, secondsAt)) * 1000
    return { timeoutMillis, keys, type, queue: `${type} ${queueOf(keys)}`, undo }
  }
  switch (name) {
    case "BLPOP":
    case "BRPOP":
      return pop(words.slice(1, -1), words.length - 1, name === "BLPOP" ? "LPUSH" : "RPUSH")
    case "BZPOPMIN":
    case "BZPOPMAX":
      return pop(words.slice(1, -1), words.length - 1, "ZADD")
    case "BLMOVE":
    case "BRPOPLPUSH":
      return { ...pop(words.slice(1, 2), words.length - 1), isMove: true }
    case "BLMPOP":
    case "BZMPOP": {
      const end = 3 + Number(textAt(words, 2))
      const push = textAt(words, end) === "LEFT" ? "LPUSH" : "RPUSH"
      return pop(words.slice(3, end), 1, name === "BZMPOP" ? "ZADD" : push)
    }
    case "XREAD":
    case "XREADGROUP":
      return ofStreams(words)
    default:
      return undefined
  }
}
