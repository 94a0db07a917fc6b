/**
 * PFADD, PFCOUNT and PFMERGE, on strings that are HyperLogLogs (HyperLogLog.ts). Arguments, replies
 * and errors are those of Redis 7.0.
 */
import * as Steps from "../../../../base/Steps.ts"
import type { Words } from "../../../../contract/Command.ts"
import * as Levels from "../../../../contract/Levels.ts"
import { keyAt } from "../../../../contract/Words.ts"
import type { CommandCost } from "../../../commands/CommandCost.ts"
import type { Context, DataCommand, Run } from "../../../commands/DataCommand.ts"
import { access, entriesOf, lookUp, READS_VALUE } from "../../../commands/DataCommand.ts"
import { onFrozen } from "../../../commands/FrozenSteps.ts"
import * as Growth from "../../../commands/Growth.ts"
import * as LargeWrites from "../../../commands/LargeWrites.ts"
import * as HyperLogLog from "../HyperLogLog.ts"
import { Editor, EMPTY, REGISTERS, SPARSE_LIMIT_BYTES } from "../HyperLogLog.ts"
import * as KnownCounts from "./KnownCounts.ts"
import { borrowedFrom, peek, readString } from "./StringAccess.ts"

const NO_HYPERLOGLOG = "WRONGTYPE Key is not a valid HyperLogLog string value."
const CORRUPT = "INVALIDOBJ Corrupted HLL object detected"

/** The HyperLogLog that a key holds, `EMPTY` if it does not exist, or the error to reply. */
const checked = (value: Uint8Array | undefined | string = EMPTY): Uint8Array | string =>
  typeof value === "string" || HyperLogLog.hasHead(value) ? value : NO_HYPERLOGLOG

const save = (editor: Editor, words: Words, { index, store }: Context): void => {
  const key = keyAt(words, 1)
  store.replace(key, editor.finish(), index)
  store.notify("string", "pfadd", key)
}

function* add(words: Words, context: Context): Steps.Steps {
  const { reply, store } = context
  const key = keyAt(words, 1)
  store.retain(key)
  const bytes = checked(borrowedFrom(access(context, key)))
  if (typeof bytes === "string") return reply.error(bytes)
  const editor = new Editor(bytes)
  // Repeated elements keep a string sparse, and each would search it again.
  const raised = words.length > Steps.WORDS_AT_ONCE ? new Uint8Array(REGISTERS) : undefined
  yield* Steps.over([words.slice(2)], (element) => {
    const [index, value] = HyperLogLog.placeOf(element)
    if (raised !== undefined) {
      if (raised[index]! >= value) return element.length
      raised[index] = value
    }
    return element.length + editor.raise(index, value)
  })
  if (editor.isCorrupt) return reply.error(CORRUPT)
  const isChanged = editor.isChanged || bytes === EMPTY
  if (isChanged) save(editor, words, context)
  reply.integer(isChanged ? 1 : 0)
}

interface Union {
  readonly registers: Uint8Array
  hasDense: boolean
}

/** Merging a string, or counting registers, costs as much as reading this many bytes. */
const PASS_BYTES = REGISTERS

const PASSES_AT_ONCE = Steps.STEP_BYTES / PASS_BYTES

/** The union of all keys of a request, or the error to reply. */
function* unionOf(words: Words, context: Context): Steps.StepsTo<Union | string> {
  const union = { registers: new Uint8Array(REGISTERS), hasDense: false }
  for (let at = 1; at < words.length; at++) {
    const bytes = checked(readString(context, keyAt(words, at)))
    if (typeof bytes === "string") return bytes
    if (!HyperLogLog.mergeInto(union.registers, bytes)) return CORRUPT
    union.hasDense ||= HyperLogLog.isDense(bytes)
    if (at % PASSES_AT_ONCE === 0) yield
  }
  return union
}

function* countUnion(words: Words, context: Context): Steps.Steps {
  const union = yield* unionOf(words, context)
  if (typeof union === "string") context.reply.error(union)
  else context.reply.integer(HyperLogLog.estimate(union.registers))
}

const countOne: Run = (words, context) => {
  const { reply, store } = context
  const key = keyAt(words, 1)
  store.retain(key)
  const record = lookUp(context, key)
  const bytes = checked(borrowedFrom(record))
  if (typeof bytes === "string") return reply.error(bytes)
  const count = HyperLogLog.cachedCount(bytes) ??
    KnownCounts.of(context, key, record!.revision, () => HyperLogLog.countOf(bytes))
  return count === undefined ? reply.error(CORRUPT) : reply.integer(count)
}

const count: Run = (words, context) => {
  if (words.length === 2) return countOne(words, context)
  return words.length - 1 <= PASSES_AT_ONCE
    ? Steps.finish(countUnion(words, context))
    : onFrozen(context.store, (store) => countUnion(words, { ...context, store }))
}

function* merge(words: Words, context: Context): Steps.Steps {
  const { reply, store } = context
  const union = yield* unionOf(words, context)
  if (typeof union === "string") return reply.error(union)
  const { hasDense, registers } = union
  const editor = new Editor(peek(store, keyAt(words, 1)) ?? EMPTY)
  if (hasDense) editor.makeDense()
  for (let index = 0, searchedBytes = 0; index < REGISTERS; index++) {
    if (registers[index]! > 0) searchedBytes += editor.raise(index, registers[index]!)
    if (searchedBytes < Steps.STEP_BYTES) continue
    yield
    searchedBytes = 0
  }
  save(editor, words, context)
  reply.simple("OK")
}

/** Copying a string, or searching a sparse one, costs as much as reading this many bytes. */
const EDIT_BYTES = 1024

/** The cost of raising registers. A string becomes dense before it has a register for each byte. */
const ofRaising = (registers: number): number =>
  (1 + Math.min(registers, SPARSE_LIMIT_BYTES)) * EDIT_BYTES

const addWork: CommandCost = (words, store) => {
  const bytes = borrowedFrom(store.find(keyAt(words, 1)))
  return ofRaising(typeof bytes === "object" && HyperLogLog.isDense(bytes) ? 0 : words.length - 2)
}

const countWork: CommandCost = (words) => (words.length - 1) * PASS_BYTES

const mergeWork: CommandCost = (words, store) => {
  let [lengthBytes, hasDense] = [0, false]
  for (let at = 1; at < words.length; at++) {
    const bytes = peek(store, keyAt(words, at)) ?? EMPTY
    lengthBytes += bytes.length
    hasDense ||= HyperLogLog.isDense(bytes)
  }
  return words.length * PASS_BYTES + ofRaising(hasDense ? 0 : lengthBytes)
}

const { read, write } = entriesOf("hyperloglog")

export const commands: ReadonlyArray<DataCommand> = [
  write(
    "pfadd",
    "key [element [element ...]]",
    "integer",
    "2.8.9",
    add,
    "Adds elements to a HyperLogLog.",
    {
      access: "RW insert",
      work: addWork,
      ifLarge: LargeWrites.visiting,
      differs: "If it finds the string corrupt, it adds none of the elements."
    }
  ),
  read(
    "pfcount",
    "key [key ...]",
    "integer",
    "2.8.9",
    count,
    "Estimates the number of distinct elements in the union of HyperLogLogs.",
    {
      flags: ["readonly"],
      access: "RW access",
      work: countWork,
      differs: "Never changes the key. Redis writes the count into the string, as a cache."
    }
  ),
  write(
    "pfmerge",
    "destkey [sourcekey:key [sourcekey:key ...]]",
    "OK",
    "2.8.9",
    merge,
    "Adds the elements of other HyperLogLogs to a HyperLogLog.",
    {
      flags: ["write", "denyoom"],
      keys: [1, -1, 1],
      access: ["RW access insert", READS_VALUE],
      growth: Growth.largestKey(0),
      work: mergeWork,
      ifLarge: LargeWrites.visiting
    }
  )
].map((command) => ({ ...command, featureLevel: Levels.ALL_COMMANDS }))
