/**
 * The commands that read keys, but not their values: EXISTS, TOUCH, TYPE, KEYS, SCAN and RANDOMKEY.
 * A command that examines many keys runs in steps (base/Steps.ts). SCAN needs no steps, because
 * its pages are short.
 */
import * as Latin1 from "../../base/bytes/Latin1.ts"
import type { Matcher } from "../../base/bytes/Pattern.ts"
import * as Patterns from "../../base/bytes/Pattern.ts"
import * as Steps from "../../base/Steps.ts"
import type { Words } from "../../contract/Command.ts"
import type { Key } from "../../contract/Key.ts"
import * as Keys from "../../contract/Key.ts"
import type { Reply } from "../../contract/replies/Reply.ts"
import { tooLong } from "../../contract/replies/Reply.ts"
import { keyAt } from "../../contract/Words.ts"
import { RefStack } from "../memory/RefStack.ts"
import type { Database } from "../store/Database.ts"
import { KeyRecord } from "../store/KeyRecord.ts"
import type { Page } from "../values/HashOrderedMap.ts"
import type { Context, Run } from "./DataCommand.ts"
import { onFrozen } from "./FrozenSteps.ts"
import * as Scanning from "./Scanning.ts"

/**
 * Replies with the number of keys that exist. If `isAccess`, each of them counts as accessed, for
 * eviction and for OBJECT FREQ (store/Usage.ts).
 */
const countKeys = (isAccess: boolean): Run => (words, { reply, store }) => {
  if (words.length > Steps.WORDS_AT_ONCE) {
    return onFrozen(store, (frozen) => countMany(words, frozen, isAccess, reply))
  }
  let there = 0
  for (let at = 1; at < words.length; at++) if (exists(store, keyAt(words, at), isAccess)) there++
  reply.integer(there)
}

const exists = (store: Database, key: Key, isAccess: boolean): boolean => {
  const record = store.lookUp(key)
  if (record !== undefined && isAccess) store.countAccess(record)
  return record !== undefined
}

function* countMany(words: Words, store: Database, isAccess: boolean, reply: Reply): Steps.Steps {
  let there = 0
  yield* Steps.over([words.slice(1)], (word) => {
    if (exists(store, Keys.fromBytes(word), isAccess)) there++
    return word.length
  })
  reply.integer(there)
}

export const count = countKeys(false)

export const touch = countKeys(true)

export const type: Run = (words, { reply, store }) => {
  reply.simple(store.lookUp(keyAt(words, 1))?.type.name ?? "none")
}

const textOf = (word: Uint8Array): string => Latin1.decode(word, 0, word.length)

/** The work of making a frozen view, and of passing the tables of an index with few keys. */
const FREEZING_BYTES = 8 * 1024

const examine = ({ examined }: Context, record: KeyRecord): void =>
  examined?.(Steps.VISIT_BYTES + Steps.NAME_WORK * record.nameBytes)

const pageAt = (context: Context, place: number, size: number): Page<Key, KeyRecord> => {
  const page = context.store.keys.scan(place, size)
  for (const { held } of page.found) examine(context, held)
  return page
}

/** Returns the keys in the order of their hash codes, which is the same on every node. */
export const keys: Run = (words, context) => {
  const pattern = Patterns.both(Patterns.fromWord(words[1]!), context.visibleKeys)
  return onFrozen(context.store, (store) => findKeys(pattern, { ...context, store }))
}

function* findKeys(pattern: Matcher, context: Context): Steps.Steps {
  const { charge, reply, store } = context
  context.examined?.(FREEZING_BYTES)
  // The names would take ten times the memory of the references, or far more.
  const found = new RefStack()
  let lengthBytes = 0
  yield* Steps.over([store.keys.inOrder()], ({ held, name }) => {
    examine(context, held)
    if (pattern.isMatch(name) && !store.isExpired(held)) {
      found.push(held.ref)
      lengthBytes += name.length
    }
    charge?.(pattern.steps)
    return pattern.steps
  })
  const { repliedBytes } = store.limits
  if (lengthBytes > repliedBytes) return reply.error(tooLong(repliedBytes))
  reply.array(found.size)
  yield* Steps.over([found.inOrder()], (ref) => {
    const { name } = new KeyRecord(store.keys, ref)
    reply.text(name)
    return name.length
  })
}

export const scan: Run = (words, context) => {
  const { charge, reply, store, visibleKeys } = context
  const cursor = Scanning.cursorOf(words[1]!)
  if (cursor === undefined) return reply.error(Scanning.INVALID_CURSOR)
  const options = Scanning.options(words, 2, "type")
  if (typeof options === "string") return reply.error(options)
  const { count, pattern } = options
  const wanted = options.type === undefined ? undefined : textOf(options.type).toLowerCase()
  const { found, next, workBytes } = Scanning.select(
    pageAt(context, cursor, count),
    pattern === undefined ? visibleKeys : Patterns.both(pattern, visibleKeys),
    (record) => {
      const isWanted = !store.isExpired(record) &&
        (wanted === undefined || wanted === record.type.name)
      return isWanted ? 0 : undefined
    }
  )
  charge?.(workBytes)
  Scanning.reply(reply, next, found.map(({ name }) => name))
  return Steps.spent(workBytes)
}

/** Number of keys that are examined at once to find one that has not expired. */
const CANDIDATES = 100

/**
 * Returns the first key whose hash code is at least a random number, so that all keys are about
 * equally likely.
 */
export const randomKey: Run = (_, context) => {
  const { draw, reply, store, visibleKeys } = context
  if (visibleKeys !== undefined) {
    return onFrozen(store, (frozen) => findVisible(visibleKeys, { ...context, store: frozen }))
  }
  for (const [place, count] of [[draw, 1], [draw, CANDIDATES], [0, CANDIDATES]] as const) {
    const found = pageAt(context, place, count).found.find(({ held }) => !store.isExpired(held))
    if (found !== undefined) return reply.text(found.name)
  }
  if (store.keys.size === 0) return reply.nil()
  return onFrozen(store, (frozen) => findAny(frozen, context))
}

/** Like `randomKey`, for a client that sees only some keys. They may be few among many. */
function* findVisible(visible: Matcher, context: Context): Steps.Steps {
  const { charge, draw, reply, store } = context
  for (let place of [draw, 0]) {
    do {
      const { found, next, workBytes } = Scanning.select(
        pageAt(context, place, CANDIDATES),
        visible,
        (record) => store.isExpired(record) ? undefined : 0
      )
      charge?.(workBytes)
      if (found[0] !== undefined) return reply.text(found[0].name)
      place = next
      yield
    } while (place !== 0)
  }
  reply.nil()
}

/**
 * Looks through all keys for one that has not expired. Needed if the store has many expired keys
 * that are not removed yet.
 */
function* findAny(store: Database, context: Context): Steps.Steps {
  const { reply } = context
  let passed = 0
  for (const record of store.keys.all()) {
    examine(context, record)
    if (!store.isExpired(record)) return reply.text(record.name)
    if (++passed % CANDIDATES === 0) yield
  }
  reply.nil()
}
