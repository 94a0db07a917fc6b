/**
 * The commands that take elements from an end of a list: LPOP, LMPOP, LMOVE and their relatives.
 * The blocking ones do not wait here, but describe what they wait for (commands/Wait.ts).
 */
import type { Steps } from "../../../../base/Steps.ts"
import type { Words } from "../../../../contract/Command.ts"
import * as Key from "../../../../contract/Key.ts"
import { keyAt, matches, wrongArity } from "../../../../contract/Words.ts"
import type { CommandCost } from "../../../commands/CommandCost.ts"
import type { Context, Run } from "../../../commands/DataCommand.ts"
import { access, collectionIn, SYNTAX_ERROR } from "../../../commands/DataCommand.ts"
import * as Items from "../../../commands/Items.ts"
import * as Wait from "../../../commands/Wait.ts"
import type { Tree } from "../../../values/Tree.ts"
import { lists } from "../Lists.ts"

/** An end of a list, as the first letter of the commands and events for that end. */
export type End = "l" | "r"

const endOf = (word: Uint8Array): End | undefined =>
  matches(word, "left") ? "l" : matches(word, "right") ? "r" : undefined

/** The `count` elements at an end, or all if there are fewer. */
const rangeAt = ({ size }: Tree, end: End, count: number): Items.Range =>
  end === "l"
    ? { from: 0, to: Math.min(count, size) }
    : { from: Math.max(size - count, 0), to: size }

const elementAt = (elements: Tree, end: End): Uint8Array =>
  elements.get(end === "l" ? 0 : elements.size - 1)

export const pushTo = (elements: Tree, end: End, element: Uint8Array): void =>
  elements.insert(end === "l" ? 0 : elements.size, element)

const removeAt = (key: Key.Key, end: End, count: number, { index, store }: Context): void =>
  store.change(lists, key, index, ({ elements }) => {
    const { from, to } = rangeAt(elements, end, count)
    elements.remove(from, to)
    store.notify("list", `${end}pop`, key)
  })

/** Removes elements, and replies with one of them or, if there is a count, with an array. */
const take = (
  key: Key.Key,
  elements: Tree,
  end: End,
  count: number | undefined,
  context: Context
): Steps | void => {
  const { reply } = context
  const range = rangeAt(elements, end, count ?? 1)
  if (count !== undefined) reply.array(range.to - range.from)
  const steps = Items.visitRange(elements, range, end === "r", (element) => reply.bulk(element))
  if (count !== 0) removeAt(key, end, count ?? 1, context)
  return steps
}

export const pop = (end: End): Run => (words, context) => {
  const { reply } = context
  if (words.length > 3) return reply.error(wrongArity(`${end}pop`))
  const count = words[2] && Items.countOf(words[2])
  if (typeof count === "string") return reply.error(count)
  return Items.writing(lists, (list) => {
    if (list === undefined) return count === undefined ? reply.nil() : reply.nilArray()
    return take(keyAt(words, 1), list.elements, end, count, context)
  })(words, context)
}

export const popWork = (end: End): CommandCost => (words, store) => {
  const count = words[2] && Items.countOf(words[2])
  if (typeof count !== "number") return 0
  const elements = Items.peek(store, lists, keyAt(words, 1))?.elements
  return elements === undefined ? 0 : Items.workIn(elements, rangeAt(elements, end, count))
}

/** A request to pop from the first of some keys that exists. */
interface Choice {
  readonly keys: Words
  readonly end: End
  /** Undefined for BLPOP and BRPOP, which reply with an element instead of an array. */
  readonly count: number | undefined
  /** Undefined for LMPOP. */
  readonly timeoutMillis: number | undefined
}

/** Parses a request, or returns the error to reply. */
type Parse<A> = (words: Words) => A | string

const withTimeout = <A>(request: A | string, word: Uint8Array) => {
  if (typeof request === "string") return request
  const timeoutMillis = Wait.timeoutOfSeconds(word)
  return typeof timeoutMillis === "string" ? timeoutMillis : { ...request, timeoutMillis }
}

const choiceAt = (words: Words, at: number): Choice | string => {
  const request = Items.multiPopAt(words, at, endOf)
  return typeof request === "string" ? request : { ...request, timeoutMillis: undefined }
}

const popFirst = (parse: Parse<Choice>) => {
  const run: Run = (words, context) => {
    const { reply } = context
    const choice = parse(words)
    if (typeof choice === "string") return reply.error(choice)
    for (const word of choice.keys) {
      const key = Key.fromBytes(word)
      const list = collectionIn(context, lists, access(context, key))
      if (list === undefined) continue
      if (typeof list === "string") return reply.error(list)
      reply.array(2)
      reply.bulk(word)
      return take(key, list.elements, choice.end, choice.count, context)
    }
    reply.nilArray()
  }
  const work: CommandCost = (words, store) => {
    const choice = parse(words)
    if (typeof choice === "string" || choice.count === undefined) return 0
    for (const word of choice.keys) {
      const elements = Items.peek(store, lists, Key.fromBytes(word))?.elements
      if (elements) return Items.workIn(elements, rangeAt(elements, choice.end, choice.count))
    }
    return 0
  }
  const waits: Wait.Waits = (words) => {
    const choice = parse(words)
    if (typeof choice === "string" || choice.timeoutMillis === undefined) return undefined
    const keys = choice.keys.map((word) => Key.fromBytes(word))
    return Wait.forItems(lists, keys, choice.timeoutMillis, choice.count)
  }
  return { run, work, waits }
}

export const multiPop = popFirst((words) => choiceAt(words, 1))

export const blockingMultiPop = popFirst((words) => withTimeout(choiceAt(words, 2), words[1]!))

export const blockingPop = (end: End) =>
  popFirst((words) =>
    withTimeout({ keys: words.slice(1, -1), end, count: undefined }, words.at(-1)!)
  )

/** A request to move an element from the first key to the second. */
interface Move {
  readonly from: End
  readonly to: End
  readonly timeoutMillis?: number
}

const RIGHT_TO_LEFT: Move = { from: "r", to: "l" }

const endsOf: Parse<Move> = (words) => {
  const [from, to] = [endOf(words[3]!), endOf(words[4]!)]
  return from === undefined || to === undefined ? SYNTAX_ERROR : { from, to }
}

const moveOne = (element: Uint8Array, { from, to }: Move, words: Words, context: Context): void => {
  const { index, reply, store } = context
  const destination = keyAt(words, 2)
  const existing = collectionIn(context, lists, access(context, destination))
  if (typeof existing === "string") return reply.error(existing)
  // Push first, so that a list that is both source and destination is never empty.
  store.change(lists, destination, index, ({ elements }) => pushTo(elements, to, element))
  store.notify("list", `${to}push`, destination)
  removeAt(keyAt(words, 1), from, 1, context)
  reply.bulk(element)
}

const moving = (parse: Parse<Move>) => {
  const run: Run = (words, context) => {
    const move = parse(words)
    if (typeof move === "string") return context.reply.error(move)
    return Items.writing(lists, (list) => {
      if (list === undefined) return context.reply.nil()
      moveOne(elementAt(list.elements, move.from), move, words, context)
    })(words, context)
  }
  const waits: Wait.Waits = (words) => {
    const move = parse(words)
    if (typeof move === "string" || move.timeoutMillis === undefined) return undefined
    return Wait.forItems(lists, [keyAt(words, 1)], move.timeoutMillis)
  }
  return { run, waits }
}

export const move = moving(endsOf)

export const rotate = moving(() => RIGHT_TO_LEFT)

export const blockingMove = moving((words) => withTimeout(endsOf(words), words[5]!))

export const blockingRotate = moving((words) => withTimeout(RIGHT_TO_LEFT, words[3]!))
