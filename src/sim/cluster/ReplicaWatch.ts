/**
 * Wraps the replica of a node, so that the checks in sim/oracles see every command that it applies,
 * and every snapshot that it takes or restores.
 */
import type { StepsTo } from "../../base/Steps.ts"
import type { Key } from "../../contract/Key.ts"
import { takeDrop } from "../../kv/Machine.ts"
import type { Comparable, StateMachine, Trial, Trials } from "../../service/StateMachine.ts"
import type { Machine } from "../Application.ts"
import type { Marks } from "../engine/Marks.ts"
import type { Oracles } from "../oracles/Oracles.ts"

export interface Replica {
  readonly machine: Machine
  /** The index of the last command applied. */
  appliedIndex: number
  /** Whether the next command has been applied only in part, or a snapshot is being restored. */
  isChanging: boolean
  /** How often the node was at work on an entry with a trial, for which its requests may wait. */
  trialsSeen?: number
  /** Whether comparisons see one more key in it. No oracle does. */
  isOdd?: boolean
}

const watchedTrials = (
  node: number,
  replica: Replica,
  trials: Trials,
  oracles: Oracles
): Trials => {
  let latest: Trial | undefined
  const watch = (trial: Trial): void => {
    const decide = trial.decide.bind(trial)
    latest = Object.assign(trial, {
      decide: (verdict: Uint8Array, index: number) => {
        oracles.decided(node, index)
        decide(verdict, index)
      }
    })
  }
  return {
    ...trials,
    current: () => {
      const trial = trials.current()
      if (trial === undefined) return undefined
      const isNew = trial !== latest
      if (isNew) watch(trial)
      // If another replica is done with the command, this one must soon get the verdict or give up.
      const isOpen = trial.index > (oracles.commands.at(-1)?.index ?? 0)
      if (isNew || isOpen || trial.isDecided) replica.trialsSeen = (replica.trialsSeen ?? 0) + 1
      return trial
    }
  }
}

const PLANTED = "planted" as Key

const withPlantedKey = (replica: Replica, comparable: Comparable): Comparable => ({
  ...comparable,
  digest: () => {
    const keys = replica.isOdd === true ? replica.machine.store!.ownKeys : undefined
    keys?.set(PLANTED, new Uint8Array(), { revision: 1, expiresAtMillis: undefined, usage: 0 })
    const steps = comparable.digest()
    keys?.delete(PLANTED)
    return steps
  }
})

/**
 * A transaction goes on after the trial of its script, at the same slow pace, and requests wait for
 * the whole entry (node/requests/Deadlines.ts). Only the steps that the node really takes count.
 */
function* watched(
  replica: Replica,
  left: StepsTo<Uint8Array>,
  applied: (answer: Uint8Array) => Uint8Array
): StepsTo<Uint8Array> {
  let hadTrial = false
  for (let step = left.next();; step = left.next()) {
    if (replica.machine.trials?.current() !== undefined) hadTrial = true
    else if (hadTrial) replica.trialsSeen = (replica.trialsSeen ?? 0) + 1
    if (step.done === true) return applied(step.value)
    yield step.value
  }
}

/**
 * Makes the `StateMachine` of a process, which reports to the checks in sim/oracles. `highestLevel`
 * is the highest feature level that the process supports (raft/FeatureLevel.ts). Commands of a
 * higher level are applied at `highestLevel`, as an older version applies them.
 */
export const make = (
  node: number,
  replica: Replica,
  highestLevel: number,
  oracles: Oracles,
  marks: Marks
): StateMachine["Service"] => {
  const { machine, machine: { store } } = replica
  return {
    apply: (command, index, featureLevel) => {
      const applied = (answer: Uint8Array): Uint8Array => {
        replica.appliedIndex = index
        replica.isChanging = false
        oracles.applied(node, { index, featureLevel, command, answer, events: machine.events?.() })
        return answer
      }
      let left: StepsTo<Uint8Array> | undefined
      const level = Math.min(featureLevel, highestLevel)
      const answer = machine.apply(command, index, level, (steps) => {
        left = steps
      })
      if (left === undefined) return applied(answer)
      marks.hit("entry applied in steps")
      replica.isChanging = true
      return watched(replica, left, applied)
    },
    snapshot: (index, featureLevel) => {
      oracles.snapshots.taken(node, index, machine.digest())
      return machine.snapshot(index, Math.min(featureLevel, highestLevel))
    },
    restore: (index) => {
      const restoring = machine.restore(index)
      replica.isChanging = true
      return {
        ...restoring,
        done: () => {
          restoring.done()
          replica.isChanging = false
          replica.appliedIndex = oracles.restored(node, index, machine.digest())
        }
      }
    },
    ...(machine.adopt === undefined ? {} : { adopt: machine.adopt }),
    ...store && { memory: () => store, takeDrop: () => takeDrop(store) },
    ...(machine.footprint === undefined ? {} : { footprint: machine.footprint }),
    ...(machine.trials === undefined
      ? {}
      : { trials: watchedTrials(node, replica, machine.trials, oracles) }),
    ...machine.urgency && { urgency: machine.urgency },
    ...machine.shedding && { shedding: machine.shedding },
    ...machine.comparable && { comparable: withPlantedKey(replica, machine.comparable) },
    chores: machine.chores ?? []
  }
}
