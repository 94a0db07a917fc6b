/**
 * Says to which simulated process the running code belongs.
 *
 * Promises stay native. So each callback of a program gets a turn of the real event loop, after
 * which Node.js has run all ticks and microtasks, and only then does the simulation go on. A
 * process is a context of `AsyncLocalStorage`. Code that has left all contexts, as node-redis does
 * for its timeouts, belongs to the process whose turn it is.
 */
import { AsyncLocalStorage } from "node:async_hooks"
import { runInThisContext } from "node:vm"
import * as SystemTime from "../../live/SystemTime.ts"
import type { SimProcess } from "./SimProcess.ts"

/** Jest gives its tests a copy of `process`, and its fake timers change that. */
export const realProcess: NodeJS.Process = runInThisContext("process")

export const { nextTick: realNextTick } = realProcess

/** Holds `null` for code that must use the real world. */
const storage = new AsyncLocalStorage<SimProcess | null>()

/** Undefined between turns, when the test runner has the event loop. */
let turn: { owner: SimProcess | undefined; exitCode?: SimProcess["exitCode"] } | undefined

export const current = (): SimProcess | undefined => {
  const found = storage.getStore()
  if (found === null) return undefined
  return found === undefined || found.deps.isOver() ? turn?.owner : found
}

/** Unlike `current`, it does not guess by the turn. */
export const isIn = (process: SimProcess): boolean => storage.getStore() === process

export const isInTurn = (): boolean => turn !== undefined

export const inRealWorld = <A>(work: () => A): A => storage.run(null, work)

export const inProcess = (process: SimProcess, work: () => void): void => storage.run(process, work)

/** Makes the rest of the running code part of the process. */
export const enter = (process: SimProcess): void => storage.enterWith(process)

/** Gives the process the rest of this turn, and `process.exitCode`, which cannot be replaced. */
export const giveTo = (owner: SimProcess): void => {
  turn = { owner, exitCode: process.exitCode }
  process.exitCode = owner.exitCode
}

const endTurn = (): void => {
  if (turn?.owner !== undefined) {
    turn.owner.exitCode = process.exitCode
    process.exitCode = turn.exitCode
  }
  turn = undefined
}

/** Calls `work` in a new turn. */
export const next = (work: () => void): void =>
  inRealWorld(() => {
    // As a tick, so that the ticks of a callback run before its microtasks, as they usually do.
    SystemTime.afterIo(() =>
      realNextTick(() => {
        turn = { owner: undefined }
        work()
      })
    )
    // Between these two, Node.js runs all ticks and microtasks, and nothing else.
    SystemTime.afterIo(endTurn)
  })

/** Ends the tracking of contexts, which slows all promises down, until the next turn. */
export const disable = (): void => isKept ? undefined : storage.disable()

let isKept = false

/** Keeps the contexts for good. Returns what tells the process of the running code, in any run. */
export const keep = (): () => SimProcess | null | undefined => {
  isKept = true
  return () => storage.getStore()
}
