/**
 * The model of the application "types": the store's own code, without faults and pauses. Only the
 * rule by which the log decides a long script is written a second time (kv/scripts/Trial.ts).
 */
import type { NodeStore } from "../../access/replica/LocalStore.ts"
import * as Latin1 from "../../base/bytes/Latin1.ts"
import type { StepsTo } from "../../base/Steps.ts"
import * as Command from "../../contract/Command.ts"
import * as EncodedReply from "../../contract/replies/EncodedReply.ts"
import type { Outcome, Trial } from "../../kv/scripts/Trial.ts"
import type { Store } from "../../kv/store/Store.ts"
import type { Committed, Model } from "../Application.ts"
import * as CacheApplication from "../cache/CacheApplication.ts"

const NO_VERDICT = EncodedReply.error("the log has no verdict for this script")

/** The first feature level at which a client's kill does not count again. */
const KILLS_ONCE_SINCE = 8

const outcomeBy = (bytes: Uint8Array, trial: Trial, store: Store): Outcome | undefined => {
  const command = Command.decode(bytes)
  switch (command?._tag) {
    case "Once": {
      const row = store.clients.find(command)
      const isNew = row === undefined
        ? command.client > trial.index
        : command.sequence > row.sequence
      const counts = isNew || store.featureLevel < KILLS_ONCE_SINCE
      return counts ? outcomeBy(command.command, trial, store) : undefined
    }
    case "Call": {
      const words = command.words.map((word) => Latin1.decode(word, 0, word.length))
      return /^(script|function),kill$/i.test(words.join()) ? "Kill" : undefined
    }
    case "Verdict":
      if (command.index === trial.index && command.ordinal === trial.ordinal) return command.ruling
      return ["Time", "Memory"].includes(command.ruling) && command.sha === trial.sha
        ? "Copy"
        : undefined
    default:
      return undefined
  }
}

const outcomeIn = (
  log: ReadonlyArray<Committed>,
  trial: Trial,
  store: Store
): Outcome | undefined => {
  for (const { command, index } of log) {
    const outcome = index > trial.index ? outcomeBy(command, trial, store) : undefined
    if (outcome !== undefined) return outcome
  }
  return undefined
}

export const make = (store: NodeStore): Model => {
  const machine = CacheApplication.machineOf(store)
  let log: ReadonlyArray<Committed> | undefined
  const finish = (steps: StepsTo<Uint8Array>, committed: ReadonlyArray<Committed>): Uint8Array => {
    for (let step = steps.next();; step = steps.next()) {
      if (step.done === true) return step.value
      const trial = store.trials.current
      if (trial === undefined) continue
      trial.outcome ??= outcomeIn(committed, trial, store)
      if (!trial.isDecided) return NO_VERDICT
    }
  }
  return {
    ...machine,
    foresee: (commands) => void (log = commands),
    apply: (command, index, featureLevel) => {
      if (log === undefined) return machine.apply(command, index, featureLevel)
      let left: StepsTo<Uint8Array> | undefined
      const answer = machine.apply(command, index, featureLevel, (steps) => void (left = steps))
      return left === undefined ? answer : finish(left, log)
    }
  }
}
