/** The subcommands of XGROUP, which create and remove consumer groups and their consumers. */
import * as Integer from "../../../../base/bytes/Integer.ts"
import type { Steps } from "../../../../base/Steps.ts"
import type { Words } from "../../../../contract/Command.ts"
import { keyAt, matches } from "../../../../contract/Words.ts"
import * as CommandCost from "../../../commands/CommandCost.ts"
import type { Context, Run } from "../../../commands/DataCommand.ts"
import { NOT_AN_INTEGER, subcommandSyntaxError } from "../../../commands/DataCommand.ts"
import * as LargeWrites from "../../../commands/LargeWrites.ts"
import type { Database } from "../../../store/Database.ts"
import { UNKNOWN } from "../Group.ts"
import { streams } from "../Stream.ts"
import * as StreamId from "../StreamId.ts"
import type { Found } from "./GroupAccess.ts"
import { changeGroup, groupCostAt, noGroup, see } from "./GroupAccess.ts"
import {
  accessStream,
  CHANGED_AT_ONCE,
  fail,
  idOrEndOf,
  INVALID_ID,
  NAME_TOO_LONG,
  nameOf,
  parsed,
  write
} from "./StreamAccess.ts"

const KEY_REQUIRED = "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE " +
  "you may want to use the MKSTREAM option to create an empty stream automatically."

/** Like `findGroup`, but the group need not exist, and with `makesStream` nor need the stream. */
const findPlace = (store: Database, words: Words, makesStream = false): Found | string => {
  const [key, name] = [keyAt(words, 2), nameOf(words[3]!)]
  const stream = accessStream(store, key) ?? (makesStream ? streams.create() : KEY_REQUIRED)
  if (typeof stream === "string") return stream
  return name === undefined ? NAME_TOO_LONG : { key, stream, group: stream.group(name) }
}

const findGroup = (store: Database, words: Words): Found | string => {
  const found = findPlace(store, words)
  return typeof found === "string" || found.group.exists
    ? found
    : noGroup(found.key, found.group.name)
}

const optionsOf = (isCreating: boolean) => (words: Words) => {
  const options = { makesStream: false, entriesRead: UNKNOWN }
  for (let at = 5; at < words.length; at++) {
    if (isCreating && matches(words[at]!, "mkstream")) options.makesStream = true
    else if (matches(words[at]!, "entriesread") && at + 1 < words.length) {
      const entriesRead = Integer.parse(words[++at]!)
      if (entriesRead === undefined) return NOT_AN_INTEGER
      if (entriesRead < UNKNOWN) return "ERR value for ENTRIESREAD must be positive or -1"
      options.entriesRead = BigInt(entriesRead)
    } else return subcommandSyntaxError(words)
  }
  return options
}

const create = parsed(optionsOf(true), ({ entriesRead, makesStream }, context, words) => {
  const { index, reply, store } = context
  const found = findPlace(store, words, makesStream)
  if (typeof found === "string") return fail(context, found)
  if (words.length > 8) return reply.error(subcommandSyntaxError(words))
  const { group: { exists, name }, key, stream } = found
  const lastId = matches(words[4]!, "$") ? stream.history.lastId : StreamId.parse(words[4]!)
  if (lastId === undefined) return reply.error(INVALID_ID)
  if (exists) return reply.error("BUSYGROUP Consumer Group name already exists")
  store.change(streams, key, store.revision(key) || index, (own) => {
    own.group(name).progress = { lastId, entriesRead }
  })
  store.notify("stream", "xgroup-create", key)
  reply.simple("OK")
})

const setProgress = parsed(optionsOf(false), ({ entriesRead }, context, words) => {
  const { reply, store } = context
  const found = findGroup(store, words)
  if (typeof found === "string") return fail(context, found)
  if (words.length > 7) return reply.error(subcommandSyntaxError(words))
  const lastId = matches(words[4]!, "$") ? found.stream.history.lastId : idOrEndOf(words[4]!)
  if (lastId === undefined) return reply.error(INVALID_ID)
  changeGroup(store, found, (group) => {
    group.progress = { lastId, entriesRead }
  })
  store.notify("stream", "xgroup-setid", found.key)
  reply.simple("OK")
})

const destroy: Run = (words, context) => {
  const { reply, store } = context
  const found = findPlace(store, words)
  if (typeof found === "string") return fail(context, found)
  if (!found.group.exists) return reply.integer(0)
  changeGroup(store, found, (group) => group.destroy())
  store.notify("stream", "xgroup-destroy", found.key)
  reply.integer(1)
}

const ofConsumer =
  (run: (found: Found, consumer: string, context: Context) => Steps | void): Run =>
  (words, context) => {
    const [found, consumer] = [findGroup(context.store, words), nameOf(words[4]!)]
    if (typeof found === "string") return fail(context, found)
    return consumer === undefined
      ? fail(context, NAME_TOO_LONG)
      : run(found, consumer, context)
  }

const createConsumer = ofConsumer((found, consumer, { reply, store }) => {
  if (found.group.hasConsumer(consumer)) return reply.integer(0)
  see(store, found, consumer)
  reply.integer(1)
})

const deleteConsumer = ofConsumer(function*(found, consumer, { reply, store }): Steps {
  if (!found.group.hasConsumer(consumer)) return reply.integer(0)
  const { size } = found.group.pendingOf(consumer)
  for (let done = 0; done < size; done += CHANGED_AT_ONCE) {
    if (done > 0) yield
    changeGroup(store, found, (group) => group.acknowledgeOf(consumer, CHANGED_AT_ONCE))
  }
  changeGroup(store, found, (group) => group.removeConsumer(consumer))
  store.notify("stream", "xgroup-delconsumer", found.key)
  reply.integer(size)
})

const deletionCost = groupCostAt(2, ({ group }, words) => {
  const consumer = nameOf(words[4]!)
  return consumer === undefined ? 0 : group.pendingOf(consumer).workBytes
})

const PLACE = "key group <id | $>"
const ENTRIES_READ = "[ENTRIESREAD count]"
const CHANGES = { flags: ["write"], work: CommandCost.little } as const
const INSERTS = { ...CHANGES, flags: ["write", "denyoom"], access: "RW insert" } as const
const DELETES = { ...CHANGES, access: "RW delete" } as const

export const commands = [
  write(
    "xgroup|create",
    `${PLACE} [MKSTREAM] ${ENTRIES_READ}`,
    "OK",
    "5.0.0",
    create,
    "Creates a consumer group.",
    INSERTS
  ),
  write(
    "xgroup|setid",
    `${PLACE} ${ENTRIES_READ}`,
    "OK",
    "5.0.0",
    setProgress,
    "Sets the id of the last entry that was delivered to a consumer group.",
    CHANGES
  ),
  write(
    "xgroup|destroy",
    "key group",
    "integer",
    "5.0.0",
    destroy,
    "Deletes a consumer group.",
    DELETES
  ),
  write(
    "xgroup|createconsumer",
    "key group consumer",
    "integer",
    "6.2.0",
    createConsumer,
    "Creates a consumer in a consumer group.",
    INSERTS
  ),
  write(
    "xgroup|delconsumer",
    "key group consumer",
    "integer",
    "5.0.0",
    deleteConsumer,
    "Deletes a consumer, and forgets its pending entries.",
    { ...DELETES, work: deletionCost, ifLarge: LargeWrites.visiting }
  )
]
