/**
 * Lets background work, such as taking a snapshot of a million keys, give way to other work. A
 * background fiber runs `yieldNow` after each piece of its work. live/ImmediateScheduler.ts resumes
 * the fiber when no other fiber has work to do, but also gives it a share of the time on a busy
 * node. Schedulers that ignore priorities treat a background fiber like any other.
 */
import { Effect } from "effect"
import * as Tasks from "./Tasks.ts"

/**
 * Priority of background work. Effect's default priority is 0, and tasks with a greater number run
 * later.
 */
export const PRIORITY = 1

export const yieldNow: Effect.Effect<void> = Effect.yieldNowWith(PRIORITY)

/** A function that runs its work as a background task. */
export const later: Effect.Effect<(work: () => void) => void> = Effect.map(
  Tasks.dispatcher,
  (dispatcher) => (work) => dispatcher.scheduleTask(work, PRIORITY)
)
