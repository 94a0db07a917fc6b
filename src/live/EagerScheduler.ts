/**
 * In place of ImmediateScheduler.ts, for a node under a `TestClock`. That clock lets a few turns of
 * the event loop pass, and then moves. So the node works in microtasks, and answers before that.
 *
 * It also takes the place of Effect's own scheduler, whose `setImmediate` fake timers replace.
 */
import type { Scheduler } from "effect"
import * as Tasks from "../service/Tasks.ts"
import * as DetachedTasks from "./DetachedTasks.ts"
import * as ImmediateScheduler from "./ImmediateScheduler.ts"
import * as SystemTime from "./SystemTime.ts"

/**
 * Maximum number of microtasks before timers get their turn, because a loop of requests may be
 * waiting for a timer.
 */
const MICROTASKS_LIMIT = 2_048

let microtasks = 0

export const nextTurn = (work: () => void): void => {
  if (microtasks++ === 0) ImmediateScheduler.nextTurn(() => microtasks = 0)
  if (microtasks > MICROTASKS_LIMIT) ImmediateScheduler.nextTurn(work)
  else DetachedTasks.soon(() => SystemTime.soon(work))
}

export const scheduler: Scheduler.Scheduler = Tasks.scheduler(nextTurn)
