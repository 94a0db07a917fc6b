/**
 * `RAFT MEMBERS`, `ADD`, `REMOVE`, `REPLACE`: show and change the members of the cluster through
 * any of its nodes. The leader carries out a change, whichever node receives the command.
 */
import { Result } from "effect"
import * as TypedText from "../../live/options/TypedText.ts"
import * as HostName from "../../live/tcp/HostName.ts"
import type { Membership, MembershipOutcome, Refused, Status } from "../../node/Node.ts"
import * as MembershipRefusals from "../../node/requests/MembershipRefusals.ts"
import type { Change } from "../../node/requests/Memberships.ts"
import type { NewMember } from "../../raft/Event.ts"
import * as Members from "../../service/Members.ts"
import type { Writer } from "../../wire/RespReply.ts"
import type { RedisCommand, Run, Server, Words, WriteReply } from "./Command.ts"
import { concealing, entriesOf, matches, NOT_AN_INTEGER, SYNTAX_ERROR, textOf } from "./Command.ts"

const members: Run = (_words, out, _client, server) => {
  const status = server.status()
  const { index, isJoint, members } = status.membership
  out.map(5)
  out.text("index")
  out.integer(index)
  out.text("joint")
  out.integer(isJoint ? 1 : 0)
  out.text("cluster_id")
  out.text(status.clusterId)
  out.text("leader_id")
  out.text(status.leader ?? "")
  out.text("members")
  out.array(members.length)
  for (const member of members) writeMember(member, status, out)
}

const writeMember = (
  { address, behind, id, role }: Membership["members"][number],
  { connected }: Status,
  out: Writer
): void => {
  out.map(5)
  out.text("id")
  out.text(id)
  out.text("address")
  out.text(address)
  out.text("role")
  out.text(role.toLowerCase())
  out.text("behind")
  if (behind === undefined) out.nil()
  else out.integer(behind)
  out.text("connected")
  out.integer(Number(connected.includes(id)))
}

const refusals: Readonly<Record<Refused["reason"], string>> = {
  NoLeader: "CLUSTERDOWN No Raft leader: the members cannot be changed now. Try again",
  Overloaded: "TRYAGAIN Too many changes are pending: this one was not started. Try again later",
  Behind: "TRYAGAIN This node is behind the other members. Ask another one",
  Stopping: "CLUSTERDOWN This node is stopping. Ask another member"
}

const UNKNOWN = "UNKNOWN the leader did not report the outcome of the change in time. " +
  "See RAFT MEMBERS"

const writeOutcome = (outcome: MembershipOutcome, node: Status, out: Writer): void => {
  switch (outcome._tag) {
    case "MembershipChanged":
      return out.integer(outcome.index)
    case "ChangeRefused": {
      const code = MembershipRefusals.isTemporary(outcome.why) ? "TRYAGAIN" : "ERR"
      return out.error(`${code} ${MembershipRefusals.describe(outcome.why, node.members)}`)
    }
    case "Refused":
      return out.error(refusals[outcome.reason])
    case "UnknownOutcome":
      return out.error(UNKNOWN)
  }
}

/** Parses the arguments after the subcommand into a change, or returns the error to reply. */
type Read = (words: Words) => Change | string

/**
 * Returns the arguments before the keyword (`REMOVE` or `EXPECT`) and those after it. The second
 * list is undefined if the keyword is missing.
 */
const splitAt = (words: Words, keyword: string): readonly [Words, Words | undefined] => {
  const at = words.findIndex((word) => matches(word, keyword))
  return at < 0 ? [words, undefined] : [words.slice(0, at), words.slice(at + 1)]
}

const readExpected = (words: Words | undefined): number | undefined | string => {
  if (words === undefined) return undefined
  if (words.length !== 1) return SYNTAX_ERROR
  const text = textOf(words[0]!)
  return /^\d+$/.test(text) && Number.isSafeInteger(Number(text)) ? Number(text) : NOT_AN_INTEGER
}

const change = (
  added: Words,
  removed: Words,
  expectedWords: Words | undefined
): Change | string => {
  const expected = readExpected(expectedWords)
  if (typeof expected === "string") return expected
  const add: Array<NewMember> = []
  for (const word of added) {
    const member = Members.parseMember(textOf(word))
    if (Result.isFailure(member)) return `ERR ${TypedText.conceal(member.failure)}`
    if (!HostName.isValid(member.success.host)) {
      return `ERR the host of ${member.success.id} is neither a name nor an IP address`
    }
    add.push(Members.toNew(member.success))
  }
  return { add, remove: removed.map(textOf), expected }
}

const readAdd: Read = (words) => {
  const [rest, expected] = splitAt(words, "expect")
  const [added, removed = []] = splitAt(rest, "remove")
  return added.length === 0 ? SYNTAX_ERROR : change(added, removed, expected)
}

const readRemove: Read = (words) => {
  const [removed, expected] = splitAt(words, "expect")
  return removed.length === 0 ? SYNTAX_ERROR : change([], removed, expected)
}

const readReplace: Read = ([old, added, ...rest]) =>
  old === undefined || added === undefined || rest.length > 0
    ? SYNTAX_ERROR
    : change([added], [old], undefined)

/** A URL with a password may be given in the place of an address. */
const WITH_ADDRESSES = { conceal: concealing((at, words) => textOf(words[at]!).includes("@")) }

const begin =
  (read: Read) =>
  (words: Words, _client: unknown, server: Server, done: (write: WriteReply) => void): void => {
    const requested = read(words.slice(2))
    if (typeof requested === "string") return done((out) => out.error(requested))
    const error = MembershipRefusals.mistakeIn(requested, server.status().membership)
    if (error !== undefined) return done((out) => out.error(`ERR ${error}`))
    server.changeMembers(
      requested,
      (outcome) => done((out) => writeOutcome(outcome, server.status(), out))
    )
  }

const { local, task } = entriesOf({ group: "raft", flags: ["admin"] })

export const subcommands: ReadonlyArray<RedisCommand> = [
  local(
    "raft|members",
    "",
    2,
    "0.1.0",
    members,
    "Returns the members of the cluster as this node knows them.",
    { flags: ["admin", "loading", "stale"] }
  ),
  task(
    "raft|add",
    "id=host:port [id=host:port ...] [REMOVE id [id ...]] [EXPECT index]",
    -3,
    "0.1.0",
    begin(readAdd),
    "Adds members, which vote when they have caught up; returns the new configuration's index.",
    WITH_ADDRESSES
  ),
  task(
    "raft|remove",
    "id [id ...] [EXPECT index]",
    -3,
    "0.1.0",
    begin(readRemove),
    "Removes members; returns the index of the new configuration."
  ),
  task(
    "raft|replace",
    "old-id id=host:port",
    4,
    "0.1.0",
    begin(readReplace),
    "Adds a new member, and removes the old one once the new one has caught up.",
    WITH_ADDRESSES
  )
]
