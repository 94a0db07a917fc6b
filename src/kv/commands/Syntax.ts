/**
 * Parses the syntax of a command into the form that `COMMAND DOCS` returns. The notation is that of
 * the Redis documentation: `key [key ...]` for one or more, `[NX | XX]` for optional arguments,
 * `<ON | OFF>` for a choice, capitals for literal tokens. The type of an argument follows from its
 * name or from a suffix (`increment:double`). The default type is string.
 */
import type { KeyPositions, Keys } from "../../contract/KeyPositions.ts"
import { NO_KEYS } from "../../contract/KeyPositions.ts"

export interface Argument {
  readonly name: string
  /** A type name of Redis: "key", "string", "pure-token", "oneof", "block" and others. */
  readonly type: string
  /** The literal word before the argument, or, for a "pure-token", in place of it. */
  readonly token?: string
  readonly isOptional: boolean
  readonly isMultiple: boolean
  /** Whether the token is repeated before each value. */
  readonly isTokenMultiple: boolean
  /** The alternatives of a "oneof", or the parts of a "block". */
  readonly arguments: ReadonlyArray<Argument>
}

/** Whether the argument makes the names of further keys, unlike the pattern after MATCH. */
export const isKeyPattern = ({ token, type }: Argument): boolean =>
  type === "pattern" && (token === "BY" || token === "GET")

const TYPES: Readonly<Record<string, string>> = {
  key: "key",
  key1: "key",
  key2: "key",
  newkey: "key",
  destkey: "key",
  source: "key",
  destination: "key",
  pattern: "pattern",
  "unix-time-seconds": "unix-time",
  "unix-time-milliseconds": "unix-time"
}

const INTEGERS = new Set(
  ("client-id count cursor decrement destination-db end increment index len milliseconds " +
    "numfields numkeys numreplicas offset protover revision seconds slot start timeout " +
    "frequency ttl maxage numlocal").split(" ")
)

/**
 * The arguments of a command, in order. An argument with the name of a key, such as `key` or
 * `source`, has the type "key" only if `hasKeys`.
 */
export const parse = (syntax: string, hasKeys: boolean): ReadonlyArray<Argument> => {
  const words = syntax.match(/\.\.\.|[[\]<>|]|[^\s[\]<>|]+/g) ?? []
  const items = new Reader(words, hasKeys).sequence("")
  return items.map(({ argument }) => argument)
}

/**
 * `least` is the minimum number of request arguments that `items` need. If `isFixed`, it is also
 * the maximum.
 */
export const countOf = (
  items: ReadonlyArray<Argument>
): { readonly least: number; readonly isFixed: boolean } => ({
  least: items.reduce((sum, each) => sum + (each.isOptional ? 0 : leastOf(each)), 0),
  isFixed: items.every(isFixed)
})

/** The arity of a command whose name consists of `nameWords` words (Description.arity). */
export const arityOf = (nameWords: number, items: ReadonlyArray<Argument>): number => {
  const { isFixed, least } = countOf(items)
  return isFixed ? nameWords + least : -(nameWords + least)
}

type Positions = KeyPositions & { readonly keys: Keys }

/** The positions of the keys among the words of a request. */
export const keysOf = (nameWords: number, items: ReadonlyArray<Argument>): Positions => {
  const at = items.findIndex(({ name, token }) => name === "numkeys" || token === "STREAMS")
  if (at < 0) return withOptions(nameWords, items)
  const before = items.slice(0, at)
  const index = nameWords + countOf(before).least
  const { token } = items[at]!
  const step = Math.max(1, items[at + 1]?.arguments.length ?? 0)
  return {
    keys: fixedKeysOf(nameWords, before),
    movableKeys: token === undefined
      ? { _tag: "Counted", index, step }
      : { _tag: "AfterKeyword", index, keyword: token }
  }
}

/** Finds the options that name keys: `[STORE key]`, and `[BY pattern]`. */
const withOptions = (nameWords: number, items: ReadonlyArray<Argument>): Positions => {
  const options = items.filter(({ isOptional }) => isOptional)
    .flatMap((item) => item.type === "oneof" && item.token === undefined ? item.arguments : item)
    .filter(({ token }) => token !== undefined)
  const destinations = options.filter(({ type }) => isKey(type)).map(({ token }) => token!)
  const patterns = options.filter(isKeyPattern).map(({ token }) => token!)
  if (destinations.length + patterns.length === 0) return { keys: fixedKeysOf(nameWords, items) }
  const required = items.filter(({ isOptional }) => !isOptional)
  const index = nameWords + countOf(required).least
  const lengths = new Map(options.map((option) => [option.token!, leastOf(option) - 1]))
  return {
    keys: fixedKeysOf(nameWords, required),
    movableKeys: { _tag: "InOptions", index, lengths, destinations, patterns }
  }
}

const fixedKeysOf = (nameWords: number, items: ReadonlyArray<Argument>): Keys => {
  const first = items.findIndex(({ arguments: [head], type }) => isKey(head?.type ?? type))
  if (first < 0) return NO_KEYS
  const others = items.slice(first + 1).findIndex(({ type }) => !isKey(type))
  const keys = items.slice(first, others < 0 ? undefined : first + 1 + others)
  const from = nameWords + first
  return keys.at(-1)!.isMultiple
    ? [from, -1, Math.max(1, keys[0]!.arguments.length)]
    : [from, from + keys.length - 1, 1]
}

const isKey = (type: string): boolean => type === "key"

const leastOf = ({ arguments: inner, token, type }: Argument): number => {
  const own = token === undefined || type === "pure-token" ? 0 : 1
  if (type === "oneof") return own + Math.min(...inner.map(leastOf))
  return type === "block" ? own + countOf(inner).least : own + 1
}

const isFixed = ({ arguments: inner, isMultiple, isOptional, type }: Argument): boolean => {
  if (isOptional || isMultiple) return false
  return type === "oneof"
    ? new Set(inner.map(leastOf)).size === 1 && inner.every(isFixed)
    : inner.every(isFixed)
}

interface Item {
  readonly argument: Argument
  /**
   * The source text. It shows whether the brackets in `key [key ...]` repeat the argument before
   * them.
   */
  readonly text: string
}

const single = (name: string, type: string): Argument => ({
  name,
  type,
  isOptional: false,
  isMultiple: false,
  isTokenMultiple: false,
  arguments: []
})

const several = (type: "block" | "oneof", inner: ReadonlyArray<Argument>): Argument => ({
  ...single(inner.map(({ name }) => name).join("_"), type),
  arguments: inner
})

const isToken = (word: string): boolean => /^([A-Z][A-Z-]*|[*$=~])$/.test(word)

/**
 * Combines adjacent items. If the first is a keyword, such as EX, it becomes the `token` of the
 * result.
 */
const together = (items: ReadonlyArray<Item>): Argument => {
  const [first, ...rest] = items.map(({ argument }) => argument)
  if (first === undefined) throw new Error("the syntax of a command has empty brackets")
  if (rest.length === 0) return first
  if (first.type !== "pure-token") return several("block", [first, ...rest])
  const isPlain = rest.length === 1 && rest[0]!.token === undefined
  const announced = isPlain ? rest[0]! : several("block", rest)
  return { ...announced, token: first.token! }
}

class Reader {
  #at = 0
  readonly #words: ReadonlyArray<string>
  readonly #hasKeys: boolean

  constructor(words: ReadonlyArray<string>, hasKeys: boolean) {
    this.#words = words
    this.#hasKeys = hasKeys
  }

  /** Reads up to a bar, an ellipsis or the closing bracket `end`, which stays unread. */
  sequence(end: string): ReadonlyArray<Item> {
    const items: Array<Item> = []
    while (this.#at < this.#words.length) {
      const word = this.#words[this.#at]!
      if (word === end || word === "|" || word === "...") break
      const from = this.#at++
      if (word === "[") this.#brackets(items, from)
      else items.push(this.#item(word === "<" ? this.#choice(">") : this.#one(word), from))
    }
    return items
  }

  #item(argument: Argument, from: number): Item {
    return { argument, text: this.#words.slice(from, this.#at).join(" ") }
  }

  #one(word: string): Argument {
    if (isToken(word)) return { ...single(word.toLowerCase(), "pure-token"), token: word }
    const [, name = word, type] = /^(.+?)(?::(double|integer|key|string))?$/.exec(word) ?? []
    const named = TYPES[name] ?? (INTEGERS.has(name) ? "integer" : "string")
    return single(name, type ?? (named === "key" && !this.#hasKeys ? "string" : named))
  }

  /** Reads the alternatives up to the closing bracket `end`. */
  #choice(end: string): Argument {
    const choices = [together(this.sequence(end))]
    while (this.#words[this.#at] === "|") {
      this.#at++
      choices.push(together(this.sequence(end)))
    }
    this.#at++
    return choices.length === 1 ? choices[0]! : several("oneof", choices)
  }

  /** Reads an optional argument, or a repetition of the arguments before it. */
  #brackets(before: Array<Item>, from: number): void {
    const inner = this.sequence("]")
    if (this.#words[this.#at] !== "...") {
      this.#at = from + 1
      before.push(this.#item({ ...this.#choice("]"), isOptional: true }, from))
      return
    }
    this.#at += 2
    const repeated = before.slice(-inner.length)
    const isRepetition = inner.every(({ text }, at) => text === repeated[at]?.text)
    const one = together(inner)
    const argument = {
      ...one,
      isMultiple: true,
      isTokenMultiple: one.token !== undefined,
      isOptional: !isRepetition
    }
    if (isRepetition) before.splice(-inner.length)
    before.push(this.#item(argument, from))
  }
}
