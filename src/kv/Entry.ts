/**
 * Applies one entry of the log to the store. An entry that may take long, because it has thousands
 * of arguments or requests, is applied in steps (base/Steps.ts).
 */
import * as Steps from "../base/Steps.js"
import * as ClientEntry from "./clients/ClientEntry.js"
import * as Command from "./Command.js"
import { read } from "./commands/BufferedReply.js"
import { fitsAt, OUT_OF_MEMORY, wrongArity } from "./commands/DataCommand.js"
import type { DataCommand } from "./commands/DataCommand.js"
import { WRITES_TOO_MUCH } from "./commands/EntryBudget.js"
import type { EntryBudget } from "./commands/EntryBudget.js"
import * as Filling from "./commands/Filling.js"
import * as Growth from "./commands/Growth.js"
import { namesKeys } from "./commands/KeyPositions.js"
import * as Selection from "./commands/Selection.js"
import * as CommandTable from "./CommandTable.js"
import type { LeaseCommand } from "./leases/LeaseCommand.js"
import * as Levels from "./Levels.js"
import { mix } from "./PseudoRandom.js"
import { endAll } from "./replies/DeferredReply.js"
import type { DeferredReply } from "./replies/DeferredReply.js"
import type { ReplyEncoder } from "./replies/ReplyEncoder.js"
import { isKill } from "./scripts/Trial.js"
import type { Database } from "./store/Database.js"
import { ScriptTable } from "./store/ScriptTable.js"
import type { Store } from "./store/Store.js"
import { placeOf } from "./values/HashOrderedMap.js"

export interface Entry {
  readonly store: Store
  readonly index: number
  /** The feature level of the cluster at this index of the log (raft/FeatureLevel.ts). */
  readonly featureLevel: number
  readonly writer: ReplyEncoder
  readonly costs: EntryBudget
  /** Whether a client of this node waits for the reply. */
  readonly isAsked: boolean
}

/**
 * Applies the command in `bytes`. Never throws. A command that cannot be decoded or executed gets
 * an error reply and changes nothing.
 */
export const applyEntry = (entry: Entry, bytes: Uint8Array): Steps.Steps | void => {
  entry.writer.limitBytes = replyLimitOf(entry)
  return applyCommand(entry, Command.decode(bytes))
}

/** An encoded reply is one array, and V8 has none of twice this length. */
const REPLY_MOST_BYTES = 2 ** 31

/**
 * A reply always has room for all that the entry can take out of the store. If no client waits, it
 * is needed only as far as the table of clients keeps it, which must be the same on all replicas.
 */
const replyLimitOf = ({ isAsked, store }: Entry): number =>
  ClientEntry.REPLY_LIMIT_BYTES +
  (isAsked ? Math.min(REPLY_MOST_BYTES, store.usedBytes + store.shares.replyBytes) : 0)

const applyCommand = (entry: Entry, command: Command.Command | undefined): Steps.Steps | void => {
  const { store, writer } = entry
  if (
    (command?._tag === "Call" || command?._tag === "Transaction") && command.settings !== undefined
  ) {
    const needed = command.settings.audiences === undefined ? Levels.DATA_TYPES : Levels.AUDIENCES
    if (entry.featureLevel < needed) return writer.error(NOT_UNDERSTOOD)
    entry.costs.scripts.settings = command.settings
  }
  if (entry.featureLevel < Levels.DATABASES && Command.leavesDatabase0(command)) {
    return writer.error(NOT_UNDERSTOOD)
  }
  switch (command?._tag) {
    case undefined:
      return writer.error(NOT_UNDERSTOOD)
    case "Time":
      store.advance(command.millis, entry.index)
      return writer.simple("OK")
    case "Memory": {
      const evicted = command.evicted.filter((each) =>
        store.database(each.database ?? 0).evict(each)
      )
      store.limitBytes = command.limitBytes
      return writer.integer(evicted.length)
    }
    case "Verdict":
      return entry.featureLevel < Levels.TRIALS ? writer.error(NOT_UNDERSTOOD) : writer.simple("OK")
    case "Compare":
    case "ResetTime":
      if (entry.featureLevel < Levels.CHECKS) return writer.error(NOT_UNDERSTOOD)
      return command._tag === "Compare" ? writer.simple("OK") : resetTime(entry, command.millis)
    case "Call":
      if (entry.featureLevel >= Levels.TRIALS && isKill(command.words)) return writer.simple("OK")
      if (store.isFull && needsMemory(findWellFormed(entry, command.words))) {
        return writer.error(OUT_OF_MEMORY)
      }
      return run(entry, store.database(command.database ?? 0), command.words)
    case "Transaction":
      return transact(entry, command)
    case "TakeLease":
    case "RenewLeases":
    case "EndLeases":
    case "Guarded":
      return entry.featureLevel < Levels.LEASES
        ? writer.error(NOT_UNDERSTOOD)
        : applyLease(entry, command)
    case "EndClaims":
      return entry.featureLevel < Levels.CLAIMS_END_BY_PREFIX
        ? writer.error(NOT_UNDERSTOOD)
        : applyLease(entry, command)
    case "Fill":
      return entry.featureLevel < Levels.TAGS
        ? writer.error(NOT_UNDERSTOOD)
        : applyLease(entry, command)
    case "OpenClient":
    case "Once":
    case "CloseClient":
    case "EndClients":
      return entry.featureLevel < Levels.CLIENTS
        ? writer.error(NOT_UNDERSTOOD)
        : ClientEntry.apply(entry, command, applyCommand)
  }
}

function* resetTime({ index, store, writer }: Entry, millis: number): Steps.Steps {
  const aheadMillis = store.timeMillis - millis
  if (aheadMillis <= 0) return writer.integer(0)
  store.timeResetIndex = index
  // What has expired but is only hidden would come back.
  while (store.nextExpiryMillis <= store.timeMillis) {
    store.advance(store.timeMillis, index)
    yield
  }
  store.timeMillis = millis
  writer.integer(aheadMillis)
}

const applyLease = (entry: Entry, command: LeaseCommand): Steps.Steps | void => {
  const { index, store: { leases }, writer } = entry
  switch (command._tag) {
    case "TakeLease": {
      const token = leases.take(command, index)
      if (token === "NotFree") return writer.nil()
      return token === "Full" ? writer.error(TOO_MANY_LEASES) : writer.integer(token)
    }
    case "RenewLeases": {
      // Nil tells a holder that it had lost the lease that it has just released.
      const last = command.released.at(-1)
      const hadEnded = last !== undefined && leases.find(command.process, last) === undefined
      leases.renew(command, index)
      return hadEnded ? writer.nil() : writer.simple("OK")
    }
    case "EndLeases":
      return writer.integer(leases.end(command.overdue))
    case "EndClaims":
      leases.endClaims(command.prefix)
      return writer.simple("OK")
    case "Guarded":
      return leases.isHeld(command.name, command.token)
        ? applyEntry(entry, command.command)
        : writer.error(LEASE_LOST)
    case "Fill":
      if (!Filling.isCurrent(entry.store, command)) return writer.error(LEASE_LOST)
      if (entry.store.isFull) return writer.error(OUT_OF_MEMORY)
      Filling.fill(entry.store, command)
      return writer.simple("OK")
  }
}

function* transact(entry: Entry, transaction: Command.Transaction): Steps.Steps {
  const { store, writer } = entry
  const { hasScripts, mayOutgrow, refusal } = yield* examine(entry, transaction)
  if (refusal === OUT_OF_MEMORY) return writer.error(`${DISCARDED} ${OUT_OF_MEMORY}`)
  const hasChanged = ({ database = 0, key, revision }: Command.Watched): boolean =>
    store.database(database).revision(key) !== revision
  if (transaction.watched.some(hasChanged)) return writer.nilArray()
  if (refusal !== undefined) return writer.error(refusal.replace(/^ERR/, DISCARDED))
  if (!mayOutgrow) return void (yield* runAll(entry, transaction, false))
  const scripts = hasScripts ? store.scripts.parts() : undefined
  store.beginUndo()
  const isWhole = yield* runAll(entry, transaction, true)
  yield* store.endUndo(isWhole)
  if (isWhole) return
  if (scripts !== undefined) store.scripts = ScriptTable.fromParts(store.limits, scripts)
  writer.error(`${DISCARDED} ${OUT_OF_MEMORY}`)
}

/** Returns false, and has replied nothing, if it has stopped at a write that stores too much. */
function* runAll(
  entry: Entry,
  { calls, database: first = 0 }: Command.Transaction,
  mayStop: boolean
): Steps.StepsTo<boolean> {
  const { store, writer } = entry
  const deferred: Array<DeferredReply> = []
  store.deferred = deferred
  writer.transaction(calls.length, store.limits.gatheredBytes, deferred)
  let database = store.database(first)
  let at = 0
  for (const words of calls) {
    writer.lastError = undefined
    const selected = Selection.selectedBy(words, database)
    const steps = selected === undefined ? run(entry, database, words, at) : writer.simple("OK")
    if (steps !== undefined) yield* steps
    if (mayStop && writer.lastError === OUT_OF_MEMORY && find(entry, words)?.growth !== undefined) {
      endAll(deferred.splice(0))
      writer.forget()
      return false
    }
    database = selected ?? database
    if (++at % store.limits.callsAtOnce === 0) yield
  }
  return true
}

/** What is known of a transaction before its first request is executed. */
interface Prospect {
  /** The error, if the whole transaction is refused. */
  refusal: string | undefined
  /** Whether a write may turn out to store too much (commands/Growth.ts). */
  mayOutgrow: boolean
  hasScripts: boolean
}

function* examine(entry: Entry, transaction: Command.Transaction): Steps.StepsTo<Prospect> {
  const { costs, store } = entry
  const prospect: Prospect = { refusal: undefined, mayOutgrow: false, hasScripts: false }
  let database = store.database(transaction.database ?? 0)
  let passed = 0
  for (const words of transaction.calls) {
    database = Selection.selectedBy(words, database) ?? database
    const command = findWellFormed(entry, words)
    if (store.isFull && needsMemory(command)) return { ...prospect, refusal: OUT_OF_MEMORY }
    if (command?.kind === "Write") {
      prospect.refusal ??= costs.expects(database, command, words) ? undefined : WRITES_TOO_MUCH
    }
    prospect.mayOutgrow ||= command?.growth !== undefined && Growth.isLimited(store)
    prospect.hasScripts ||= command?.group === "scripting"
    if (++passed % store.limits.callsAtOnce === 0) yield
  }
  return prospect
}

/**
 * Looks up the command of a request. Returns undefined if the command is unknown or needs a higher
 * feature level than the cluster has. Older nodes may not know such a command, so no replica may
 * execute it.
 */
const find = ({ featureLevel }: Entry, words: Command.Words): DataCommand | undefined => {
  const command = CommandTable.find(words)
  return featureLevel >= (command?.featureLevel ?? 0) ? command : undefined
}

/** Like `find`, but also undefined if the number of arguments is wrong. */
const findWellFormed = (entry: Entry, words: Command.Words): DataCommand | undefined => {
  const command = find(entry, words)
  return command !== undefined && fitsAt(entry.featureLevel, command, words) ? command : undefined
}

/** Whether the command may need more memory. A full store refuses such commands. */
const needsMemory = (command: DataCommand | undefined): boolean =>
  command?.flags.includes("denyoom") === true

/**
 * Executes one request. `at` is the position of the request in its transaction. The seed for random
 * choices includes it, so that equal requests of a transaction can choose differently.
 */
const run = (
  entry: Entry,
  store: Database,
  words: Command.Words,
  at?: number
): Steps.Steps | void => {
  const { costs, featureLevel, index, writer } = entry
  const command = find(entry, words)
  if (command === undefined) return writer.error(NOT_UNDERSTOOD)
  if (!fitsAt(featureLevel, command, words)) return writer.error(wrongArity(command.name))
  const bytes = command.work?.(words, store) ?? 0
  const refusal = costs.refusal(store, command, words, bytes)
  if (refusal !== undefined) return writer.error(refusal)
  if (command.edits !== true && featureLevel >= Levels.EDITS_END_BY_NAME) {
    store.edited.endEdits(namesKeys(command) ? words : undefined)
  }
  const context = {
    store,
    index,
    featureLevel,
    reply: writer,
    draw: drawOfWrite(index, at),
    scripts: costs.scripts
  }
  if (command.kind !== "Read") {
    const steps = command.run(words, context)
    return bytes > store.limits.copiedAtOnceBytes ? Steps.andRest(steps) : steps
  }
  const draw = placeOf(at === undefined ? String(index) : `${index} ${at}`)
  // Execute the read on every replica, even where no client waits for the reply. All replicas must
  // refuse the same writes, and a read can cause a refusal: reading a long string freezes it
  // (`Database.freeze`), so the next edit, such as SETBIT, must copy the string. That edit is
  // refused if it exceeds the log entry's limit on copied bytes (commands/EntryBudget.ts).
  return read(command, words, bytes, { ...context, draw }, writer)
}

/** Unlike the seed of a read, this one needs no string: few writes use it, but all pay for it. */
const drawOfWrite = (index: number, at = 0): number => mix(mix(index) + at)

export const NOT_UNDERSTOOD = "ERR command not understood: it comes from a newer version. " +
  "Upgrade every node to that version"
export const LEASE_LOST = "ERR the lease has ended, and the request was not carried out"
export const TOO_MANY_LEASES = "ERR too many processes hold leases or wait for them"
const DISCARDED = "EXECABORT Transaction discarded because of:"
