/** Lets operators see the calls of `connect` as Accounting.ts lets them see commands. */
import type { Told } from "../../connect/Protocol.ts"
import type { Account } from "../../connect/server/ClientConnection.ts"
import * as Command from "../../contract/Command.ts"
import type { Client, Server, Words } from "../commands/Command.ts"
import type { Shown } from "../state/SlowLog.ts"
import { REFUSALS, UNKNOWN_OUTCOME } from "./Refusals.ts"

const [MULTI, EXEC] = [Command.words("MULTI"), Command.words("EXEC")]

const failureOf = (told: Told | undefined): string | undefined => {
  if (told?._tag === "Refused") return REFUSALS[told.reason]
  if (told?._tag === "UnknownOutcome") return UNKNOWN_OUTCOME
  return told?._tag === "Rejected" ? told.message : undefined
}

/** Of a transaction, EXEC has the duration and the error, as for a Redis client. */
export const of = (client: Client, server: Server): Account => (calls) => {
  const { loop, monitors, slowLog, stats, totals } = server
  const sinceMillis = loop.monotonicMillis()
  const all = calls.length > 1 ? [MULTI, ...calls, EXEC] : calls
  let last: { readonly command: Shown; readonly words: Words } | undefined
  for (const words of all) {
    const command = server.find(words)
    if (typeof command === "string") continue
    if (last !== undefined) stats.answered(last.command.name, 0, false)
    last = { command, words }
    totals.commands++
    monitors.show(command, words, client)
  }
  return (told, error = failureOf(told)) => {
    if (error !== undefined) {
      totals.errors++
      stats.countError(error)
    }
    if (last === undefined) return
    const { name } = last.command
    client.command = name
    if (told?._tag === "Rejected") return stats.rejected(name)
    const tookMillis = loop.monotonicMillis() - sinceMillis
    stats.answered(name, Math.round(tookMillis * 1_000), error !== undefined)
    if (tookMillis >= slowLog.limitMillis) slowLog.add(last, undefined, client, tookMillis)
  }
}
