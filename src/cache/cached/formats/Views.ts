/**
 * Separates a typed array, a `Buffer` or a `DataView` from the memory around it. That memory may be
 * a large batch, or the pool of small Buffers, which holds the data of other requests.
 */
import { typeOf } from "../../requests/CallOptions.ts"

/** Unlike `Buffer.from`, this does not use the pool. */
export const bufferOf = (bytes: Uint8Array): Buffer => Buffer.alloc(bytes.length, bytes)

/** A view of the same built-in class, whose memory has a copy of its bytes and no others. */
export const copyOf = (view: ArrayBufferView): ArrayBufferView => {
  if (Buffer.isBuffer(view)) return bufferOf(view)
  const { buffer } = new Uint8Array(view.buffer, view.byteOffset, view.byteLength).slice()
  return new (Reflect.get(globalThis, typeOf(view)))(buffer)
}
