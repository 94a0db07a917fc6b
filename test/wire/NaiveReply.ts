/**
 * A simple implementation of RespReply that joins strings instead of using a buffer. `compare`
 * writes the same random replies with both. Their lengths end just before, at and just after the
 * end of the buffer.
 */
import * as Latin1 from "../../src/base/bytes/Latin1.ts"
import * as EncodedReply from "../../src/contract/replies/EncodedReply.ts"
import * as RespReply from "../../src/wire/RespReply.ts"
import { Rng } from "../raft/Rng.ts"
import { textOf } from "./ReplyText.ts"

type Protocol = RespReply.Protocol

const bulk = (value: string): string => `$${value.length}\r\n${value}\r\n`

const nil = (protocol: Protocol): string => protocol === 2 ? "$-1\r\n" : "_\r\n"

/** The encoding of an answer of the kinds that the writer copies, or of OK or nil. */
export const answer = (protocol: Protocol, bytes: Uint8Array): string => {
  const value = EncodedReply.read(bytes)
  switch (value._tag) {
    case "Nil":
      return nil(protocol)
    case "Ok":
      return "+OK\r\n"
    case "Integer":
      return `:${value.value}\r\n`
    case "Bulk":
      return bulk(Latin1.decode(value.value, 0, value.value.length))
    case "Error":
      return `-${value.message}\r\n`
    case "Text":
      return `+${value.value}\r\n`
    case "List":
      return `*${value.items.length}\r\n`
  }
}

/** Each function writes a reply that contains `text`, and returns the expected encoding. */
const kinds: ReadonlyArray<(writer: RespReply.Writer, text: string, count: number) => string> = [
  (writer, text) => {
    writer.simple(text)
    return `+${text}\r\n`
  },
  (writer, text) => {
    writer.error(text)
    return `-${text}\r\n`
  },
  (writer, _, count) => {
    writer.integer(-count)
    return `:${-count}\r\n`
  },
  (writer) => {
    writer.nil()
    return nil(writer.protocol)
  },
  (writer) => {
    writer.nilArray()
    return writer.protocol === 2 ? "*-1\r\n" : "_\r\n"
  },
  (writer, text) => {
    writer.bulk(Latin1.encode(text))
    return bulk(text)
  },
  (writer, text) => {
    writer.text(text)
    return bulk(text)
  },
  (writer, text) => {
    writer.verbatim(text)
    return writer.protocol === 2 ? bulk(text) : `=${text.length + 4}\r\ntxt:${text}\r\n`
  },
  (writer) => {
    writer.double("1.5")
    return writer.protocol === 2 ? bulk("1.5") : ",1.5\r\n"
  },
  (writer, _, count) => {
    writer.array(count)
    return `*${count}\r\n`
  },
  (writer, _, count) => {
    writer.set(count)
    return `${writer.protocol === 2 ? "*" : "~"}${count}\r\n`
  },
  (writer, _, count) => {
    writer.map(count)
    return writer.protocol === 2 ? `*${2 * count}\r\n` : `%${count}\r\n`
  },
  (writer, _, count) => {
    writer.push(count)
    return `${writer.protocol === 2 ? "*" : ">"}${count}\r\n`
  },
  (writer, _, count) => {
    writer.pairs(count)
    writer.pair()
    return writer.protocol === 2 ? `*${2 * count}\r\n` : `*${count}\r\n*2\r\n`
  },
  (writer, _, count) => {
    writer.keyed(count)
    writer.keyedPair()
    return writer.protocol === 2 ? `*${count}\r\n*2\r\n` : `%${count}\r\n`
  },
  (writer, text, count) => {
    const answers = [
      EncodedReply.nil,
      EncodedReply.ok,
      EncodedReply.integer(count),
      EncodedReply.bulk(Latin1.encode(text)),
      EncodedReply.error(text)
    ]
    for (const each of answers) writer.answer(each)
    return answers.map((each) => answer(writer.protocol, each)).join("")
  }
]

const REPLIES_LIMIT = 12

/** Initial size of the buffer, which doubles when it is full. */
const BUFFER_BYTES = 16 * 1024
const DOUBLINGS_LIMIT = 3

/**
 * Longer than any header and line end. A reply that ends within this distance of the buffer's end
 * may cross it.
 */
const NEAR_BYTES = 40

export const compare = (seed: number): { readonly actual: string; readonly expected: string } => {
  const rng = new Rng(seed)
  const writer = new RespReply.Writer()
  let expected = ""
  for (let left = rng.between(2, REPLIES_LIMIT); left > 0; left--) {
    writer.protocol = rng.pick([2, 3])
    const border = BUFFER_BYTES << rng.below(DOUBLINGS_LIMIT)
    const room = border - writer.length - rng.below(NEAR_BYTES)
    const length = rng.chance(0.5) ? Math.max(0, room) : rng.below(NEAR_BYTES)
    expected += rng.pick(kinds)(writer, "x".repeat(length), rng.below(2 ** 31))
  }
  return { actual: textOf(writer), expected }
}
