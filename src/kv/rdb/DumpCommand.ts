/** DUMP: https://redis.io/docs/latest/commands/dump. The payload is described in Format.ts. */
import * as Steps from "../../base/Steps.ts"
import { VALUE_LIMIT_BYTES } from "../../contract/Command.ts"
import * as Levels from "../../contract/Levels.ts"
import { tooLong } from "../../contract/replies/Reply.ts"
import { keyAt } from "../../contract/Words.ts"
import type { CommandCost } from "../commands/CommandCost.ts"
import type { Context, DataCommand, Run } from "../commands/DataCommand.ts"
import { entriesOf, lookUp, UNCERTAIN } from "../commands/DataCommand.ts"
import type { KeyRecord } from "../store/KeyRecord.ts"
import { Hash } from "../types/hash/Hash.ts"
import type { Value } from "../values/Value.ts"
import * as Footer from "./Footer.ts"
import { Output } from "./Output.ts"
import * as ValueWriter from "./ValueWriter.ts"

/** Encoding an item costs as much as reading this many bytes, and one of a stream even more. */
const ITEM_BYTES = Steps.VISIT_BYTES
const STREAM_ITEM_BYTES = 4 * ITEM_BYTES

const workOf = ({ type, value }: KeyRecord): number =>
  type.wordBytesOf(value) +
  type.itemsOf(value) * (type.name === "stream" ? STREAM_ITEM_BYTES : ITEM_BYTES)

const work: CommandCost = (words, store) => {
  const record = store.find(keyAt(words, 1))
  return record === undefined ? 0 : workOf(record)
}

const dump: Run = (words, context) => {
  const { isScripted, reply, store } = context
  const key = keyAt(words, 1)
  const record = lookUp(context, key)
  if (record === undefined) return reply.nil()
  store.retain(key)
  const found = store.valueOf(record)
  // A script must get the same bytes on all replicas.
  const needsOrder = isScripted === true && found instanceof Hash && !found.isOrderShared
  const value = needsOrder ? found.inScanOrder() : found
  return workOf(record) > Steps.STEP_BYTES
    ? replyPayload(record.type.copy(value), context)
    : Steps.finish(replyPayload(value, context))
}

/** Undefined if the payload would be longer than `limitBytes`. */
function* payloadOf(
  value: Value,
  write: typeof ValueWriter.write,
  limitBytes: number
): Steps.StepsTo<Uint8Array | undefined> {
  const output = new Output()
  const writing = write(output, value)
  let step = writing.next()
  for (; step.done !== true && output.lengthBytes <= limitBytes; step = writing.next()) yield
  if (step.done !== true || output.lengthBytes + Footer.BYTES > limitBytes) return undefined
  return yield* Footer.add(output, step.value)
}

/** Compression takes time, so it is only for a payload that RESTORE would not take otherwise. */
function* replyPayload(value: Value, { featureLevel, reply, store }: Context): Steps.Steps {
  const { repliedBytes } = store.limits
  const mayCompress = featureLevel >= Levels.COMPRESSED_DUMPS
  const plainBytes = Math.min(repliedBytes, mayCompress ? VALUE_LIMIT_BYTES : Infinity)
  let payload = yield* payloadOf(value, ValueWriter.write, plainBytes)
  if (mayCompress) payload ??= yield* payloadOf(value, ValueWriter.writeCompressed, repliedBytes)
  if (payload === undefined) reply.error(tooLong(repliedBytes))
  else reply.bulk(payload)
}

const { read } = entriesOf("generic")

export const commands: ReadonlyArray<DataCommand> = [
  read(
    "dump",
    "key",
    "string | nil",
    "2.6.0",
    dump,
    "Returns the value of a key in the form that RESTORE takes.",
    {
      flags: ["readonly"],
      tips: UNCERTAIN,
      featureLevel: Levels.ALL_COMMANDS,
      work,
      differs: "The bytes are not those of Redis, but Redis 7.0 restores them. A hash with TTLs " +
        "of fields needs Redis 7.4. RESTORE takes 8 MiB, so a longer payload is compressed."
    }
  )
]
