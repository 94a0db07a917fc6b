/**
 * Unions, intersections and differences of sorted sets. A key may also hold a set, whose members
 * then have the score 1. Arguments, replies and errors are those of Redis 7.0.
 */
import * as Integer from "../../../../base/bytes/Integer.ts"
import * as Steps from "../../../../base/Steps.ts"
import type { Words } from "../../../../contract/Command.ts"
import { indexesOf } from "../../../../contract/KeyPositions.ts"
import { keyAt, matches } from "../../../../contract/Words.ts"
import type { CommandCost } from "../../../commands/CommandCost.ts"
import type { Context, DataCommand, Run } from "../../../commands/DataCommand.ts"
import {
  lookUp,
  NOT_AN_INTEGER,
  OVERWRITES,
  READS_VALUE,
  SYNTAX_ERROR,
  WRONG_TYPE
} from "../../../commands/DataCommand.ts"
import { onFrozen } from "../../../commands/FrozenSteps.ts"
import * as Growth from "../../../commands/Growth.ts"
import * as Items from "../../../commands/Items.ts"
import * as LargeWrites from "../../../commands/LargeWrites.ts"
import type { KeyRecord } from "../../../store/KeyRecord.ts"
import type { Members } from "../../../values/Members.ts"
import { MemberSet } from "../../../values/Members.ts"
import { scoreIn, SortedSet } from "../SortedSet.ts"
import * as Access from "./SortedSetAccess.ts"
import { MEMBER_BYTES, read, write } from "./SortedSetAccess.ts"

type Operation = "union" | "inter" | "diff"

/** What a command does with the result. */
type Outcome = "reply" | "store" | "card"

interface Input {
  readonly members: Members
  weight: number
}

type Aggregate = (sum: number, score: number) => number

/** Redis counts the sum of opposite infinities, and 0 times infinity, as 0. */
const orZero = (score: number): number => Number.isNaN(score) ? 0 : score

const AGGREGATES: ReadonlyArray<readonly [name: string, Aggregate]> = [
  ["sum", (sum, score) => orZero(sum + score)],
  ["min", (least, score) => score < least ? score : least],
  ["max", (most, score) => score > most ? score : most]
]

interface Request {
  readonly inputs: Array<Input>
  aggregate: Aggregate
  withScores: boolean
  limit: number
}

const noInput = (name: string): string => `ERR at least 1 input key is needed for '${name}' command`
const NOT_A_WEIGHT = "ERR weight value is not a float"
const NEGATIVE_LIMIT = "ERR LIMIT can't be negative"

/** The members of a key, which are none if it does not exist; undefined if it has another type. */
const membersIn = (record: KeyRecord | undefined): Members | undefined => {
  const value = record?.value ?? Access.NO_MEMBERS
  return value instanceof SortedSet || value instanceof MemberSet ? value.members : undefined
}

const nameOf = (operation: Operation, outcome: Outcome): string =>
  `z${operation}${outcome === "reply" ? "" : outcome}`

const countAt = (outcome: Outcome): number => outcome === "store" ? 2 : 1

/** Parses the options after the keys, or returns the error to reply. */
function* requestOf(
  operation: Operation,
  outcome: Outcome,
  inputs: Array<Input>,
  words: Words
): Steps.StepsTo<Request | string> {
  let at = countAt(outcome) + 1 + inputs.length
  const request = { inputs, aggregate: AGGREGATES[0]![1], withScores: false, limit: Infinity }
  const isWeighted = operation !== "diff" && outcome !== "card"
  while (at < words.length) {
    const [word, left] = [words[at++]!, words.length - at]
    if (isWeighted && left >= inputs.length && matches(word, "weights")) {
      for (const input of inputs) {
        input.weight = Access.scoreOf(words[at++]!) ?? NaN
        if (Number.isNaN(input.weight)) return NOT_A_WEIGHT
        if (at % Steps.WORDS_AT_ONCE === 0) yield
      }
    } else if (isWeighted && left > 0 && matches(word, "aggregate")) {
      const wanted = words[at++]!
      const found = AGGREGATES.find(([name]) => matches(wanted, name))
      if (found === undefined) return SYNTAX_ERROR
      request.aggregate = found[1]
    } else if (outcome === "card" && left > 0 && matches(word, "limit")) {
      const limit = Integer.parse(words[at++]!) ?? -1
      if (limit < 0) return NEGATIVE_LIMIT
      request.limit = Number(limit) || Infinity
    } else if (outcome === "reply" && matches(word, "withscores")) request.withScores = true
    else return SYNTAX_ERROR
  }
  return request
}

const weighted = ({ weight }: Input, value: Uint8Array): number =>
  value.length === 0 ? weight : weight * scoreIn(value)

/**
 * Calls `found` with the members of the result and their scores, until it returns false. For a
 * union, it is called once for each input that has the member.
 */
function* combine(
  operation: Operation,
  { aggregate, inputs }: Request,
  found: (member: Uint8Array, score: number) => boolean,
  examined?: Context["examined"]
): Steps.Steps {
  // Redis takes the smallest input first, and the rounding of a sum depends on that order.
  if (operation !== "diff") inputs.sort((one, other) => one.members.size - other.members.size)
  const [visited, others] = operation === "union" ? [inputs, []] : [[inputs[0]!], inputs.slice(1)]
  let spentBytes = 0
  const isStepOver = ({ length }: Uint8Array): boolean => {
    examined?.(MEMBER_BYTES + length)
    spentBytes = (spentBytes < Steps.STEP_BYTES ? spentBytes : 0) + MEMBER_BYTES + length
    return spentBytes >= Steps.STEP_BYTES
  }
  for (const input of visited) {
    for (const item of input.members.tree.items()) {
      const member = input.members.memberIn(item)
      let score = orZero(weighted(input, input.members.valueIn(item)))
      let isKept = true
      for (let at = 0; isKept && at < others.length; at++) {
        const value = others[at]!.members.get(member)
        isKept = (value === undefined) === (operation === "diff")
        if (value !== undefined) score = aggregate(score, weighted(others[at]!, value))
        if (isStepOver(member)) yield
      }
      if (isKept && !found(member, score)) return
      if (isStepOver(member)) yield
    }
  }
}

function* execute(
  operation: Operation,
  outcome: Outcome,
  inputs: Array<Input>,
  words: Words,
  context: Context
): Steps.Steps {
  const { reply, store } = context
  const request = yield* requestOf(operation, outcome, inputs, words)
  if (typeof request === "string") return reply.error(request)
  if (outcome === "card") {
    let count = 0
    yield* combine(operation, request, () => ++count < request.limit, context.examined)
    return reply.integer(count)
  }
  const result = Access.create(store)
  yield* combine(operation, request, (member, score) => {
    result.update(member, (sum) => sum === undefined ? score : request.aggregate(sum, score))
    return !Access.outgrows(result, context)
  })
  if (outcome === "store") {
    return Access.save(result, keyAt(words, 1), nameOf(operation, outcome), context)
  }
  const format = Access.formatOf(request.withScores, reply)
  yield* Items.replyRange(result.byScore, { from: 0, to: result.size }, false, format, context) ??
    []
}

/** Copies the inputs before the first step, so that later writes do not change them. */
const running = (operation: Operation, outcome: Outcome): Run => (words, context) => {
  const { reply } = context
  const first = countAt(outcome) + 1
  const count = Number(Integer.parse(words[first - 1]!))
  if (Number.isNaN(count)) return reply.error(NOT_AN_INTEGER)
  if (count < 1) return reply.error(noInput(nameOf(operation, outcome)))
  if (count > words.length - first) return reply.error(SYNTAX_ERROR)
  const inputs: Array<Input> = []
  const lookUpSome = (from: number, to: number): void => {
    for (let at = from; at < to && inputs.length === at - first; at++) {
      const members = membersIn(lookUp(context, keyAt(words, at)))
      if (members !== undefined) inputs.push({ members: members.copy(), weight: 1 })
    }
  }
  return Items.andThen(
    Steps.inParts({ length: first + count }, first, lookUpSome, () => {}),
    () =>
      inputs.length < count
        ? reply.error(WRONG_TYPE)
        : execute(operation, outcome, inputs, words, context)
  )
}

/**
 * The cost of a union is that of adding all members. An intersection looks for the members of its
 * smallest input in each of the others, and a difference for those of its first input.
 */
const workOf = (operation: Operation, index: number): CommandCost => (words, store) => {
  let [all, count, visited] = [0, 0, { size: Infinity, workBytes: 0 }]
  for (const at of indexesOf({ movableKeys: { _tag: "Counted", index } }, words)) {
    const { size, tree } = membersIn(store.find(keyAt(words, at))) ?? Access.NO_MEMBERS.members
    const workBytes = size * MEMBER_BYTES + tree.lengthBytes
    if (operation === "diff" ? count === 0 : size < visited.size) visited = { size, workBytes }
    all += workBytes
    count++
  }
  return operation === "union" ? all : count * visited.workBytes
}

/** A difference with many small inputs costs far more than visiting each input once. */
const VISITS_LIMIT = 16

const ifLarge: LargeWrites.Check = (write) => {
  const { bytes, store, words } = write
  const isLinear = bytes <= VISITS_LIMIT * workOf("union", countAt("store"))(words, store)
  return isLinear ? LargeWrites.storing(write) : "TooMuch"
}

const KEYS = "numkeys key [key ...]"
const WEIGHTED =
  `${KEYS} [WEIGHTS weight:integer [weight:integer ...]] [AGGREGATE <SUM | MIN | MAX>]`

const entry = (operation: Operation, outcome: Outcome, since: string, summary: string) => {
  const name = nameOf(operation, outcome)
  const inputs = operation === "diff" ? KEYS : WEIGHTED
  const work = workOf(operation, countAt(outcome))
  const run = running(operation, outcome)
  if (outcome === "store") {
    return write(name, `destination ${inputs}`, "integer", since, run, summary, {
      growth: Growth.visitedItems,
      flags: ["write", "denyoom"],
      access: [OVERWRITES, READS_VALUE],
      work,
      ifLarge
    })
  }
  const runRead: Run = (words, context) =>
    words.length > Steps.WORDS_AT_ONCE
      ? onFrozen(context.store, (store) => run(words, { ...context, store }))
      : run(words, context)
  const others = { flags: ["readonly"], work }
  return outcome === "card"
    ? read(name, `${KEYS} [LIMIT limit:integer]`, "integer", since, runRead, summary, others)
    : read(name, `${inputs} [WITHSCORES]`, "array", since, runRead, summary, others)
}

export const commands: ReadonlyArray<DataCommand> = [
  entry("union", "reply", "6.2.0", "Returns the members that are in any of the sorted sets."),
  entry("union", "store", "2.0.0", "Like ZUNION, but stores the result in a key."),
  entry("inter", "reply", "6.2.0", "Returns the members that are in all of the sorted sets."),
  entry("inter", "store", "2.0.0", "Like ZINTER, but stores the result in a key."),
  entry("inter", "card", "7.0.0", "Counts the members that are in all of the sorted sets."),
  entry("diff", "reply", "6.2.0", "Returns the members that are only in the first sorted set."),
  entry("diff", "store", "6.2.0", "Like ZDIFF, but stores the result in a key.")
]
