/**
 * Wakes a node with a timer of Node.js. The default alarm starts a fiber for each wake-up, which
 * takes about a third of the processor time of an idle leader.
 */
import { Effect } from "effect"
import type * as Ticker from "../node/Ticker.ts"
import * as SystemTime from "./SystemTime.ts"

export const alarm: Ticker.Alarm = (ring) =>
  Effect.gen(function*() {
    let cancel: SystemTime.Cancel | undefined
    let isClosed = false
    yield* Effect.addFinalizer(() =>
      Effect.sync(() => {
        isClosed = true
        cancel?.()
      })
    )
    const rung = (): void => {
      cancel = undefined
      ring()
    }
    return (millis) => {
      cancel?.()
      if (!isClosed) cancel = SystemTime.after(millis, rung)
    }
  })
