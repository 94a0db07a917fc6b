/** Calls the functions `load` and `loadMany` of a loading cache with promises. */
import { Exit, Result } from "effect"
import type * as Loading from "../api/Loading.ts"
import type { Call, Values } from "../cache/cached/loader/Ports.ts"
import type { Settings } from "../cache/cached/Settings.ts"
import * as AsyncContext from "../live/AsyncContext.ts"
import type { CachedOptions, LoadContext } from "./Cached.ts"

const running = new AsyncContext.AsyncLocalStorage<Loading.Load>()

/** The load in which the caller runs, if there is one. It may have ended. */
export const current = (): Loading.Load | undefined => running.getStore()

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
  <Id, A>({ load, loadMany }: CachedOptions<Id, A>, { match }: Settings): Call["load"] =>
  (given, own, answer) => {
    const ids = given as Array<Id>
    const context = contextOf(own)
    const work = async (): Promise<Values> => {
      if (load !== undefined && ids.length === 1) {
        return Exit.succeed([await load(ids[0]!, context)])
      }
      const values = match(ids, await loadMany!([...ids], context))
      return Result.match(values, { onFailure: Exit.fail, onSuccess: Exit.succeed })
    }
    running.run(own, work).then(answer, (error: unknown) => answer(Exit.die(error)))
  }
