/**
 * Runs the node's fibers after all sockets that are readable have been read. Node.js calls one
 * listener for each socket and runs microtasks in between. If fibers ran in those microtasks,
 * requests from different sockets could not be batched. All fibers share one queue, so that fibers
 * that keep waking each other cannot starve sockets and timers.
 *
 * Background fibers (service/Background.ts) run when no other fiber has work to do. On a node that
 * is never idle they get a share of the time, so that snapshots still complete.
 */
import { Scheduler } from "effect"
import * as Background from "../service/Background.js"
import * as AsyncContext from "./AsyncContext.js"
import * as SystemTime from "./SystemTime.js"

/**
 * Maximum number of times that the queue is drained in a row before sockets and timers are served.
 */
const DRAINS_LIMIT = 16

/**
 * How long fibers may run in one turn of the event loop. After this time, sockets and timers are
 * served first. A fiber should take less time than this between two yields.
 */
const TURN_LIMIT_MILLIS = 4

/**
 * On a busy node, milliseconds that other fibers run for each millisecond of background work. With
 * a lower value, requests are slower while a snapshot is taken. With a higher value, the snapshot
 * takes longer and needs more memory: until it is complete, the old values of all keys that are
 * overwritten in the meantime must be kept.
 */
const FOREGROUND_SHARE = 1

/**
 * Maximum time that can be owed to background fibers, or to the other fibers. Without a limit, one
 * side would make up for a long delay all at once.
 */
const OWED_LIMIT_MILLIS = FOREGROUND_SHARE * TURN_LIMIT_MILLIS

/** When fibers must next give way to sockets and timers, by `SystemTime.monotonicMillis`. */
let turnEndsAt = 0

/** A caller may schedule the node's work, but that work must not inherit the caller's context. */
export const nextTurn = (work: () => void): void =>
  void AsyncContext.detached(() => SystemTime.afterIo(work))

const runner = new Scheduler.SchedulerRunner((depth, drain) => {
  if (depth % DRAINS_LIMIT !== 0 && SystemTime.monotonicMillis() < turnEndsAt) {
    return drain(depth + 1)
  }
  nextTurn(() => {
    const beganAt = SystemTime.monotonicMillis()
    turnEndsAt = beganAt + TURN_LIMIT_MILLIS
    drain(depth + 1)
    owedMillis = Math.max(-OWED_LIMIT_MILLIS, owedMillis - (SystemTime.monotonicMillis() - beganAt))
  })
})

const background: Array<Scheduler.Task> = []
/**
 * The time that is owed to foreground fibers. It rises while background fibers run, and falls while
 * foreground fibers run. On a busy node, background fibers run only if it is 0 or less.
 */
let owedMillis = 0
let isArmed = false

/**
 * Runs background fibers once per turn of the event loop. The callbacks for data that has arrived
 * run first, and wake the fibers that wait for this data.
 */
const arm = (): void => {
  if (isArmed || background.length === 0) return
  isArmed = true
  nextTurn(() => {
    isArmed = false
    if (!runner.running) runNext()
    else while (owedMillis <= 0 && background.length > 0) runNext()
    arm()
  })
}

const runNext = (): void => {
  const beganAt = SystemTime.monotonicMillis()
  background.shift()?.()
  const tookMillis = SystemTime.monotonicMillis() - beganAt
  owedMillis = Math.min(OWED_LIMIT_MILLIS, owedMillis + FOREGROUND_SHARE * tookMillis)
}

export const scheduler: Scheduler.Scheduler = Scheduler.make((task, priority) => {
  if (priority < Background.PRIORITY) return runner.scheduleTask(task, priority)
  background.push(task)
  arm()
})
