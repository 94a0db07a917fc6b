/**
 * Spreads a burst of calls over turns of the event loop. Thousands of misses in one turn would
 * block the process for seconds. It would lose its claims and its node, and store nothing.
 */
import { Duration, Effect } from "effect"
import type { Clock, Scope } from "effect"

/** A round takes no further call once it has so many keys. */
export const ROUND_KEYS = 128

const PAUSE = Duration.millis(1)

/** Waits until a call for so many keys may begin. */
export type Pace = (keys: number) => Effect.Effect<void>

interface Round {
  keys: number
  readonly begun: Effect.Latch
}

const roundOf = (hasBegun: boolean): Round => ({ keys: 0, begun: Effect.unsafeMakeLatch(hasBegun) })

export const make = (clock: Clock.Clock): Effect.Effect<Pace, never, Scope.Scope> =>
  Effect.gen(function*() {
    const rounds = [roundOf(true)]
    const isDue = Effect.unsafeMakeLatch()
    let isClosed = false
    const advance = Effect.map(clock.sleep(PAUSE), () => {
      rounds.shift()
      if (rounds.length > 0) return rounds[0]!.begun.unsafeOpen()
      rounds.push(roundOf(true))
      isDue.unsafeClose()
    })
    yield* Effect.forkScoped(Effect.interruptible(Effect.forever(isDue.whenOpen(advance))))
    yield* Effect.addFinalizer(() => {
      isClosed = true
      return Effect.forEach(rounds, ({ begun }) => begun.open)
    })
    return (keys) =>
      Effect.suspend(() => {
        if (isClosed) return Effect.void
        if (rounds.at(-1)!.keys >= ROUND_KEYS) rounds.push(roundOf(false))
        const round = rounds.at(-1)!
        round.keys += keys
        // The pause begins early, so that calls at a steady rate never find a round full.
        if (round.keys >= ROUND_KEYS / 2) isDue.unsafeOpen()
        return round.begun.await
      })
  })
