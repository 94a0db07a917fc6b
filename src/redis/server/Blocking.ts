/**
 * A blocking command on a connection: makes it a waiter of the node (access/waiters/Waiters.ts),
 * and turns the end of the wait into a reply.
 */
import type * as Waiters from "../../access/waiters/Waiters.ts"
import { canMakeRoom } from "../../kv/store/Eviction.ts"
import * as Authorization from "../acl/Authorization.ts"
import type { Client, Read, Server, WriteReply } from "../commands/Command.ts"
import { keysOf } from "../commands/DataCommands.ts"
import type { Outcome } from "./PendingReply.ts"
import type { WaitRequest } from "./Request.ts"

export interface Host {
  readonly client: Client
  readonly server: Server
  /** Whether the server will close the connection anyway (`Connection.dismiss`). */
  readonly isDismissed: () => boolean
  /** Makes the connection close after the reply, without starting further requests. */
  readonly close: () => void
  /** Called once. `busyMillis` is how long the request has taken, apart from waiting. */
  readonly resolve: (outcome: Outcome, busyMillis: number) => void
}

const computed = (write: WriteReply): Outcome => ({ _tag: "Computed", write })

const UNANSWERED = computed(() => {})

/** Begins the wait. Until it ends, `client.blocked` is set. */
export const begin = ({ plan: { command, pop, wait }, words }: WaitRequest, host: Host): void => {
  const { client, server } = host
  /** The outcome if the wait ends with nothing. */
  let ending = computed((out) => out.nilArray())
  let giveUp = (): void => {}
  const end = (outcome: Outcome): void => {
    if (ending !== UNANSWERED) ending = outcome
    giveUp()
  }
  const unblock = (error?: string): void =>
    end(error === undefined ? ending : computed((out) => out.error(error)))
  const outcomeOf = (outcome: Waiters.Outcome): Outcome => {
    if (outcome._tag === "Ready") return read(command as Read, outcome.words, host)
    if (outcome._tag === "Nothing") {
      if (ending === UNANSWERED) host.close()
      return ending
    }
    if (outcome._tag !== "Refused" || outcome.reason === "Overloaded") return outcome
    // The client must wait at another node. Workers exit on an error, but connect again after this.
    if (!host.isDismissed()) host.close()
    return UNANSWERED
  }
  client.blocked = {
    unblock,
    leave: () => end(UNANSWERED),
    authorize: () => {
      const refusal = Authorization.refusalOf(client, command, words)
      if (refusal !== undefined) unblock(refusal)
    }
  }
  // As in Redis, a full store refuses BLMOVE at once, and not only when an item has come.
  const isRefused = server.store.isFull && command.flags.includes("denyoom") &&
    !canMakeRoom(server.store)
  const { database } = client
  const request = {
    command,
    words,
    database,
    pop,
    wait: isRefused ? { ...wait, runsAtOnce: true } : wait
  }
  giveUp = server.waiters.add(request, (outcome, busyMillis) => {
    client.blocked = undefined
    host.resolve(outcomeOf(outcome), busyMillis)
  })
}

const read = (command: Read, words: WaitRequest["words"], { client, server }: Host): Outcome => {
  const { give } = command.runEarly!(words, client, server)
  if (client.caching !== undefined) server.tracking.read(client, keysOf(command, words))
  return { _tag: "Computed", write: give }
}
