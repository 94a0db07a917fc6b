/**
 * Applies a transaction. As in Redis, a request that fails by itself, such as one for a key of the
 * wrong type, does not affect the others. But if a request exceeds a limit that Redis does not have
 * (`ofLimit`), the whole transaction is undone. Only replicated state decides that: a reply that
 * this node has no memory for is dropped, and the writes stay.
 *
 * Below `Levels.WHOLE_TRANSACTIONS`, the cost is estimated beforehand, and only a write that stores
 * too much undoes the others.
 */
import type * as Steps from "../base/Steps.ts"
import type { Transaction, Watched, Words } from "../contract/Command.ts"
import * as Levels from "../contract/Levels.ts"
import type { DeferredReply } from "../contract/replies/DeferredReply.ts"
import { endAll } from "../contract/replies/DeferredReply.ts"
import { OUT_OF_MEMORY } from "../contract/replies/ErrorTexts.ts"
import { little } from "./commands/CommandCost.ts"
import type { DataCommand } from "./commands/DataCommand.ts"
import { WRITES_TOO_MUCH } from "./commands/EntryBudget.ts"
import * as Growth from "./commands/Growth.ts"
import * as Selection from "./commands/Selection.ts"
import type { Entry } from "./Request.ts"
import { find, findWellFormed, needsMemory, run } from "./Request.ts"
import { guardOf, needsLog } from "./store/Guard.ts"
import { ScriptTable } from "./store/ScriptTable.ts"

const discarded = (error: string): string =>
  `EXECABORT Transaction discarded because of: ${error.replace(/^ERR /, "")}`

export function* transact(entry: Entry, transaction: Transaction): Steps.Steps {
  const { store, writer } = entry
  const { hasScripts, mayExceed, refusal } = yield* examine(entry, transaction)
  if (refusal === OUT_OF_MEMORY) return writer.error(discarded(refusal))
  const hasChanged = ({ database = 0, key, revision }: Watched): boolean =>
    store.database(database).revision(key) !== revision
  if (transaction.watched.some(hasChanged)) return writer.nilArray()
  // Only a transaction whose condition fails ends in a dry run (DryRun.ts).
  if (guardOf(store) !== undefined) needsLog()
  if (refusal !== undefined) return writer.error(discarded(refusal))
  if (!mayExceed) return void (yield* runAll(entry, transaction, false))
  const scripts = hasScripts ? store.scripts.parts() : undefined
  store.beginUndo()
  const error = yield* runAll(entry, transaction, true)
  yield* store.endUndo(error === undefined)
  if (error === undefined) return
  if (scripts !== undefined) store.scripts = ScriptTable.fromParts(store.limits, scripts)
  writer.error(discarded(error))
}

/** Returns an error, and has replied nothing, if it has stopped at a limit. */
function* runAll(
  entry: Entry,
  { calls, database: first = 0 }: Transaction,
  mayStop: boolean
): Steps.StepsTo<string | undefined> {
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
    const error = mayStop ? exceededBy(entry, words) : undefined
    if (error !== undefined) {
      endAll(deferred.splice(0))
      writer.forget()
      return error
    }
    database = selected ?? database
    if (++at % store.limits.callsAtOnce === 0) yield
  }
  return undefined
}

/** The error with which the request that has just run undoes its transaction, if it does. */
const exceededBy = (entry: Entry, words: Words): string | undefined => {
  const { costs, featureLevel, writer } = entry
  // Replicas agree on why a script was stopped, but not on how far it got.
  if (featureLevel >= Levels.WHOLE_TRANSACTIONS) return costs.scripts.stop ?? costs.exceeded
  const hasOutgrown = writer.lastError === OUT_OF_MEMORY && find(entry, words)?.growth !== undefined
  return hasOutgrown ? OUT_OF_MEMORY : undefined
}

/** What is known of a transaction before its first request is executed. */
interface Prospect {
  /** The error, if the whole transaction is refused. */
  refusal: string | undefined
  /** Whether it may have to be undone. Most cannot, and save the time and the memory for that. */
  mayExceed: boolean
  hasScripts: boolean
}

const hasCost = ({ work }: DataCommand): boolean => work !== undefined && work !== little

/** Whether `ofLimit` can apply to a command that is not a read. */
const hasLimits = (command: DataCommand): boolean =>
  hasCost(command) || command.hasLimit === true || command.group === "stream" ||
  command.group === "scripting"

function* examine(entry: Entry, transaction: Transaction): Steps.StepsTo<Prospect> {
  const { costs, featureLevel, store } = entry
  const { callsAtOnce, lookedAtOnceBytes, lookedBytes } = store.limits
  const prospect: Prospect = { refusal: undefined, mayExceed: false, hasScripts: false }
  let database = store.database(transaction.database ?? 0)
  let [passed, mostLookedBytes] = [0, 0]
  for (const words of transaction.calls) {
    if (++passed % callsAtOnce === 0) yield
    database = Selection.selectedBy(words, database) ?? database
    const command = findWellFormed(entry, words)
    if (command === undefined) continue
    if (store.isFull && needsMemory(command)) return { ...prospect, refusal: OUT_OF_MEMORY }
    prospect.hasScripts ||= command.group === "scripting"
    if (featureLevel < Levels.WHOLE_TRANSACTIONS) {
      if (command.kind === "Write") {
        prospect.refusal ??= costs.expects(database, command, words) ? undefined : WRITES_TOO_MUCH
      }
      prospect.mayExceed ||= command.growth !== undefined && Growth.isLimited(store)
    } else if (command.kind !== "Read") prospect.mayExceed ||= hasLimits(command)
    else if (hasCost(command)) {
      prospect.mayExceed ||= (mostLookedBytes += lookedAtOnceBytes) > lookedBytes
    }
  }
  return prospect
}
