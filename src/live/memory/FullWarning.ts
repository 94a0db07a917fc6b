/**
 * Tells the operator why keys are evicted or writes are refused below `maxmemory`. The error reply
 * cannot: it follows from the log, which has the limit but not its reason.
 */
import { Effect, Layer } from "effect"
import { LocalStore } from "../../access/replica/LocalStore.ts"
import type { Store } from "../../kv/store/Store.ts"
import * as MachineMemory from "./MachineMemory.ts"

const POLL_MILLIS = 1_000

/** Evictions keep the keys just below a limit, so the warning comes at this fraction of it. */
const NEARLY = 0.95

const EFFECT =
  "At that size, this node evicts keys or refuses writes with -OOM while it is the leader"

const warningOf = (store: Store): string | undefined => {
  const { memory: { heapLimitBytes = Infinity, limitBytes }, shares: { keysBytes } } = store
  if (store.usedBytes > NEARLY * keysBytes && (limitBytes === 0 || limitBytes > keysBytes)) {
    return `the keys are reaching the ${keysBytes} bytes that fit the memory of this machine or ` +
      `container. ${EFFECT}. Give all nodes more memory, set a lower --max-memory, or ` +
      `correct the size of the memory with ${MachineMemory.OPTION}`
  }
  if (store.total("heapBytes") <= NEARLY * heapLimitBytes) return undefined
  return `the keys have almost filled their share of the JavaScript heap. ${EFFECT}. Raise the ` +
    "heap's limit with --max-old-space-size in NODE_OPTIONS"
}

/** Logs each warning once, because full is the normal state of a cache. */
export const layer: Layer.Layer<never, never, LocalStore> = Layer.effectDiscard(
  Effect.forkScoped(Effect.gen(function*() {
    const store = yield* LocalStore
    const logged = new Set<string>()
    for (;;) {
      const warning = warningOf(store)
      if (warning !== undefined && !logged.has(warning)) {
        logged.add(warning)
        yield* Effect.logWarning(warning)
      }
      yield* Effect.sleep(POLL_MILLIS)
    }
  }))
)
