import { describe, expect, it } from "@effect/vitest"
import { randomBytes } from "node:crypto"
import { Readable } from "node:stream"
import { text } from "node:stream/consumers"
import { gzipSync } from "node:zlib"
import * as Gzip from "../../../src/cli/import/Gzip.ts"
import { turn } from "../../Turn.ts"

const read = (bytes: Uint8Array): Promise<string> =>
  text(Gzip.unpacked(Readable.from(Array.from(bytes, (byte) => Uint8Array.of(byte)))))

describe("data that arrives byte by byte", () => {
  const packed = gzipSync("REDIS")

  it.each(["", "\x1f", "REDIS"])(
    "stays as it is without gzip: %j",
    (plain) => expect(read(Buffer.from(plain))).resolves.toBe(plain)
  )

  it("is decompressed, with all members of a gzip file", () =>
    expect(read(Buffer.concat([packed, gzipSync("0010")]))).resolves.toBe("REDIS0010"))

  it.each([
    ["is cut off", packed.subarray(0, -1)],
    ["has a wrong checksum", packed.with(packed.length - 5, 0)],
    ["is followed by other bytes", Buffer.concat([packed, Buffer.from("more")])]
  ])(
    "is damaged if the gzip file %s",
    (_, bytes) => expect(read(bytes)).rejects.toSatisfy(({ code }) => Gzip.isDamage(code))
  )
})

describe("a reader that stops after the first chunk", () => {
  const long = randomBytes(1 << 20)

  it.each([["plain", long], ["gzipped", gzipSync(long)]])("closes a %s file", async (_, bytes) => {
    const file = Readable.from([bytes, bytes, bytes])
    const chunks = Gzip.unpacked(file)
    await chunks.next()
    await chunks.return(undefined)
    await turn()
    expect(file.destroyed).toBe(true)
  })
})
