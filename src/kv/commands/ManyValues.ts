/**
 * The replies to MGET and HMGET: the values of several keys or fields, which may be long and many.
 */
import * as Steps from "../../base/Steps.ts"
import type { Reply } from "../../contract/replies/Reply.ts"
import { tooLong } from "../../contract/replies/Reply.ts"
import type { Context } from "./DataCommand.ts"

export type ManyValues = ReadonlyArray<Uint8Array | undefined>

const replyOne = (value: Uint8Array | undefined, reply: Reply): void =>
  value === undefined ? reply.nil() : reply.bulk(value)

/**
 * Replies with all values, or with an error if they are too long together. `sizeBytes` is their
 * total length.
 */
export const replyAll = (
  values: ManyValues,
  sizeBytes: number,
  { reply, store: { limits: { repliedBytes } } }: Context
): Steps.Steps | void => {
  if (sizeBytes > repliedBytes) return reply.error(tooLong(repliedBytes))
  reply.array(values.length)
  if (sizeBytes > Steps.STEP_BYTES) {
    return Steps.over([values], (value) => {
      replyOne(value, reply)
      return value?.length ?? 0
    })
  }
  for (const value of values) replyOne(value, reply)
}

/** Values are copies. Those after this length are not kept, but found again for the reply. */
const KEPT_BYTES = 1024 * 1024

type Find = (word: Uint8Array) => Uint8Array | undefined

/**
 * Replies to a request with many arguments. `valueOf` finds the value for each argument in a frozen
 * view of the store. `findAgain` does the same, but counts no access.
 */
export function* findAndReply(
  words: ReadonlyArray<Uint8Array>,
  valueOf: Find,
  { reply, store: { limits: { repliedBytes } } }: Context,
  findAgain = valueOf
): Steps.Steps {
  const values: Array<Uint8Array | undefined> = []
  let sizeBytes = 0
  yield* Steps.over([words], (word) => {
    const value = valueOf(word)
    if ((sizeBytes += value?.length ?? 0) <= KEPT_BYTES) values.push(value)
    return word.length
  })
  if (sizeBytes > repliedBytes) return reply.error(tooLong(repliedBytes))
  reply.array(words.length)
  let at = 0
  yield* Steps.over([words], (word) => {
    const value = at < values.length ? values[at++] : findAgain(word)
    replyOne(value, reply)
    return value?.length ?? 0
  })
}
