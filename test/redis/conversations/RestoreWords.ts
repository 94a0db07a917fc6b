/** The arguments of RESTORE. Its payloads are in encodings that Redis 7.0 reads. */
import * as fc from "fast-check"
import { Container, Type } from "../../../src/kv/rdb/Format.ts"
import type { Piece } from "../../kv/rdb/Handmade.ts"
import { listpack, long, payloadOf, textOf } from "../../kv/rdb/Handmade.ts"
import * as Expiry from "./ExpiryTimes.ts"
import { texts } from "./Grammar.ts"

const id = (millis: number): Uint8Array => new Uint8Array(16).with(7, millis)

/** The entries 1-0 and 2-0. The first is pending in the group "g". */
const stream: Piece = [
  [1n, textOf(id(1)), listpack(2, 0, 1, "f", 0, 2, 0, 0, "a", 4, 2, 1, 0, "b", 4)],
  [2n, [2n, 0n], [1n, 0n], [0n, 0n], 2n],
  [1n, "g", [1n, 0n], 1n],
  [1n, id(1), long(1n), 1n],
  [1n, "ann", long(1n), 1n, id(1)]
]

const values: ReadonlyArray<Piece> = [
  [Type.STRING, "text"],
  [Type.STRING, 0xc0, 7],
  [Type.LIST_QUICKLIST_2, 1n, BigInt(Container.PACKED), listpack("a", 1, "a")],
  [Type.SET, 2n, "a", "b"],
  [Type.SET, 2n, "2", "1"],
  [Type.ZSET_LISTPACK, listpack("a", 1, "b", "2.5")],
  [Type.HASH_LISTPACK, listpack("g", "v", "f", 1)],
  [Type.STREAM_LISTPACKS_2, stream]
]

const valid = texts(...values.map((value) => textOf(payloadOf(value))))

export const words: Readonly<Record<string, fc.Arbitrary<string>>> = {
  "restore serialized-value": fc.oneof(
    { arbitrary: valid, weight: 8 },
    valid.map((payload) => `x${payload}`)
  ),
  "restore ttl": fc.oneof({ arbitrary: texts("0"), weight: 2 }, Expiry.millis),
  "restore seconds": texts("0", "0", "-1", "x"),
  "restore frequency": texts("0", "255", "256", "-1", "x")
}
