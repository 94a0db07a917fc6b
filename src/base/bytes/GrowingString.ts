/**
 * Appends to strings without copying them each time. The result of an append is a view of a buffer
 * with spare room at the end. The next append writes into this room and returns a longer view. The
 * shorter string does not change, because its view ends before the room.
 */
import { SPARE_FRACTION } from "./Slab.ts"

/** A new buffer gets spare room in proportion to the old string, up to this limit. */
const ROOM_LIMIT_BYTES = 1024 * 1024

/** For each string that may grow in place: the buffer that begins with the string. */
const rooms = new WeakMap<Uint8Array, Uint8Array>()

/** Returns `value` followed by `part`. `value` itself does not change. */
export const append = (value: Uint8Array, part: Uint8Array): Uint8Array => {
  const length = value.length + part.length
  let room = rooms.get(value)
  if (room === undefined || room.length < length) {
    const spareBytes = Math.min(Math.floor(SPARE_FRACTION * value.length), ROOM_LIMIT_BYTES)
    room = new Uint8Array(length + spareBytes)
    room.set(value)
  }
  room.set(part, value.length)
  const longer = room.subarray(0, length)
  // Only one string may use the spare room. After COPY, two keys hold the same `value`, and an
  // append to one key must not write into the string of the other.
  rooms.delete(value)
  rooms.set(longer, room)
  return longer
}
