/**
 * RAFT LINK: carries the messages of `connect` (connect/Protocol.ts) over a connection of the
 * Redis port. Its arguments, joined, are a batch of requests. It has no reply of its own. Batches
 * of replies follow as push messages of one item, whenever the connection has room.
 */
import * as Protocol from "../../connect/Protocol.ts"
import { ClientConnection } from "../../connect/server/ClientConnection.ts"
import * as Members from "../../service/Members.ts"
import type { Writer } from "../../wire/RespReply.ts"
import * as ScriptSettings from "../acl/ScriptSettings.ts"
import type { Client, Local, Run, Server } from "../commands/Command.ts"
import { concealing } from "../commands/Command.ts"
import * as MemberRoles from "../state/MemberRoles.ts"
import * as LinkAccounting from "./LinkAccounting.ts"
import type { Output } from "./Output.ts"

const MALFORMED = "ERR RAFT LINK takes the requests of connect() in the package raftcache"

const open = (client: Client, server: Server): ClientConnection =>
  new ClientConnection(server.node, server.store, {
    onReply: client.wake,
    addresses: () =>
      MemberRoles.all(server, client).filter(MemberRoles.isReachable)
        .map(({ endpoint }) => Members.formatAddress(endpoint)),
    rights: () => client.permissions,
    settings: (scripts) => ScriptSettings.of(client, server, scripts),
    account: LinkAccounting.of(client, server)
  })

/** A client first sends no arguments, to find out whether the server and its user will do. */
const run: Run = (words, out, client, server) => {
  if (words.length === 2) return out.simple("OK")
  const requests = Protocol.unpack(
    words.length === 3 ? words[2]! : new Uint8Array(Buffer.concat(words.slice(2))),
    Protocol.BATCH_LIMIT
  )
  if (requests === undefined) return out.error(MALFORMED)
  client.link ??= open(client, server)
  for (const request of requests) client.link.received(request)
}

export const command: Local = {
  kind: "Local",
  name: "raft|link",
  group: "raft",
  since: "0.2.0",
  arity: -2,
  flags: ["fast", "no_multi"],
  syntax: "[requests ...]",
  summary: "Carries the requests of the function connect() of this package.",
  // So that no further batch starts before the link knows whether it is full.
  isBarrier: true,
  // The requests have the secret by which the client owns its row (contract/ClientCommand.ts).
  conceal: concealing((at) => at > 1),
  run
}

const writeBatch = (replies: ReadonlyArray<Uint8Array>, out: Writer): void => {
  out.push(1)
  out.bulk(Protocol.pack(replies))
}

/** Writes the replies that wait, if there is room. Returns whether there were any. */
export const write = ({ link }: Client, output: Output, out: Writer): boolean => {
  if (link === undefined || !output.hasRoom || output.isWithinReply) return false
  const replies = link.take()
  if (replies.length === 0) return false
  writeBatch(replies, out)
  return true
}

/** An empty batch tells a client on a slow link that a long request is arriving. */
export const showProgress = ({ link, push }: Client): void => {
  if (link !== undefined) push((out) => writeBatch([], out))
}
