/**
 * A parsed request: what its connection must wait for before it replies, and how it writes the
 * reply.
 */
import * as EncodedReply from "../../kv/replies/EncodedReply.js"
import type { Steps } from "../../kv/replies/Steps.js"
import type { Done, ReadMode } from "../../node/Node.js"
import type * as Resp from "../../wire/Resp.js"
import type { Writer } from "../../wire/RespReply.js"
import type { Client, Prefixed, Run, Runnable, Server, Words, Write } from "../commands/Command.js"
import * as Commands from "../commands/Commands.js"
import type { Usage } from "../state/ConnectedClient.js"
import type { PendingReply } from "./PendingReply.js"

export interface Request {
  readonly kind: Runnable["kind"]
  /**
   * The command. Undefined for invalid requests, which are answered with an error, and for requests
   * that Transaction.ts handles.
   */
  readonly command: Runnable | undefined
  readonly words: Words
  /**
   * Writes the reply once the outcome is known. Not called for a `Write` that has entered the Raft
   * log: its reply is the result of applying the log entry.
   */
  readonly run: Run | undefined
  /** Whether clients may send the request before they authenticate. */
  readonly isNoAuth: boolean
  /** For a `Write`: the encoded command for the log. */
  readonly encoded: Uint8Array | undefined
  /**
   * Encodes a `Write` late, once all earlier requests are answered. EXEC after WATCH needs this.
   * Returns undefined if nothing has to enter the Raft log.
   */
  readonly encode: (() => Uint8Array | undefined) | undefined
  /**
   * Runs before a `Write` enters the Raft log. EXEC uses it to run its queued commands of kind
   * `Task` (Command.ts). Must call `done` once, synchronously or later.
   */
  readonly prepare: Prepare | undefined
  /** Writes the reply to a `Write` such as PUBLISH, for which the entry's result is not enough. */
  readonly writeReply: WriteLoggedReply | undefined
  /** For a `Read`: its read mode, if it differs from that of the connection. */
  readonly reads: ReadMode | undefined
  /**
   * Whether a preceding CLIENT CACHING stays in effect after this request. True for CLIENT
   * commands, for MULTI, and for the commands queued after MULTI.
   */
  keepsCaching: boolean
  /**
   * Whether this request changes how later requests are handled. If so, they are not parsed until
   * this request is answered.
   */
  readonly isBarrier: boolean
}

export type Prepare = (client: Client, server: Server, done: () => void) => void

type WriteLoggedReply = (
  done: Done,
  pending: Pick<PendingReply, "receivers" | "deferred">,
  out: Writer,
  client: Client,
  server: Server
) => Steps | void

const ONLY_READS = "ERR RAFT READ takes a command that only reads"

/**
 * Creates a request. All requests have the same object shape, because the same code reads all of
 * them, and V8 reads objects of many shapes more slowly.
 */
export const of = (given: Pick<Request, "kind"> & Partial<Request>): Request => ({
  kind: given.kind,
  command: given.command,
  words: given.words ?? [],
  run: given.run,
  isNoAuth: given.isNoAuth ?? false,
  encoded: given.encoded,
  encode: given.encode,
  prepare: given.prepare,
  writeReply: given.writeReply,
  reads: given.reads,
  keepsCaching: given.keepsCaching ?? false,
  isBarrier: given.isBarrier ?? false
})

export const failed = (message: string, isNoAuth = true): Request =>
  of({ kind: "Local", isNoAuth, run: (_, out) => out.error(message) })

/**
 * Writes the reply to a command such as PUBLISH: the number of receivers. The result of the log
 * entry cannot contain this number, because that result must be the same on every node.
 */
export const writeCount = (answer: Uint8Array, count: number | undefined, out: Writer): void =>
  answer[0] === EncodedReply.INTEGER ? out.integer(count ?? 0) : out.answer(answer)

const writeReceivers: WriteLoggedReply = ({ answer }, { receivers }, out) =>
  writeCount(answer, receivers?.[0], out)

export const make = (command: Runnable, words: Words): Request => {
  const { kind } = command
  const isNoAuth = command.flags.includes("no_auth")
  if (kind === "Prefix") return unwrap(command.unwrap(words))
  const encoded = kind === "Write" ? command.encode(words) : undefined
  if (typeof encoded === "string") return failed(encoded, isNoAuth)
  return {
    kind,
    command,
    // Do not keep the arguments of a write: `encoded` contains them.
    words: kind === "Write" ? [] : words,
    run: kind === "Local" || kind === "Read" ? command.run : undefined,
    isNoAuth,
    encoded,
    encode: undefined,
    prepare: undefined,
    writeReply: kind === "Write" ? writeReplyOf(command, words) : undefined,
    reads: undefined,
    keepsCaching: kind === "Local" && command.name.startsWith("client|"),
    isBarrier: command.isBarrier === true
  }
}

/** Returns `Request.writeReply`. Undefined if the log entry's result is the whole reply. */
const writeReplyOf = (
  { countsReceivers, replied }: Write,
  words: Words
): WriteLoggedReply | undefined => {
  if (countsReceivers === true) return writeReceivers
  if (replied === undefined) return undefined
  return (done, _, out, client, server) => {
    out.answer(done.answer)
    replied(words, done, client, server)
  }
}

const unwrap = (prefixed: Prefixed | string): Request => {
  if (typeof prefixed === "string") return failed(prefixed, false)
  const { reads, words } = prefixed
  const command = Commands.find(words)
  if (typeof command === "string") return failed(command)
  if (command.kind !== "Read") return failed(ONLY_READS, false)
  return of({ ...make(command, words), reads })
}

/** Bytes that the request keeps in memory until it is answered. */
export const heldBytes = ({ encoded, words }: Request): number => {
  let bytes = encoded?.length ?? 0
  for (const { length } of words) bytes += length
  return bytes
}

/** Size of a RESP line that gives a length, such as `$5`: the type byte, the number and CRLF. */
const frameBytes = (count: number): number => 3 + String(count).length

/** Memory used by unanswered requests and unparsed input, counted as in Redis's CLIENT LIST. */
export const usageOf = (
  waiting: ReadonlyArray<{ readonly request: Request }>,
  { bufferedBytes, freeBytes }: Pick<Resp.Parser, "bufferedBytes" | "freeBytes">
): Pick<Usage, "argumentBytes" | "freeBytes" | "queryBytes"> => {
  let argumentBytes = 0
  let queryBytes = bufferedBytes
  for (const { request } of waiting) {
    const { encoded, words } = request
    argumentBytes += heldBytes(request)
    queryBytes += encoded?.length ?? frameBytes(words.length)
    for (const { length } of words) {
      queryBytes += frameBytes(length) + length + 2
    }
  }
  return { argumentBytes, freeBytes, queryBytes }
}

/** Whether the reply may take long: it has to run a command that lacks the flag `fast`. */
export const isSlow = ({ command, run }: Request): boolean =>
  run !== undefined && command?.flags.includes("fast") === false
