/** The way of a command's reply from the node's encoder to JavaScript values. */
import { describe, expect, it } from "vitest"
import { ReplyBuilder } from "../../../src/cache/commands/ReplyBuilder.ts"
import { shapes } from "../../../src/cache/commands/Shapes.ts"
import * as EncodedReply from "../../../src/contract/replies/EncodedReply.ts"
import { ReplyEncoder } from "../../../src/contract/replies/ReplyEncoder.ts"

const decoded = (encoded: Uint8Array, keepsBytes = false) => {
  const builder = new ReplyBuilder(keepsBytes)
  EncodedReply.writeTo(encoded, builder)
  return builder.result
}

const listOf = (items: ReadonlyArray<Uint8Array>): Uint8Array => {
  const encoder = new ReplyEncoder()
  encoder.array(items.length)
  for (const item of items) encoder.bulk(item)
  return encoder.take()
}

describe("the items of a list", () => {
  const items = ["", "61", "c3a9", "e9", "80", "c3", "efbbbf61", "f09f9880", "eda080"].flatMap(
    (hex) => [0, 22, 23, 24, 200].map((pad) => Buffer.from("61".repeat(pad) + hex, "hex"))
  )

  it("are decoded as UTF-8 at every length, also if they are invalid", () => {
    expect(decoded(listOf(items))).toEqual(items.map(String))
  })

  it("stay bytes on request", () => {
    expect(decoded(listOf(items), true)).toEqual(items.map((item) => new Uint8Array(item)))
  })

  it("end with the bytes of a list that is cut off", () => {
    expect(decoded(listOf([Buffer.from("abc")]).slice(0, -1))).toEqual(["ab"])
  })
})

it("a record keeps the names of Object.prototype as its own fields", () => {
  const record = shapes.record(["__proto__", "a", "toString", "b", "c", "d"])!
  expect(Object.entries(record)).toEqual([["__proto__", "a"], ["toString", "b"], ["c", "d"]])
  expect(Object.getPrototypeOf(record)).toBe(Object.prototype)
})

it("replies that are encoded at the same time do not mix, although they reuse buffers", () => {
  const words = (letter: string, count: number) =>
    Array.from({ length: count }, (_, at) => letter.repeat(100) + at)
  const [long, dropped] = [new ReplyEncoder(), new ReplyEncoder()]
  long.array(400)
  const short = words("l", 400).map((word) => {
    long.text(word)
    dropped.text("dropped")
    dropped.forget()
    return listOf(words("s", 2).map((each) => Buffer.from(each)))
  })
  expect(decoded(long.take())).toEqual(words("l", 400))
  for (const each of short) expect(decoded(each)).toEqual(words("s", 2))
})
