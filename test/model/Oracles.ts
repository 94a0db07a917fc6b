/** Judges a round by docs/consistency.md, docs/connect.md and docs/guides/keys-and-values.md. */
import { inspect, isDeepStrictEqual } from "node:util"
import { RaftCacheError } from "../../src/promise/index.ts"
import type { Fault } from "../../src/testing/promise/index.ts"
import type { State } from "./Methods.ts"
import type { Call, Round } from "./Workload.ts"
import { revisionIn } from "./Workload.ts"

/** One turn of the event loop, in virtual time. */
const AT_ONCE_MILLIS = 1

const isRead = ({ kind }: Call): boolean => kind === "read" || kind === "scan"
const isOrderedWrite = ({ kind }: Call): boolean => kind === "write" || kind === "deletePrefix"

export const outcomeOf = ({ end, error, input, result }: Call): string => {
  if (end === Infinity) return "Pending"
  if (result !== undefined) return "Done"
  if (error instanceof RaftCacheError) return [error.code, error.reason ?? []].flat().join(" ")
  return input.signal?.aborted && error === input.signal.reason ? "Aborted" : String(error)
}

const hasFailedFast = (call: Call): boolean =>
  outcomeOf(call) === "Unavailable NoLeader" && String(call.error).includes("(failFast)")

/** Whether the call had a cause to end as it did. */
const isJustified = (call: Call, round: Round, faults: ReadonlyArray<Fault>): boolean => {
  const { input: { keepTtl, timeout = Infinity, ttl }, millis = 0 } = call
  const outcome = outcomeOf(call)
  const hasFaults = round.phase === "faults"
  if (call.wasAborted) return outcome === "Aborted"
  if (keepTtl && ttl !== undefined) return outcome === "Invalid"
  if (round.phase === "closed") return outcome === "Unavailable Stopping"
  const { failFast, requestTimeout } = round.client
  // A node without a leader still serves stale reads.
  if (round.phase === "outage" && call.input.reads !== "stale") {
    return millis <= AT_ONCE_MILLIS && (hasFailedFast(call) || outcome === "Aborted")
  }
  if (hasFailedFast(call)) {
    return failFast && round.phase !== "healthy" &&
      Math.ceil(call.leaderlessMillis!) >= requestTimeout
  }
  const limit = round.phase === "healthy" ? timeout : Math.min(timeout, requestTimeout)
  // The clock of the client counts whole milliseconds.
  const isLate = Math.ceil(millis) >= limit
  const causes: Record<string, boolean> = {
    "Done": round.phase !== "cut off",
    "Pending": hasFaults,
    "Aborted": true,
    "UnknownOutcome": isLate && !isRead(call) && round.phase !== "cut off",
    // A client also gives this reason if it does not know why the time has passed.
    "Unavailable NoLeader": isLate,
    "Unavailable Behind": isLate && (hasFaults || call.kind === "read"),
    "Unavailable Stopping": isLate && hasFaults && faults.includes("restart"),
    "Unavailable Overloaded": hasFaults && !isRead(call)
  }
  return causes[outcome] === true
}

/** The atomic steps that the call has taken, or, if it has no result, may have taken. */
const stepsOf = (call: Call, { phase }: Round): Array<Call> => {
  if (call.result === undefined) {
    const isRefused = /^(Unavailable|Invalid)/.test(outcomeOf(call)) && call.kind !== "deletePrefix"
    const isUnsent = call.wasAborted || ["cut off", "outage", "closed"].includes(phase)
    if (isRead(call) || isRefused || isUnsent) return []
  }
  if (call.kind !== "deletePrefix") return [call]
  return call.input.used.map((key) => ({ ...call, input: { ...call.input, key, used: [key] } }))
}

const mustPrecede = (first: Call, second: Call): boolean => {
  if (first.begin >= second.begin || second.input.reads === "stale") return false
  if (isOrderedWrite(first) && isOrderedWrite(second)) return true
  const sharesKey = first.input.used.some((key) => second.input.used.includes(key))
  if (first.name === "modify" && second.name === "modify" && sharesKey) return true
  if (first.result === undefined) return false
  return first.end < second.begin || (isOrderedWrite(first) && second.kind === "read" && sharesKey)
}

/** Searches for a permitted order of the steps in which the model returns the same results. */
const hasOrder = (steps: ReadonlyArray<Call>): boolean => {
  const tried = new Set<string>()
  const search = (left: ReadonlyArray<Call>, state: State): boolean => {
    const position = JSON.stringify([left.map((step) => steps.indexOf(step)), [...state].sort()])
    if (tried.has(position)) return false
    tried.add(position)
    return left.length === 0 || left.some((step) => {
      if (left.some((other) => mustPrecede(other, step))) return false
      const rest = left.filter((other) => other !== step)
      const next: State = new Map([...state].map(([key, entry]) => [key, { ...entry }]))
      const value = step.model(next, step.input, revisionIn(step))
      if (step.result === undefined) return search(rest, next) || search(rest, state)
      return isDeepStrictEqual(value, step.result.value) && search(rest, next)
    })
  }
  return search(steps, new Map())
}

const describe = (call: Call): string =>
  `${call.begin}..${call.end} ${call.name} ${JSON.stringify(call.input)}: ${outcomeOf(call)} ` +
  `${call.result ? inspect(call.result.value) : call.error} after ${call.millis?.toFixed(1)} ms`

export const judge = (
  round: Round,
  finalReads: Array<Call>,
  faults: ReadonlyArray<Fault>
): void => {
  const wrong = round.calls.find((call) => !isJustified(call, round, faults)) ??
    finalReads.find(({ result }) => result === undefined)
  const calls = [...round.calls, ...finalReads]
  if (wrong === undefined && hasOrder(calls.flatMap((call) => stepsOf(call, round)))) return
  const problem = wrong ? `no cause for ${describe(wrong)}` : "no order explains the results"
  const setting = `Phase: ${round.phase}, client: ${JSON.stringify(round.client)}`
  throw new Error([problem, setting, ...calls.map(describe)].join("\n"))
}
