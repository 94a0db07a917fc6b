/**
 * Finds the work that no replaced function has seen, by its resources (node:async_hooks). It is
 * taken over or refused when it begins, because simulated time would race ahead of it.
 */
import hooks from "node:async_hooks"
import * as RealWaits from "../../RealWaits.ts"
import * as Leftovers from "../entry/Leftovers.ts"
import type { SimProcess } from "../SimProcess.ts"
import * as Turns from "../Turns.ts"
import * as Assumptions from "./Assumptions.ts"
import * as EarlyTimers from "./EarlyTimers.ts"
import * as Files from "./Files.ts"
import * as NodeInternals from "./NodeInternals.ts"

/** Test runners use timers of their own, for example to collect what a test logs. */
const RUNNER = /node_modules.@?(vitest|jest)/

/** But those of `vi.waitFor`, `vi.waitUntil` and `expect.poll` are the test's. */
const WAITS_FOR_TEST = /vitest.dist.chunks.(vi|test)\.|\b(waitFor|waitUntil|delay) /

/** The parsers of HTTP are among them, and what some packages make when they are loaded. */
const HARMLESS = /^(TickObject|HTTP[CI]\w+|TLSWRAP|CustomGC|DIRHANDLE)$/

const OF_NODE: object = Reflect.get(hooks, "asyncWrapProviders") ?? {}

/** Time stands still until a job of `node:crypto` has ended, if it turns out to be asynchronous. */
const awaitJob = (process: SimProcess, job: object): void => {
  const ended = NodeInternals.callbackOf(job)
  if (ended !== undefined) void process.real(() => ended).then(Turns.realNextTick)
}

/** The real work goes on, and may call the program back after the run. */
const fail = (process: SimProcess, error: unknown): void => {
  Leftovers.guard(process)
  process.deps.fail(error)
}

/** Returns a function that ends it. */
export const watch = (): () => void => {
  /** Whether the program waits for these shows only when they call back. */
  const channels = new Map<number, () => void>()
  const judge = (process: SimProcess, id: number, type: string, resource: object): void => {
    if (type.endsWith("REQUEST")) Assumptions.relyOn("crypto jobs")
    if (type.startsWith("FSREQ")) Assumptions.relyOn("files")
    if (type.endsWith("REQUEST")) return Turns.realNextTick(awaitJob, process, resource)
    if (type === "FILEHANDLE") return Files.adopt(process, resource)
    if (type === "ZLIB") {
      Assumptions.relyOn("zlib")
      return NodeInternals.compressAtOnce(resource, (work) => process.afterIo(work))
    }
    const callers = RealWaits.captureCallers(init)
    const refuse = (what: string): void => {
      if (NodeInternals.isSocket(type)) NodeInternals.disarmSocket(resource)
      Leftovers.guard(process)
      process.refuse(what, RealWaits.programLine(callers()))
    }
    if (type === "FSREQCALLBACK") {
      channels.set(id, () => {
        if (Files.isAwaited(resource)) channels.delete(id)
        else fail(process, NodeInternals.misfit("implementation of files has changed"))
      })
      return Files.requested(process, resource, callers.stack())
    }
    if (type === "MESSAGEPORT") return void channels.set(id, () => refuse("a MessageChannel"))
    if (type !== "Timeout" && type !== "Immediate") {
      const what = type in OF_NODE ? RealWaits.awaitedBy(type) : `native work (${type})`
      return what === undefined ? undefined : refuse(what)
    }
    const [caller = "", next = ""] = callers()
    if (RUNNER.test(caller) && !WAITS_FOR_TEST.test(caller + next)) return
    // A real cache has its timers from there (live/SystemTime.ts). Others are made by Node.js.
    if (!RealWaits.isOfRaftcache(caller) || !/timers\/promises/.test(callers.stack())) {
      return EarlyTimers.takeOver(process, type, resource)
    }
    refuse("a cache that was opened before the simulation, or in memory")
  }
  const init = (id: number, type: string, _trigger: number, resource: object): void => {
    if (type === "PROMISE" || resource instanceof hooks.AsyncResource || HARMLESS.test(type)) return
    const process = Turns.current()
    try {
      if (process !== undefined) judge(process, id, type, resource)
    } catch (error) {
      // An error in a hook would end the real process.
      fail(process!, error)
    }
  }
  const hook = hooks.createHook({ init, before: (id) => channels.get(id)?.() }).enable()
  return () => void hook.disable()
}
