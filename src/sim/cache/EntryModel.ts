/**
 * Part of the cache model (CacheModel.ts): which commands of a log entry must be refused because
 * the entry costs too much. Simulated clusters have low limits, which a few keys are enough to
 * reach.
 */
import * as EncodedReply from "../../contract/replies/EncodedReply.ts"
import { OUT_OF_MEMORY } from "../../contract/replies/ErrorTexts.ts"
import { READS_TOO_MUCH, WRITES_TOO_MUCH } from "../../kv/commands/EntryBudget.ts"
import type { Limits, Sum } from "../../kv/Limits.ts"
import { standard } from "../../kv/Limits.ts"
import * as BitModel from "./BitModel.ts"
import * as HashModel from "./HashModel.ts"
import * as KeyModel from "./KeyModel.ts"
import * as LeaseModel from "./LeaseModel.ts"
import type { Costs } from "./ModelCosts.ts"
import { costOf, heldBytes, keysOf } from "./ModelCosts.ts"
import type { State } from "./ModelState.ts"
import { commandAt, descriptions, find, parse, sizeOf, usedBytes } from "./ModelState.ts"
import * as StringModel from "./StringModel.ts"

export const limits: Limits = {
  ...standard,
  lookedAtOnceBytes: 1_000,
  lookedBytes: 2_500,
  gatheredBytes: 500,
  callsAtOnce: 2,
  copiedAtOnceBytes: 50,
  copied: { one: 1_000, others: 250 },
  excessBytes: 20,
  leaseBytes: 2_500
}

const costs: Costs = {
  ...StringModel.costs,
  ...BitModel.costs,
  ...HashModel.costs,
  ...KeyModel.costs
}

const commandOf = (request: Words) => descriptions.get(parse(request).name)

/** The cost of a read: the number of bytes that it looks at. 0 for a write. */
const lookedBytes = (state: State, request: Words): number =>
  commandOf(request)?.kind === "Write" ? 0 : costOf(state, request, costs)

/** The cost of a write: the number of bytes that it copies or adds. 0 for a read. */
const copiedBytes = (state: State, request: Words): number =>
  commandOf(request)?.kind === "Write" ? costOf(state, request, costs) : 0

/**
 * Whether the costs of an entry's commands are within the limits. `one` limits the most expensive
 * command, and `others` the sum of the rest.
 */
const areWithin = (costs: ReadonlyArray<number>, { one, others }: Sum): boolean => {
  const most = Math.max(0, ...costs)
  return most <= one && costs.reduce((sum, each) => sum + each, 0) - most <= others
}

/** The first feature level of the cluster (raft/FeatureLevel.ts) that limits the cost of writes. */
const WRITES_LIMITED_SINCE = 2

/** The first feature level at which an entry cannot store far beyond the memory limit. */
const GROWTH_LIMITED_SINCE = 8

/**
 * The first feature level at which any refusal undoes a transaction, a series of edits outlasts the
 * `SPARING` commands, and a destination does not count for the size of a result.
 */
const WHOLE_SINCE = 9

const SPARING = /^(p?expire(at|time)?|persist|p?ttl|exists|touch|type|strlen|getbit|s?publish)$/

/** What a write may store besides its arguments. */
const growthOf = (state: State, request: Words, level: number): number => {
  const cost = copiedBytes(state, request)
  if (cost === 0) return 0
  const edited = editedKey(request)
  if (edited !== undefined) return Math.max(0, cost - heldBytes(state, edited))
  const { name, words } = parse(request)
  const [from, to] = level < WHOLE_SINCE ? [1, 2] : [2, 1]
  const keys = name === "copy" ? words.slice(0, to) : name === "bitop" ? words.slice(from) : []
  const sizes = keys.map((key) => {
    const entry = find(state, key)
    return entry === undefined ? 0 : sizeOf(state.account, key, entry)
  })
  return Math.max(0, ...sizes)
}

const outgrows = (state: State, bytes: number, level: number): boolean =>
  level >= GROWTH_LIMITED_SINCE && bytes > 0 && state.limitBytes > 0 &&
  usedBytes(state) + bytes > state.limitBytes + limits.excessBytes

/**
 * Returns the error of a command that must be refused, given what earlier commands of the same
 * entry have spent. Otherwise adds the cost of the command to `spent`.
 */
const refusalOf = (state: State, words: Words, spent: Spent, level: number): string | undefined => {
  if (commandAt(words, level) === undefined) return undefined
  const looked = Math.min(lookedBytes(state, words), limits.lookedAtOnceBytes)
  spent.looked += looked
  if (looked > 0 && spent.looked > limits.lookedBytes) return READS_TOO_MUCH
  if (level < WRITES_LIMITED_SINCE) return undefined
  const isEditedAgain = spent.edited.has(editedKey(words))
  const grown = isEditedAgain && level < WHOLE_SINCE ? 0 : growthOf(state, words, level)
  const copied = isEditedAgain ? grown : copiedBytes(state, words)
  spent.grown += grown
  if (spent.grown > limits.excessBytes && outgrows(state, grown, level)) return OUT_OF_MEMORY
  if (copied > 0 && !areWithin([...spent.copied, copied], limits.copied)) return WRITES_TOO_MUCH
  spent.copied.push(copied)
  noteEdited(state, words, spent.edited, level)
  return undefined
}

/**
 * The key of the string that a command changes in part, as SETRANGE does. Undefined for all other
 * commands, and for a BITFIELD that contains only GETs.
 */
const editedKey = (request: Words): string | undefined => {
  const command = commandOf(request)
  const isRead = command?.name === "bitfield" &&
    !request.some((word) => /^(set|incrby)$/i.test(word))
  return command?.edits === true && !isRead ? request[1] : undefined
}

/**
 * Updates `edited`: the keys whose strings this log entry can edit in place, without a new copy.
 * An edit, such as SETRANGE, copies the string and adds its key. Any other command removes its own
 * keys, because a string that it reads must stay unchanged (kv/commands/EditSeries.ts). A command
 * without keys empties `edited`.
 */
const noteEdited = (state: State, words: Words, edited: Spent["edited"], level: number): void => {
  const key = editedKey(words)
  if (key !== undefined) {
    if (typeof find(state, key)?.value !== "object") edited.add(key)
  } else if (level < WHOLE_SINCE || !SPARING.test(parse(words).name)) {
    if (commandOf(words)?.keys[0] === 0) edited.clear()
    for (const word of level < WHOLE_SINCE ? words : keysOf(words)) edited.delete(word)
  }
}

interface Spent {
  looked: number
  grown: number
  readonly copied: Array<number>
  readonly edited: Set<string | undefined>
}

const nothing = (): Spent => ({ looked: 0, grown: 0, copied: [], edited: new Set() })

type Words = ReadonlyArray<string>

/** Answers a call outside a transaction. `run` executes it unless it is refused. */
export const call = (
  state: State,
  words: Words,
  level: number,
  run: (words: Words) => Uint8Array
): Uint8Array => {
  const refusal = refusalOf(state, words, nothing(), level)
  return refusal === undefined ? run(words) : EncodedReply.error(refusal)
}

/**
 * The number of bytes that each call of a transaction is expected to copy or add, judging by the
 * state before the transaction. Further edits of the same string count as 0, because only the first
 * one copies it.
 */
const expectedBytes = (
  state: State,
  calls: ReadonlyArray<Words>,
  level: number
): ReadonlyArray<number> => {
  const edited = new Set<string>()
  return calls.map((words) => {
    if (commandAt(words, level) === undefined) return 0
    const key = editedKey(words)
    if (key === undefined) return copiedBytes(state, words)
    if (edited.has(key)) return 0
    edited.add(key)
    return copiedBytes(state, words)
  })
}

const discarded = (error: string): Uint8Array =>
  EncodedReply.error(`EXECABORT Transaction discarded because of: ${error.replace(/^ERR /, "")}`)

/**
 * Answers a transaction with the reply to each call, or with one error if it costs or stores too
 * much.
 */
export const transact = (
  state: State,
  calls: ReadonlyArray<Words>,
  level: number,
  run: (words: Words) => Uint8Array
): Uint8Array => {
  const isEstimated = level >= WRITES_LIMITED_SINCE && level < WHOLE_SINCE
  if (isEstimated && !areWithin(expectedBytes(state, calls, level), limits.copied)) {
    return discarded(WRITES_TOO_MUCH)
  }
  const spent = nothing()
  const before = { entries: new Map(state.entries), leases: LeaseModel.copy(state.leases) }
  const replies: Array<Uint8Array> = []
  for (const words of calls) {
    const refusal = refusalOf(state, words, spent, level)
    if (refusal === OUT_OF_MEMORY || (refusal !== undefined && level >= WHOLE_SINCE)) {
      Object.assign(state, before, { told: [] })
      return discarded(refusal)
    }
    replies.push(refusal === undefined ? run(words) : EncodedReply.error(refusal))
  }
  return EncodedReply.array(replies)
}
