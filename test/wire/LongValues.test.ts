/** The way of a long value from a client to the stores of the nodes. */
import { describe, expect, it } from "@effect/vitest"
import * as Pieces from "../../src/base/bytes/Pieces.ts"
import * as Command from "../../src/contract/Command.ts"
import type { Key } from "../../src/contract/Key.ts"
import * as Machine from "../../src/kv/Machine.ts"
import { Store } from "../../src/kv/store/Store.ts"
import * as Entry from "../../src/raft/Entry.ts"
import type { Append } from "../../src/raft/Message.ts"
import * as Frame from "../../src/wire/Frame.ts"
import * as PeerMessage from "../../src/wire/PeerMessage.ts"
import * as Proposal from "../../src/wire/Proposal.ts"
import * as Resp from "../../src/wire/Resp.ts"

const VALUE = Array.from({ length: 20_000 }, (_, at) => 10_000 + at).join("")

const set = (value = VALUE) => Command.encodeCall(Command.words("set", "k", value))

const propose = (command: Uint8Array, sequence = 1) =>
  Proposal.encode({ client: "0123456789abcdef", epoch: 1, sequence, command })

const append = (...commands: ReadonlyArray<Uint8Array>): Append => ({
  _tag: "Append",
  term: 1,
  round: 1,
  prev: { index: 0, term: 0 },
  commit: 0,
  entries: commands.map((command, at) => Entry.command(1, 1 + at, propose(command)))
})

const storedBy = ({ entries: [entry] }: Append): Uint8Array => {
  const store = new Store()
  Machine.apply(store, Proposal.commandIn(entry!)!, 1)
  return store.find("k" as Key)!.value as Uint8Array
}

/** Like a socket, it overwrites each chunk once that was received. */
const stream = (bytes: Uint8Array, receive: (chunk: Uint8Array) => void): void => {
  for (let at = 0; at < bytes.length; at += 65_536) {
    const chunk = new Uint8Array(bytes.subarray(at, at + 65_536))
    receive(chunk)
    chunk.fill(0)
  }
}

const sent = (messages: ReadonlyArray<PeerMessage.PeerMessage>): ReadonlyArray<Uint8Array> => {
  const frames = PeerMessage.payloadsOf(messages)
    .flatMap((payload) => [Frame.header(payload), ...Pieces.listOf(payload)])
  const [splitter, payloads] = [new Frame.Splitter(), new Array<Uint8Array>()]
  stream(Pieces.join(frames), (chunk) => splitter.feed(chunk, (each) => payloads.push(each)))
  return payloads
}

describe("a long value", () => {
  it.each([10, 50_000, VALUE.length])("of %i bytes outlasts the chunks of a client", (length) => {
    const [parser, value] = [new Resp.Parser(), VALUE.slice(0, length)]
    stream(Buffer.from(`*1\r\n$${length}\r\n${value}\r\n`), (chunk) => parser.push(chunk))
    expect(parser.next()).toBe("Request")
    expect(Buffer.from(parser.request[0]!).toString()).toBe(value)
  })

  it("has one buffer in the leader's request, entry, message and store", () => {
    const command = set()
    const message = append(command)
    const pieces = PeerMessage.payloadsOf([message]).flatMap(Pieces.listOf)
    expect(pieces.map(({ buffer }) => buffer === command.buffer)).toEqual([false, true])
    expect(storedBy(message).buffer === command.buffer).toBe(true)
  })

  it("has one buffer in a follower's payload and store, also if it is sent with others", () => {
    const isShared = (payload: Uint8Array) =>
      storedBy(PeerMessage.decode(payload)![0] as Append).buffer === payload.buffer
    expect(sent([append(set()), append(set())]).map(isShared)).toEqual([true, true])
  })

  it("is sent as the same bytes as if it were copied", () => {
    const short = set("x".repeat(3_000))
    const messages = [append(short), append(short, set(), short, set(), short), append()]
    expect(Buffer.compare(Pieces.join(sent(messages)), PeerMessage.encode(messages))).toBe(0)
  })

  it("can be proposed again without changing the first proposal", () => {
    const command = set()
    const proposals = [propose(command, 1), propose(command, 2)]
    expect(proposals.map((each) => Proposal.decode(each)!.sequence)).toEqual([1, 2])
  })
})

describe("messages of short values", () => {
  it("share a payload, unless a slow link would take long to deliver it", () => {
    const message = append(set("x".repeat(3_000)))
    expect([10, 100].map((count) => sent(Array(count).fill(message)).length)).toEqual([1, 100])
  })
})
