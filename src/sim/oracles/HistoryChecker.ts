/**
 * Checks whether the history of a simulated run (History.ts) is linearizable. This is exact and
 * needs no search, because the Raft log defines the order in which the operations took effect: a
 * write at its log index, a read after everything that its replica had applied. The order must
 * agree with what every client saw.
 *
 * A violation is reported even if another order would explain the answers, because Raft promises
 * the order of the log. For a stale read, only the answer is checked, against the state that its
 * replica had applied. No read may show a key or field that had expired when it was called.
 *
 * Takes O(n log n) time for n operations. Text is only created for a violation.
 */
import * as FeatureLevel from "../../raft/FeatureLevel.ts"
import type { Application, Model } from "../Application.ts"
import type { Applied, Call, History } from "./History.ts"

export interface Violation {
  readonly oracle:
    | "log-order"
    | "exactly-once"
    | "linearizable"
    | "right-answers"
    | "right-events"
    | "no-expired-read"
  readonly message: string
}

/** Returns the first violation, if there is one. Each check relies on the ones before it. */
export const check = (history: History, application: Application): Violation | undefined => {
  const linearized: Array<Linearized> = []
  return logOrder(history.applied, application) ??
    exactlyOnce(history, application, linearized) ??
    linearizable(
      linearized.sort(byIndex).filter(({ call }) => call.isStale !== true),
      application
    ) ??
    rightAnswers(history, linearized, application)
}

/** Checks that the indexes of applied commands increase. */
const logOrder = (
  applied: ReadonlyArray<Applied>,
  application: Application
): Violation | undefined => {
  for (let at = 1; at < applied.length; at++) {
    const [before, after] = [applied[at - 1]!, applied[at]!]
    if (before.index < after.index) continue
    return {
      oracle: "log-order",
      message: `${nameCommand(after, application)} was applied at index ${after.index}, ` +
        `although a command at index ${before.index} was applied before it: indexes must increase`
    }
  }
  return undefined
}

/** An operation that took effect, with its log index. */
interface Linearized {
  readonly call: Call
  readonly index: number
}

/**
 * Sorts by index. At the same index, writes come before reads, and reads keep the order of their
 * calls.
 */
const byIndex = (a: Linearized, b: Linearized): number =>
  a.index - b.index ||
  Number(a.call.request.kind === "read") - Number(b.call.request.kind === "read")

/** All writes whose commands have the same bytes. */
interface Group {
  /** The first operation that was not refused. If all were refused, the first one. */
  call: Call
  /** The number of operations that were not refused, and so may have taken effect. */
  allowed: number
  applied: number
  /** The index at which the command was applied last. */
  index: number
  /** The next group whose commands have the same hash. */
  readonly next: Group | undefined
}

/**
 * The groups of calls with the same command, by the hash of that command. Strings as keys would be
 * slow: converting the commands to strings would take longer than the whole check.
 */
type Groups = Map<number, Group>

const find = (groups: Groups, command: Uint8Array, key = hash(command)): Group | undefined => {
  let group = groups.get(key)
  while (group !== undefined && !isEqual(group.call.request.bytes, command)) group = group.next
  return group
}

/** Reads four bytes at a time, which hashes long commands about four times as fast. */
const hash = (bytes: Uint8Array): number => {
  let word = bytes.length
  let at = 0
  for (; at + 4 <= bytes.length; at += 4) {
    const four = bytes[at]! | bytes[at + 1]! << 8 | bytes[at + 2]! << 16 | bytes[at + 3]! << 24
    word = Math.imul(word ^ four, 0x85ebca6b)
    word ^= word >>> 15
  }
  for (; at < bytes.length; at++) word = Math.imul(word ^ bytes[at]!, 0x01000193)
  return word
}

const groupOf = (groups: Groups, call: Call): Group => {
  const { bytes } = call.request
  const key = hash(bytes)
  const isAllowed = call.outcome !== "refused"
  const known = find(groups, bytes, key)
  if (known === undefined) {
    const next = groups.get(key)
    const group = { call, allowed: isAllowed ? 1 : 0, applied: 0, index: 0, next }
    groups.set(key, group)
    return group
  }
  if (isAllowed && known.allowed++ === 0) known.call = call
  return known
}

/**
 * A write that was answered with a log index. The log must have the write's command at this index.
 */
interface Claim {
  readonly call: Call
  readonly group: Group
}

/**
 * Checks that every applied command was requested, and that it was applied at most as often as it
 * was requested. Requests that were refused do not count. Every write that was answered must have
 * been applied at the index in its answer.
 *
 * Adds the operations that took effect to `linearized`, including unanswered writes. If several
 * writes have the same command, the log does not show which write was applied. So an unanswered
 * write is added only if it is the earliest of them. That is enough to detect a command that was
 * applied before any client requested it.
 */
const exactlyOnce = (
  { applied, calls }: History,
  application: Application,
  linearized: Array<Linearized>
): Violation | undefined => {
  const violation = (message: string): Violation => ({ oracle: "exactly-once", message })
  const groups: Groups = new Map()
  const claims = new Map<number, Claim>()
  for (const call of calls) {
    const group = call.request.kind === "write" ? groupOf(groups, call) : undefined
    if (call.outcome !== "done") continue
    const index = indexOf(call)
    linearized.push({ call, index })
    if (group === undefined) continue
    const other = claims.get(index)
    if (other !== undefined) {
      return violation(
        `${name(call, application)} and ${name(other.call, application)} ` +
          `were both answered with index ${index}, which only one write can have`
      )
    }
    claims.set(index, { call, group })
  }
  for (const one of applied) {
    if (application.isOwn?.(one.command) === true) continue
    const claim = claims.get(one.index)
    const isRight = claim !== undefined && isEqual(claim.call.request.bytes, one.command)
    const group = isRight ? claim.group : find(groups, one.command)
    if (group === undefined) {
      return violation(
        `${nameCommand(one, application)} was applied at index ${one.index}, ` +
          "although no operation asked for it"
      )
    }
    if (++group.applied > group.allowed) return violation(tooOften(group, one.index, application))
    group.index = one.index
    if (isRight) claims.delete(one.index)
    else if (group.call.outcome !== "done") linearized.push({ call: group.call, index: one.index })
  }
  const [missing] = claims
  if (missing === undefined) return undefined
  const [index, { call }] = missing
  const there = applied.find((one) => one.index === index)
  return violation(
    `${name(call, application)} was answered with index ${index}, but ` +
      `${there === undefined ? "nothing" : nameCommand(there, application)} was applied there`
  )
}

const tooOften = (group: Group, index: number, application: Application): string => {
  const subject = name(group.call, application)
  if (group.allowed === 0) return `${subject} was refused, but applied at index ${index}`
  if (group.allowed === 1) {
    return `${subject} was applied twice: at index ${group.index} and at index ${index}`
  }
  return `the command of ${subject} was applied ${group.applied} times instead of at most ` +
    `${group.allowed}, the last time at index ${index}`
}

/**
 * Checks that an operation that returned before another was called also comes before it in the log.
 */
const linearizable = (
  linearized: ReadonlyArray<Linearized>,
  application: Application
): Violation | undefined => {
  let latest: Linearized | undefined
  for (const one of linearized) {
    const returnedAt = one.call.returnedAt ?? Number.POSITIVE_INFINITY
    if (latest !== undefined && returnedAt < latest.call.calledAt) {
      const { answer } = latest.call
      const effect = answer === undefined
        ? "was applied at"
        : `was answered ${application.describeAnswer(answer)} as of`
      const earlier = `${name(one.call, application)}, linearized at index ${one.index},`
      return {
        oracle: "linearizable",
        message: `${name(latest.call, application)} ${effect} index ${latest.index}, ` +
          `although ${earlier} had returned before operation ${latest.call.id} was called`
      }
    }
    if (latest === undefined || one.call.calledAt > latest.call.calledAt) latest = one
  }
  return undefined
}

/**
 * Applies the commands to a reference model of the application. Every answer of the cluster must
 * equal that of the model, and so must the events that each command reports.
 */
const rightAnswers = (
  { applied, committed = applied }: History,
  linearized: ReadonlyArray<Linearized>,
  application: Application
): Violation | undefined => {
  const model = application.model()
  model.foresee?.(committed)
  const violation = (
    subject: string,
    index: number,
    actual: Uint8Array,
    right: Uint8Array
  ): Violation => ({
    oracle: "right-answers",
    message:
      `${subject} was answered ${application.describeAnswer(actual)} as of index ${index}, ` +
      `but the model answers ${application.describeAnswer(right)}` + difference(actual, right)
  })
  let next = 0
  let right: Uint8Array = new Uint8Array()
  const replay = (upTo: number): Violation | undefined => {
    for (; next < applied.length && applied[next]!.index <= upTo; next++) {
      const one = applied[next]!
      right = model.apply(one.command, one.index, one.featureLevel ?? FeatureLevel.FIRST)
      if (!isEqual(one.answer, right)) {
        return violation(nameCommand(one, application), one.index, one.answer, right)
      }
      const events = model.events?.()
      if (events === undefined || one.events === undefined || one.events === events) continue
      return {
        oracle: "right-events",
        message: `${nameCommand(one, application)} at index ${one.index} reported the events ` +
          `"${one.events}", but the model reports "${events}"`
      }
    }
    return undefined
  }
  for (const { call, index } of linearized) {
    const wrong = replay(index)
    if (wrong !== undefined) return wrong
    const { answer } = call
    if (answer === undefined) continue
    // `right` is the model's answer to the last command that it applied. If `call` is a write, that
    // command is the write itself (`exactlyOnce` has checked this).
    const { bytes, kind } = call.request
    const expected = kind === "read" ? model.read(bytes, call.hiddenAtMillis) : right
    const expired = kind === "read" ? expiredRead(call, answer, model, application) : undefined
    if (expired !== undefined) return expired
    if (!isEqual(answer, expected)) {
      return violation(name(call, application), index, answer, expected)
    }
  }
  return replay(Number.POSITIVE_INFINITY)
}

/** Finds an answer that is right by the log's clock, and wrong at the true time of its call. */
const expiredRead = (
  call: Call,
  answer: Uint8Array,
  model: Model,
  application: Application
): Violation | undefined => {
  const { calledAtMillis, request: { bytes } } = call
  if (!isEqual(answer, model.read(bytes))) return undefined
  const right = model.read(bytes, calledAtMillis)
  return isEqual(answer, right) ? undefined : {
    oracle: "no-expired-read",
    message: `${name(call, application)} was answered ${application.describeAnswer(answer)}, ` +
      `but without what had expired before its call it is ${application.describeAnswer(right)}`
  }
}

/** Says where two answers differ, because the descriptions of long ones may look the same. */
const difference = (actual: Uint8Array, right: Uint8Array): string => {
  const at = actual.findIndex((byte, position) => byte !== right[position])
  return ` (different from byte ${at < 0 ? actual.length : at} on)`
}

/**
 * The log index of a call that is done. Throws if the call lacks its index, answer or return time,
 * which is a bug in the recorder.
 */
const indexOf = (call: Call): number => {
  if (call.index !== undefined && call.answer !== undefined && call.returnedAt !== undefined) {
    return call.index
  }
  throw new Error(
    `operation ${call.id} is recorded as done, but without its answer, its index or its time of ` +
      "return"
  )
}

const name = ({ client, id, request }: Call, application: Application): string =>
  `operation ${id} (client ${client}, ${application.describe(request)})`

const nameCommand = ({ command }: Applied, application: Application): string =>
  `the command ${application.describe({ kind: "write", bytes: command })}`

const isEqual = (a: Uint8Array, b: Uint8Array): boolean => {
  if (a.length !== b.length) return false
  for (let at = 0; at < a.length; at++) if (a[at] !== b[at]) return false
  return true
}
