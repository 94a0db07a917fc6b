/**
 * What a node measures of its process and its machine. Each call may fail for a moment: on Linux,
 * the size of the process is read from a file, which needs a free descriptor. The last value then
 * stands in, because measurements are taken within requests and entries of the log.
 */
import * as OperatingSystem from "node:os"
import * as V8 from "node:v8"

const orLast = <A>(measure: () => A, last: A) => (): A => {
  try {
    return last = measure()
  } catch {
    return last
  }
}

/** The size of a memory that could not be measured. */
export const UNLIMITED_BYTES = Number.MAX_SAFE_INTEGER

export const systemBytes = orLast(
  () => OperatingSystem.totalmem() || UNLIMITED_BYTES,
  UNLIMITED_BYTES
)

/** The limit that the runtime has found for the process. It may be a mere reservation. */
export const constrainedBytes = orLast(
  () => process.constrainedMemory() || UNLIMITED_BYTES,
  UNLIMITED_BYTES
)

export const processBytes = orLast(() => process.memoryUsage.rss(), 0)

export const memoryUsage = orLast<Omit<NodeJS.MemoryUsage, "heapTotal">>(
  () => process.memoryUsage(),
  { arrayBuffers: 0, external: 0, heapUsed: 0, rss: 0 }
)

export const cpuUsage = orLast(() => process.cpuUsage(), { system: 0, user: 0 })

type Heap = Pick<V8.HeapInfo, "external_memory" | "heap_size_limit" | "used_heap_size">

export const heap = orLast<Heap>(
  () => V8.getHeapStatistics(),
  { external_memory: 0, heap_size_limit: UNLIMITED_BYTES, used_heap_size: 0 }
)

export const heapSpaces = orLast(() => V8.getHeapSpaceStatistics(), [])
