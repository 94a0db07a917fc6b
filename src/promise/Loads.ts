/** Calls the functions `load` and `loadMany` of a loading cache with promises. */
import { Either, Exit } from "effect"
import { AsyncLocalStorage } from "node:async_hooks"
import type { Call, Values } from "../access/loading/Ports.js"
import * as Loading from "../api/Loading.js"
import type { Settings } from "../cache/cached/Settings.js"
import type { CachedOptions, LoadContext } from "./Cached.js"

/** Is enabled only while loads run, because before Node.js 24 it slows down every promise. */
const running = new AsyncLocalStorage<Loading.Load>()
let count = 0

/** The load in which the caller runs, if there is one. It may have ended. */
export const current = (): Loading.Load | undefined => running.getStore()

const within = async <A>(load: Loading.Load, work: () => Promise<A>): Promise<A> => {
  count++
  try {
    return await running.run(load, work)
  } finally {
    if (--count === 0) running.disable()
  }
}

/** A load that never reads its signal cannot be aborted, so its result is good in any case. */
const contextOf = (load: Loading.Load): LoadContext => {
  let controller: AbortController | undefined
  return {
    get signal() {
      if (controller === undefined) {
        const made = controller = new AbortController()
        load.abortWith(() => made.abort())
      }
      return controller.signal
    }
  }
}

export const of =
  <Id, A>({ load, loadMany }: CachedOptions<Id, A>, { match }: Settings) =>
  (caller: Loading.Caller | undefined): Call["load"] =>
  (given, own, answer) => {
    const ids = given as Array<Id>
    const context = contextOf(own)
    const work = async (): Promise<Values> => {
      if (load !== undefined && ids.length === 1) {
        return Exit.succeed([await load(ids[0]!, context)])
      }
      const values = match(ids, await loadMany!([...ids], context))
      return Either.match(values, { onLeft: Exit.fail, onRight: Exit.succeed })
    }
    if (caller !== undefined) {
      Object.assign(context, { [Loading.caller]: caller, [Loading.load]: own })
    }
    const values = caller === undefined ? within(own, work) : work()
    values.then(answer, (error: unknown) => answer(Exit.die(error)))
  }
