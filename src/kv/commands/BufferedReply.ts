/**
 * Reads whose replies are sent later. These are reads in a transaction, and reads that must not see
 * a later write of the same connection. A short read is executed at once, and its reply is stored.
 * A long read keeps a frozen (read-only) view of the store, and runs on that view when its reply is
 * due.
 */
import { Slab } from "../../base/bytes/Slab.ts"
import * as Steps from "../../base/Steps.ts"
import type { Words } from "../../contract/Command.ts"
import type { DeferredRead, DeferredReply } from "../../contract/replies/DeferredReply.ts"
import { endAll, isRead, valueBytes, VIEW_BYTES } from "../../contract/replies/DeferredReply.ts"
import * as EncodedReply from "../../contract/replies/EncodedReply.ts"
import type { Reply } from "../../contract/replies/Reply.ts"
import { ReplyDecoder } from "../../contract/replies/ReplyDecoder.ts"
import { ReplyEncoder } from "../../contract/replies/ReplyEncoder.ts"
import type { Limits } from "../Limits.ts"
import type { Database } from "../store/Database.ts"
import type { Context, DataCommand } from "./DataCommand.ts"

export const TOO_MANY_VIEWS = "ERR too many long reads wait for their replies at this node, so " +
  "this read was not executed. Send fewer at once"

const ignore = (): void => {}

const REFUSED: DeferredRead = { reply: (reply) => reply.error(TOO_MANY_VIEWS), end: ignore }

type Reading = Pick<DataCommand, "beginsAtOnce" | "run" | "work">

/** Begins a read whose reply is an integer or an error. `reply` does the remaining steps. */
const begin = (
  run: Reading["run"],
  words: Words,
  context: Context
): Pick<DeferredRead, "reply"> & { readonly isDone: boolean } => {
  let give: (reply: Reply) => void
  const recorder: Pick<Reply, "error" | "integer"> = {
    error: (text) => void (give = (reply) => reply.error(text)),
    integer: (value) => void (give = (reply) => reply.integer(value))
  }
  const rest = run(words, { ...context, reply: recorder as Reply })
  return {
    isDone: rest === undefined,
    reply: (reply) => rest === undefined ? give(reply) : Steps.andThen(rest, () => give(reply))
  }
}

/** Freezes the store. Returns undefined if the views have used up their share of the memory. */
const viewOf = (store: Database): Database | undefined => {
  const frozen = store.freeze()
  return store.shared.hasTooManyViews ? void frozen.end() : frozen
}

/**
 * Executes a short read at once, and freezes the store for a long one. `bytes` is the cost of the
 * read (CommandCost.ts).
 */
export const read = (
  { beginsAtOnce, run }: Reading,
  words: Words,
  bytes: number,
  context: Context,
  /** The encoder that receives the command's reply. */
  writer: ReplyEncoder
): Steps.Steps | void => {
  const { store } = context
  const isShort = bytes <= store.limits.lookedAtOnceBytes && words.length <= Steps.WORDS_AT_ONCE
  if (isShort) return run(words, context)
  const begun = beginsAtOnce === true ? begin(run, words, context) : undefined
  if (begun?.isDone === true) {
    // A view would make the next edit of each long string copy it. Later costs are as with a view.
    store.edited.begin()
    return writer.deferRead({ reply: begun.reply, end: ignore })
  }
  // All replicas must freeze and defer: later costs and the table of clients depend on it.
  const frozen = viewOf(store)
  if (frozen === undefined) return writer.deferRead(REFUSED)
  writer.deferRead({
    reply: begun?.reply ?? ((reply) => run(words, { ...context, store: frozen, reply })),
    end: frozen.end
  })
}

export interface BufferedReply {
  /** Approximate memory that is retained until `give` is called. */
  readonly bytes: number
  /** Must be ended if `give` is not called. */
  readonly deferred: ReadonlyArray<DeferredReply>
  readonly give: (reply: Reply) => Steps.Steps | void
}

/** Short replies share buffers of this size. */
const PIECE_BYTES = 16 * 1024

const slab = new Slab(PIECE_BYTES)
const writer = new ReplyEncoder()

interface Call {
  readonly command: Reading
  readonly words: Words
}

type ContextOf = (reply: ReplyEncoder) => Context

/**
 * Short reads can have long replies together. Those after the first megabyte share one view, and
 * run when their replies are due. If no view is left, they run at once while the node has room.
 */
const readAll = (calls: ReadonlyArray<Call>, contextOf: ContextOf): void => {
  let frozen: Database | undefined
  for (const [at, { command, words }] of calls.entries()) {
    const context = contextOf(writer)
    const { store } = context
    if (writer.heldBytes > store.limits.copiedAtOnceBytes) frozen ??= viewOf(store)
    if (frozen !== undefined) {
      const later = { ...context, store: frozen }
      const end = at === calls.length - 1 ? frozen.end : ignore
      writer.deferRead({ reply: (reply) => command.run(words, { ...later, reply }), end })
    } else if (writer.heldBytes > store.shared.shares.replyBytes) writer.error(TOO_MANY_VIEWS)
    else Steps.finish(read(command, words, command.work?.(words, store) ?? 0, context, writer))
  }
}

/** Executes reads on the current state of the store, and encodes their replies as one list. */
const execute = (
  calls: ReadonlyArray<Call>,
  { gatheredBytes }: Limits,
  contextOf: ContextOf,
  give: (
    replies: ReplyDecoder,
    reply: Reply,
    deferred: BufferedReply["deferred"]
  ) => Steps.Steps | void
): BufferedReply => {
  const deferred: Array<DeferredReply> = []
  writer.transaction(calls.length, gatheredBytes, deferred)
  readAll(calls, contextOf)
  const encoded = writer.take(slab)
  const views = deferred.filter((each) => isRead(each) && each.end !== ignore).length
  return {
    bytes: encoded.length + views * VIEW_BYTES + valueBytes(deferred),
    deferred,
    give: (reply) => give(new ReplyDecoder(encoded, deferred), reply, deferred)
  }
}

/** Executes a read now. `give` writes the reply later. */
export const keep = (call: Call, limits: Limits, contextOf: ContextOf): BufferedReply =>
  execute([call], limits, contextOf, (replies, reply) => {
    const short = replies.take()
    return short === undefined ? replies.rest(reply) : EncodedReply.writeTo(short, reply)
  })

/** Executes the reads of a transaction now. `give` writes the list of their replies later. */
export const keepAll = (
  calls: ReadonlyArray<Call>,
  limits: Limits,
  contextOf: ContextOf
): BufferedReply =>
  execute(calls, limits, contextOf, (replies, reply, deferred) => {
    const steps = giveAll(replies, reply, deferred)
    // Only steps that have begun end their views if they are given up.
    return steps.next().done === true ? undefined : steps
  })

function* giveAll(
  replies: ReplyDecoder,
  reply: Reply,
  deferred: BufferedReply["deferred"]
): Steps.Steps {
  try {
    yield* replies.all(reply)
  } finally {
    endAll(deferred)
  }
}
