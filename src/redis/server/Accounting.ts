/** Lets operators see a request: in the metrics of INFO, in MONITOR and in the slow log. */
import type { Client, Runnable, Server, Words } from "../commands/Command.ts"
import * as ClientLink from "./ClientLink.ts"
import * as Requests from "./Request.ts"
import type { Waiting } from "./UnansweredRequests.ts"

/** The link accounts for the requests within a batch instead. */
const isBatch = (name: string | undefined, words: Words): boolean =>
  name === ClientLink.command.name && words.length > 2

export const received = (command: Runnable, words: Words, client: Client, server: Server): void => {
  if (isBatch(command.name, words)) return
  server.totals.commands++
  server.monitors.show(command, words, client)
}

export const answered = (
  { name, request }: Waiting,
  tookMillis: number,
  hasFailed: boolean,
  client: Client,
  { slowLog, stats }: Server
): void => {
  if (!hasFailed && isBatch(name, request.words)) return
  if (name !== undefined) {
    if (request.isRejected) stats.rejected(name)
    else stats.answered(name, Math.round(tookMillis * 1_000), hasFailed)
  }
  if (tookMillis >= slowLog.limitMillis) {
    slowLog.add(request, Requests.encodedOf(request), client, tookMillis)
  }
}
