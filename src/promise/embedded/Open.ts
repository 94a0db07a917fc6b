/**
 * Opens a node for an application without Effect.
 */
import { Layer } from "effect"
import * as Effects from "../../cache/RaftCache.ts"
import * as ServedNode from "../../effect/embedded/ServedNode.ts"
import { start } from "../CacheCalls.ts"
import * as Opening from "../Opening.ts"
import type { MemoryOptions, Options, Waiting } from "../OpenOptions.ts"
import type { RaftCache } from "../PromiseCache.ts"
import * as NodeLayers from "./NodeLayers.ts"

export const open = async (given: Options, waiting?: Waiting): Promise<RaftCache> => {
  const signal = Opening.signalOf(waiting)
  const { options } = NodeLayers.validate(given, "open")
  const cache = await start(
    Layer.provideMerge(ServedNode.layerChecked(options), Opening.logTo(options.log)),
    signal
  )
  return options.wait === false ? cache : Opening.whenReady(cache, () => cache.ready({ signal }))
}

export const openMemory = (given: MemoryOptions = {}): Promise<RaftCache> =>
  start(NodeLayers.memoryLayer(given, "openMemory", Effects.layerMemoryIn(given?.namespace)))
