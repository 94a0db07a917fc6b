/** Logs when the checks of a node (node/checks) find something wrong, and when that has ended. */
import { Cause, Effect, Layer, LogLevel } from "effect"
import type { Store } from "../kv/store/Store.js"
import { TOLERANCE_MILLIS } from "../node/checks/ClusterClock.js"
import * as ComparisonRules from "../node/checks/ComparisonRules.js"
import * as SlowFollowers from "../node/checks/SlowFollowers.js"
import * as SlowLeader from "../node/checks/SlowLeader.js"
import { Node } from "../node/Node.js"
import type { Status } from "../node/Node.js"
import { VERSION } from "./Version.js"

const POLL_MILLIS = 500

/** An alarm that lasts is logged again after so many polls: ten minutes. */
const REPEAT_POLLS = 1_200

type LogTime = Pick<Store, "timeMillis">

/** By how much the log's time is ahead of the node's; 0 if that is within the tolerance. */
export const logAheadMillis = ({ nowMillis = Infinity }: Status, { timeMillis }: LogTime): number =>
  timeMillis - nowMillis > TOLERANCE_MILLIS ? timeMillis - nowMillis : 0

export const describeLogAhead = (seconds: number, node: string): string =>
  `the log's time is ${Math.round(seconds)} s ahead of the clock of ${node}, and no key expires ` +
  "until the leader's clock gets there. If the clocks are right, run: raftcache reset-time"

interface Alarm {
  readonly level: LogLevel.LogLevel
  readonly find: (status: Status, store: LogTime) => string | false
  readonly ended: string
}

const alarms: ReadonlyArray<Alarm> = [{
  level: LogLevel.Warning,
  find: ({ clockErrorMillis: millis = 0 }) =>
    millis !== 0 &&
    `the clock of this machine is ${Math.round(Math.abs(millis) / 1_000)} s ` +
      `${millis > 0 ? "ahead of" : "behind"} those of a majority of the voters, so the node uses ` +
      "their time. Synchronize the clock",
  ended: "uses its own clock again"
}, {
  level: LogLevel.Warning,
  find: (status, store) => {
    const millis = logAheadMillis(status, store)
    return millis > 0 && describeLogAhead(millis / 1_000, "this node")
  },
  ended: "the log's time is no longer ahead"
}, {
  level: LogLevel.Error,
  find: ({ comparing }) =>
    ComparisonRules.isAlarm(comparing?.last) && ComparisonRules.describe(comparing!.last!),
  ended: "the replicas agree again"
}, {
  level: LogLevel.Error,
  find: ({ busy, hasDiverged = false }) => hasDiverged && `requests fail, because ${busy}`,
  ended: "applies the log again"
}, {
  level: LogLevel.Warning,
  find: ({ slowFollowers = [] }) =>
    slowFollowers.length > 0 && slowFollowers.map(SlowFollowers.describe).join(". "),
  ended: "no longer has a follower that is too slow for the writes"
}, {
  level: LogLevel.Warning,
  find: ({ heartbeatDelayMillis: millis = 0, id }) =>
    millis > 0 && SlowLeader.describe(id, millis / 1_000),
  ended: "no longer leads over congested links"
}]

/** Numbers change all the time, so they do not make a message new. */
const gistOf = (message: string): string => message.replace(/[\d.]+ s |[\d.]+ MB\/s/g, "")

/**
 * For an application that ignores `stopped`. A process that ends with the node reports it itself.
 */
const reportDefect = ({ stopped }: Node["Type"]): Effect.Effect<void> =>
  Effect.catchAllDefect(Effect.ignore(stopped), (defect) => {
    const text = `version ${VERSION} was stopped by a defect, please report it`
    return Effect.delay(Effect.logError(`${text}: ${Cause.pretty(Cause.die(defect))}`), POLL_MILLIS)
  })

/** A state machine of an application has no `store`. */
export const layerOf = (store: LogTime = { timeMillis: 0 }): Layer.Layer<never, never, Node> =>
  Layer.scopedDiscard(
    Effect.forkScoped(Effect.gen(function*() {
      const node = yield* Node
      yield* Effect.fork(reportDefect(node))
      const logged = new Map<Alarm, string>()
      for (let poll = 1;; poll++) {
        yield* Effect.sleep(POLL_MILLIS)
        const status = node.status()
        for (const alarm of alarms) {
          const message = alarm.find(status, store)
          if (message === false) {
            if (logged.delete(alarm)) yield* Effect.logInfo(alarm.ended)
          } else if (logged.get(alarm) !== gistOf(message) || poll % REPEAT_POLLS === 0) {
            logged.set(alarm, gistOf(message))
            yield* Effect.logWithLevel(alarm.level, message)
          }
        }
      }
    }))
  )
