/**
 * A frame of a snapshot file. The frame contains one very large Redis hash, which is encoded in
 * pieces to save memory (base/LongPart.ts). The frame's header comes first and contains the
 * checksum. So the pieces are generated twice: to compute the checksum, and to write them.
 */
import { Effect } from "effect"
import { crc32 } from "node:zlib"
import * as FixedIntegers from "../../base/bytes/FixedIntegers.js"
import type { LongPart } from "../../base/LongPart.js"
import * as Background from "../../service/Background.js"
import { StorageError } from "../../service/Storage.js"
import * as Checksum from "../../wire/Checksum.js"
import * as LogFrame from "../../wire/LogFrame.js"

/**
 * Maximum length of a frame. Old raftcache versions (feature level 1) read a frame with one system
 * call, which returns at most this many bytes.
 */
const LIMIT_BYTES = 2 ** 31 - 1

export interface LongFrame {
  readonly lengthBytes: number
  /** CRC-32 of the whole frame, including the header. */
  readonly checksum: number
  readonly pieces: () => Iterable<Uint8Array>
}

/**
 * Prepares the frame that is to be written at `offset` of the file. Yields to other fibers between
 * pieces.
 */
export const make = (
  location: string,
  part: LongPart,
  salt: number,
  offset: number
): Effect.Effect<LongFrame, StorageError> =>
  Effect.gen(function*() {
    const bodyBytes = FixedIntegers.WORD_BYTES + part.lengthBytes
    const lengthBytes = LogFrame.HEADER_BYTES + bodyBytes
    if (lengthBytes > LIMIT_BYTES) {
      return yield* new StorageError({
        reason: "Failed",
        message: `a snapshot in the data folder ${location} failed: a Redis hash takes ` +
          `${part.lengthBytes} bytes, more than older versions of raftcache can read. Upgrade ` +
          "every node, or delete fields of the largest hash"
      })
    }
    const head = new Uint8Array(FixedIntegers.WORD_BYTES)
    FixedIntegers.writeWord(part.lengthBytes, head, 0)
    let checksum = crc32(head)
    for (const piece of part.pieces()) {
      checksum = crc32(piece, checksum)
      yield* Background.yieldNow
    }
    const header = LogFrame.headerOf({ lengthBytes: bodyBytes, checksum }, salt, offset)
    return {
      lengthBytes,
      checksum: Checksum.combine(crc32(header), checksum, bodyBytes),
      pieces: function*() {
        yield header
        yield head
        yield* part.pieces()
      }
    }
  })
