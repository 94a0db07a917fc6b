import { describe, expect, it } from "@effect/vitest"
import * as fc from "fast-check"
import * as Latin1 from "../../src/base/bytes/Latin1.ts"
import * as EncodedReply from "../../src/contract/replies/EncodedReply.ts"
import * as RespReply from "../../src/wire/RespReply.ts"
import { itHolds } from "../Properties.ts"
import * as NaiveReply from "./NaiveReply.ts"
import { textOf } from "./ReplyText.ts"

const written = (
  protocol: RespReply.Protocol,
  write: (writer: RespReply.Writer) => void
): string => {
  const writer = new RespReply.Writer()
  writer.protocol = protocol
  write(writer)
  return textOf(writer)
}

const bytes = Latin1.encode

describe("a reply", () => {
  it.each<[string, (writer: RespReply.Writer) => void, string, string]>([
    ["a status", (writer) => writer.simple("OK"), "+OK\r\n", "+OK\r\n"],
    ["an error", (writer) => writer.error("ERR no"), "-ERR no\r\n", "-ERR no\r\n"],
    ["an integer", (writer) => writer.integer(-12), ":-12\r\n", ":-12\r\n"],
    ["a nil", (writer) => writer.nil(), "$-1\r\n", "_\r\n"],
    [
      "a value",
      (writer) => writer.bulk(Uint8Array.of(0, 255)),
      "$2\r\n\0\xff\r\n",
      "$2\r\n\0\xff\r\n"
    ],
    ["an empty value", (writer) => writer.text(""), "$0\r\n\r\n", "$0\r\n\r\n"],
    [
      "a verbatim string",
      (writer) => writer.verbatim("a\nb"),
      "$3\r\na\nb\r\n",
      "=7\r\ntxt:a\nb\r\n"
    ],
    ["an array", (writer) => writer.array(10), "*10\r\n", "*10\r\n"],
    ["a set", (writer) => writer.set(2), "*2\r\n", "~2\r\n"],
    ["a map", (writer) => writer.map(7), "*14\r\n", "%7\r\n"],
    ["an OK answer", (writer) => writer.answer(EncodedReply.ok), "+OK\r\n", "+OK\r\n"],
    ["a nil answer", (writer) => writer.answer(EncodedReply.nil), "$-1\r\n", "_\r\n"],
    [
      "an integer answer",
      (writer) => writer.answer(EncodedReply.integer(42)),
      ":42\r\n",
      ":42\r\n"
    ],
    [
      "a bulk answer",
      (writer) => writer.answer(EncodedReply.bulk(bytes("v"))),
      "$1\r\nv\r\n",
      "$1\r\nv\r\n"
    ],
    [
      "an error answer",
      (writer) => writer.answer(EncodedReply.error("ERR no")),
      "-ERR no\r\n",
      "-ERR no\r\n"
    ]
  ])("encodes %s in both protocol versions", (_, write, second, third) => {
    expect(written(2, write)).toBe(second)
    expect(written(3, write)).toBe(third)
  })

  itHolds("contains the length of a value", [fc.nat(3000)], ([length]) => {
    expect(written(2, (writer) => writer.bulk(new Uint8Array(length).fill(0x78))))
      .toBe(`$${length}\r\n${"x".repeat(length)}\r\n`)
  })

  it("follows the previous one when the buffer grows", () => {
    const lengths = [0, 1, 31, 32, 33, 5000, 20_000, 300_000, 9, 99_999]
    const expected = lengths.map((length) => `$${length}\r\n${"x".repeat(length)}\r\n`).join("")
    expect(written(2, (writer) => {
      for (const length of lengths) writer.bulk(new Uint8Array(length).fill(0x78))
    })).toBe(expected)
  })

  it("of any kind follows a value that fills the buffer to its last byte", () => {
    for (let length = 16_340; length <= 16_390; length++) {
      const value = EncodedReply.bulk(new Uint8Array(length).fill(0x78))
      for (
        const reply of [
          EncodedReply.nil,
          EncodedReply.integer(-12),
          EncodedReply.ok,
          EncodedReply.bulk(bytes("v"))
        ]
      ) {
        const expected = NaiveReply.answer(2, value) + NaiveReply.answer(2, reply)
        expect(written(2, (writer) => {
          writer.answer(value)
          writer.answer(reply)
        })).toBe(expected)
      }
    }
  })

  it("equals the output of a naive writer without a buffer, in random tests", () => {
    for (let seed = 1; seed <= 300; seed++) {
      const { actual, expected } = NaiveReply.compare(seed)
      expect(actual === expected, `seed ${seed}`).toBe(true)
    }
  })

  it("can be truncated at any length and continued", () => {
    const value = new Uint8Array(20_000).fill(0x61)
    const whole = `+one\r\n$20000\r\n${"a".repeat(20_000)}\r\n+two\r\n`
    for (const length of [0, 3, 6, 14, 15, 16, 9_000, 20_014, 20_015, 20_016, 20_018]) {
      const writer = new RespReply.Writer()
      writer.simple("one")
      writer.bulk(value)
      writer.simple("two")
      writer.truncate(length)
      expect(writer.length).toBe(length)
      writer.simple("three")
      expect(textOf(writer) === `${whole.slice(0, length)}+three\r\n`).toBe(true)
    }
  })

  it("is not overwritten by later ones while it is in use", () => {
    const writer = new RespReply.Writer()
    writer.simple("first")
    const [first] = writer.written()
    writer.clear(true)
    writer.simple("other")
    expect(Latin1.decode(first!, 0, first!.length)).toBe("+first\r\n")
    writer.clear(false)
    writer.simple("third")
    expect(textOf(writer)).toBe("+third\r\n")
  })

  it("shares its memory with later ones if it is short and stays in use, as with TLS", () => {
    const writer = new RespReply.Writer()
    const texts = Array.from({ length: 10_000 }, (_, at) => `reply ${at}`)
    const sent = texts.map((text) => {
      writer.simple(text)
      const [bytes] = writer.written()
      writer.clear(true)
      return bytes!
    })
    expect(sent.map((bytes) => Latin1.decode(bytes, 0, bytes.length)))
      .toEqual(texts.map((text) => `+${text}\r\n`))
    expect(new Set(sent.map(({ buffer }) => buffer)).size).toBeLessThan(20)
  })
})
