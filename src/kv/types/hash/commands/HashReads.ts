/**
 * The commands that return many fields of a hash: HMGET, HGETALL, HKEYS, HVALS, HSCAN and
 * HRANDFIELD. Long replies are written in steps (base/Steps.ts), except for those of HSCAN,
 * whose pages are short.
 */
import * as Integer from "../../../../base/bytes/Integer.ts"
import * as Latin1 from "../../../../base/bytes/Latin1.ts"
import * as PseudoRandom from "../../../../base/PseudoRandom.ts"
import * as Steps from "../../../../base/Steps.ts"
import type { Words } from "../../../../contract/Command.ts"
import * as Levels from "../../../../contract/Levels.ts"
import type { Reply } from "../../../../contract/replies/Reply.ts"
import { tooLong } from "../../../../contract/replies/Reply.ts"
import { keyAt } from "../../../../contract/Words.ts"
import type * as CommandCost from "../../../commands/CommandCost.ts"
import type { Context, Run } from "../../../commands/DataCommand.ts"
import { collectionIn, lookUp } from "../../../commands/DataCommand.ts"
import * as ManyValues from "../../../commands/ManyValues.ts"
import * as Sampling from "../../../commands/Sampling.ts"
import * as Scanning from "../../../commands/Scanning.ts"
import type { Field } from "../Hash.ts"
import { Hash, ORDERED_LIMIT } from "../Hash.ts"
import { hashes, isListpack } from "../Hashes.ts"

/** An empty hash, which stands for the value of a key that does not exist. */
export const NO_FIELDS = new Hash()

export const fieldOf = (word: Uint8Array): string => Latin1.decode(word, 0, word.length)

export const fieldAt = (words: Words, at: number): string => fieldOf(words[at]!)

/**
 * Wraps a command that reads a hash. `run` gets `NO_FIELDS` if the key does not exist. If the key
 * holds another type, the reply is an error.
 */
export const ofHash =
  (run: (hash: Hash, words: Words, context: Context) => Steps.Steps | void): Run =>
  (words, context) => {
    const hash = collectionIn(context, hashes, lookUp(context, keyAt(words, 1)))
    return typeof hash === "string"
      ? context.reply.error(hash)
      : run(hash ?? NO_FIELDS, words, context)
  }

/**
 * Like `ofHash`, for a reply that shows the order of fields. A script may write what it sees. It
 * pays for all long names, because replicas differ in which of them they read to find the order.
 */
const ofOrdered: typeof ofHash = (run) =>
  ofHash((hash, words, context) => {
    if (context.isScripted !== true || hash === NO_FIELDS) return run(hash, words, context)
    context.charge?.(hash.longNameBytes)
    return run(hash.isOrderShared ? hash : hash.inScanOrder(), words, context)
  })

export const getMany = ofHash((hash, words, context) => {
  if (words.length > Steps.WORDS_AT_ONCE) {
    const frozen = hash.copy()
    return ManyValues.findAndReply(words.slice(2), (word) => frozen.get(fieldOf(word)), context)
  }
  const values: Array<Uint8Array | undefined> = []
  let sizeBytes = 0
  for (let at = 2; at < words.length; at++) {
    const value = hash.get(fieldAt(words, at))
    values.push(value)
    sizeBytes += value?.length ?? 0
  }
  return ManyValues.replyAll(values, sizeBytes, context)
})

/** Which parts of a field a command returns, and how it writes them. */
interface Selection {
  readonly begin: (count: number, reply: Reply) => void
  readonly write: (field: Field, reply: Reply) => void
  readonly lengthOf: (field: Field) => number
}

const beginArray: Selection["begin"] = (count, reply) => reply.array(count)

const lengthOfBoth: Selection["lengthOf"] = ([name, { length }]) => name.length + length

const writeBoth: Selection["write"] = ([name, value], reply) => {
  reply.text(name)
  reply.bulk(value)
}

const NAMES: Selection = {
  begin: beginArray,
  write: ([name], reply) => reply.text(name),
  lengthOf: ([name]) => name.length
}

const VALUES: Selection = {
  begin: beginArray,
  write: ([, value], reply) => reply.bulk(value),
  lengthOf: ([, { length }]) => length
}

const MAP: Selection = {
  begin: (count, reply) => reply.map(count),
  write: writeBoth,
  lengthOf: lengthOfBoth
}

const PAIRS: Selection = {
  begin: (count, reply) => reply.pairs(count),
  write: (field, reply) => {
    reply.pair()
    writeBoth(field, reply)
  },
  lengthOf: lengthOfBoth
}

/** Whether the whole hash can be returned in one step. */
const isShort = (hash: Hash): boolean =>
  hash.size * Steps.VISIT_BYTES + hash.lengthBytes <= Steps.STEP_BYTES

/**
 * Replies with the `count` fields in `parts`, in steps. `parts` must stay the same even if other
 * commands change the hash between the steps.
 */
const replyParts = (
  parts: Iterable<ReadonlyArray<Field>>,
  count: number,
  selection: Selection,
  reply: Reply
): Steps.Steps => {
  selection.begin(count, reply)
  return Steps.over(parts, (field) => {
    selection.write(field, reply)
    return selection.lengthOf(field)
  })
}

const replyAll = (hash: Hash, selection: Selection, context: Context): Steps.Steps | void => {
  const { reply, store } = context
  if (hash.lengthBytes > store.limits.repliedBytes) {
    return replyIfShort(hash.copy(), selection, context)
  }
  if (!isShort(hash)) return replyParts(hash.parts(), hash.size, selection, reply)
  selection.begin(hash.size, reply)
  for (const field of hash) selection.write(field, reply)
}

/**
 * For a hash that exceeds the size limit of a reply. Its names alone, or its values alone, may
 * still fit. Replies with the selection if it fits, otherwise with an error.
 */
function* replyIfShort(frozen: Hash, selection: Selection, { reply, store }: Context): Steps.Steps {
  const { repliedBytes } = store.limits
  let lengthBytes = 0
  if (selection === MAP) lengthBytes = frozen.lengthBytes
  else {
    yield* Steps.over(frozen.parts(), (field) => {
      lengthBytes += selection.lengthOf(field)
      return 0
    })
  }
  if (lengthBytes > repliedBytes) return reply.error(tooLong(repliedBytes))
  yield* replyParts(frozen.parts(), frozen.size, selection, reply)
}

export const getAll = ofOrdered((hash, _, context) => replyAll(hash, MAP, context))

export const names = ofOrdered((hash, _, context) => replyAll(hash, NAMES, context))

export const values = ofOrdered((hash, _, context) => replyAll(hash, VALUES, context))

const scanOptions = (words: Words, featureLevel: number): Scanning.Options | string =>
  Scanning.options(words, 3, featureLevel < Levels.DATA_TYPES ? undefined : "novalues")

const mayBeOnePage = ({ size }: Hash, featureLevel: number): boolean =>
  featureLevel >= Levels.CORRECTED_REPLIES && size <= ORDERED_LIMIT

/**
 * Returns the fields ordered by the hashes of their names, as SCAN does for keys. As in Redis, a
 * small hash is one page, in the order of HGETALL.
 */
export const scan: Run = (words, context) => {
  const cursor = Scanning.cursorOf(words[2]!)
  if (cursor === undefined) return context.reply.error(Scanning.INVALID_CURSOR)
  return ofOrdered((hash, _, { reply, store }) => {
    if (hash === NO_FIELDS) return Scanning.reply(reply, 0, [])
    const options = scanOptions(words, context.featureLevel)
    if (typeof options === "string") return reply.error(options)
    const { count, pattern, withValues } = options
    const page = cursor === 0 && mayBeOnePage(hash, store.featureLevel) && isListpack(hash)
      ? { found: Array.from(hash, ([name, held]) => ({ place: 0, name, held })), next: 0 }
      : hash.scan(cursor, count)
    const { found, next, workBytes } = Scanning.select(
      page,
      pattern,
      (value) => withValues ? value.length : 0
    )
    context.charge?.(workBytes)
    reply.array(2)
    reply.text(String(next))
    reply.array((withValues ? 2 : 1) * found.length)
    for (const { held, name } of found) {
      reply.text(name)
      if (withValues) reply.bulk(held)
    }
    return Steps.spent(workBytes)
  })(words, context)
}

/** The cost of HSCAN. */
export const scanned: CommandCost.CommandCost = (words, store) => {
  const options = scanOptions(words, store.featureLevel)
  const value = store.get(keyAt(words, 1))?.value
  if (typeof options === "string" || !(value instanceof Hash)) return 0
  const count = mayBeOnePage(value, store.featureLevel) ? value.size : options.count
  return Scanning.visits(value.size, count)
}

/**
 * Replies with random fields. With a negative count the same field may be returned several times,
 * otherwise at most once.
 */
export const random: Run = (words, context) => {
  const { draw, reply } = context
  const request = Sampling.requestOf(words, "withvalues")
  if (typeof request === "string") return reply.error(request)
  const { count, withValues } = request
  return ofOrdered((hash) => {
    const { size } = hash
    if (size > 0 && count < -Sampling.DRAWS_LIMIT) return reply.error(Sampling.OUT_OF_RANGE)
    const next = PseudoRandom.from(draw)
    if (words.length === 2) {
      return size === 0 ? reply.nil() : reply.text(hash.indexed()(next(size))[0])
    }
    const selection = withValues ? PAIRS : NAMES
    if (size === 0 || count >= size) return replyAll(hash, selection, context)
    const indexes = () => Sampling.positions(size, count, draw)
    return replyDrawn(hash.indexed(), indexes, selection, context)
  })(words, context)
}

/** The cost of HRANDFIELD. */
export const drawn: CommandCost.CommandCost = (words, store) => {
  const value = store.get(keyAt(words, 1))?.value
  if (!(value instanceof Hash)) return 0
  const draws = -Number(Integer.parse(words[2] ?? NO_WORD) ?? 0)
  return Steps.VISIT_BYTES *
    Math.max(value.size, DRAWN_VISITS * Math.min(draws, Sampling.DRAWS_LIMIT))
}

/** Choosing a random field costs as much as visiting this many fields. */
const DRAWN_VISITS = 4

/**
 * Sorting one of the parts in which a large hash is stored (values/HashOrderedMap.ts) costs as much
 * as visiting this many fields.
 */
const SORTED_VISITS = 16

const NO_WORD = new Uint8Array(0)

/** Draws the same fields twice, first to add up the lengths, so that none is kept in memory. */
function* replyDrawn(
  find: (index: number) => Field,
  indexes: () => Generator<number>,
  selection: Selection,
  { reply, store }: Context
): Steps.Steps {
  let [count, lengthBytes] = [0, 0]
  yield* Steps.over([indexes()], (index) => {
    count++
    lengthBytes += selection.lengthOf(find(index))
    // A large hash is stored in parts, and `find` sorts each part on first use. Every field may be
    // in a different part, so count the cost of one sort for each field.
    return SORTED_VISITS * Steps.VISIT_BYTES
  })
  const { repliedBytes } = store.limits
  if (lengthBytes > repliedBytes) return reply.error(tooLong(repliedBytes))
  selection.begin(count, reply)
  yield* Steps.over([indexes()], (index) => {
    const field = find(index)
    selection.write(field, reply)
    return selection.lengthOf(field)
  })
}
