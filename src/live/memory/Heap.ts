/** Measures the JavaScript heap. */
import * as Measurements from "../Measurements.ts"
import * as Runtime from "../Runtime.ts"

export interface Statistics {
  readonly usedBytes: number
  readonly limitBytes: number
  /** Buffers, which are outside the heap. */
  readonly externalBytes: number
}

/** Bun's heap has no limit, and its `getHeapStatistics` visits every object. */
const ofBun = (): Statistics => {
  const { external, heapUsed } = Measurements.memoryUsage()
  return { usedBytes: heapUsed, limitBytes: Infinity, externalBytes: external }
}

const ofV8 = (): Statistics => {
  const { external_memory, heap_size_limit, used_heap_size } = Measurements.heap()
  return { usedBytes: used_heap_size, limitBytes: heap_size_limit, externalBytes: external_memory }
}

export const statistics = Runtime.other === "Bun" ? ofBun : ofV8

/** The heap in use without the nursery, which is mostly garbage. Only Node.js tells them apart. */
export const oldBytes = (): number => {
  const spaces = Runtime.other === undefined ? Measurements.heapSpaces() : []
  const young = spaces.find(({ space_name }) => space_name === "new_space")
  return statistics().usedBytes - (young?.space_used_size ?? 0)
}
