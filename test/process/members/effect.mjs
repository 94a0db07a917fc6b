import { Effect, ManagedRuntime, Option } from "effect"
import { RaftCache } from "raftcache"
import { options, serve } from "./serve.mjs"

const runtime = ManagedRuntime.make(RaftCache.layer(options))
const cache = await runtime.runPromise(RaftCache.RaftCache)

serve({
  get: (key) => runtime.runPromise(Effect.map(cache.get(key), Option.getOrUndefined)),
  set: (key, value) => runtime.runPromise(cache.set(key, value)),
  status: () => runtime.runPromise(cache.status)
})
