/**
 * Parses and formats the list of members with their addresses, as written on the command line:
 * `n1=10.0.0.1:7101,n2=10.0.0.2:7101,n3=[::1]:7101`.
 */
import { Result } from "effect"
import type { NewMember, NodeId } from "../raft/Event.ts"

/** A member of the cluster, and the address at which the other members connect to it. */
export interface Member {
  readonly id: NodeId
  readonly host: string
  readonly port: number
}

/**
 * Maximum number of members. Larger clusters only become slower, because every write waits for a
 * majority.
 */
export const MEMBERS_LIMIT = 9

const ID = /^[A-Za-z0-9][A-Za-z0-9_.-]{0,63}$/

export const isId = (text: string): boolean => ID.test(text)

export const PORT_LIMIT = 65_535

/**
 * Parses `host:port`, with an IPv6 address in brackets. It may begin with `redis://` or `tcp://`.
 * A failure is an error message.
 */
export const parseAddress = (
  given: string
): Result.Result<{ readonly host: string; readonly port: number }, string> => {
  const text = given.trim().replace(/^(redis|tcp):\/\//i, "")
  const colon = text.lastIndexOf(":")
  const host = text.slice(0, colon).replace(/ $/, "").replace(/^\[(.*)\]$/, "$1")
  const port = Number(text.slice(colon + 1))
  if (colon < 1 || host === "" || text.endsWith(":")) {
    return Result.fail(`"${text}" is not host:port`)
  }
  if (!Number.isInteger(port) || port < 0 || port > PORT_LIMIT) {
    return Result.fail(`"${text}": the port must be a whole number from 0 to ${PORT_LIMIT}`)
  }
  return Result.succeed({ host, port })
}

export const formatAddress = ({ host, port }: { host: string; port: number }): string =>
  host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`

/** Parses `id=host:port`. A failure is an error message. */
export const parseMember = (text: string): Result.Result<Member, string> => {
  const equals = text.indexOf("=")
  if (equals < 1) return Result.fail(`"${text}" is not id=host:port`)
  const id = text.slice(0, equals).trim()
  if (!ID.test(id)) {
    return Result.fail(
      `"${id}" is not a valid node id: use up to 64 letters, digits, "_", "." and "-", and ` +
        "begin with a letter or digit"
    )
  }
  return Result.map(parseAddress(text.slice(equals + 1)), (address) => ({ id, ...address }))
}

/** A comma, a semicolon, a line break, or spaces after a port. */
const SEPARATOR = /[,;\n]|(?<=:\d+)\s+/

/** Splits a list of members or addresses. */
export const split = (text: string): ReadonlyArray<string> =>
  text.split(SEPARATOR).map((each) => each.trim()).filter((each) => each !== "")

/** Parses a list of members. Keeps their order. */
export const parse = (text: string): Result.Result<ReadonlyArray<Member>, string> => {
  const listed = split(text)
  return Result.flatMap(
    Result.all((listed.length > 0 ? listed : [text]).map(parseMember)),
    validate
  )
}

/** Rejects duplicate ids, duplicate addresses and more than `MEMBERS_LIMIT` members. */
export const validate = (
  members: ReadonlyArray<Member>
): Result.Result<ReadonlyArray<Member>, string> => {
  if (members.length > MEMBERS_LIMIT) {
    return Result.fail(`${members.length} members are too many: the limit is ${MEMBERS_LIMIT}`)
  }
  const seen = new Set<string>()
  for (const member of members) {
    for (const name of [member.id, formatAddress(member)]) {
      if (seen.has(name)) return Result.fail(`${name} is listed twice`)
      seen.add(name)
    }
  }
  return Result.succeed(members)
}

/** Formats members as the comma-separated list that `parse` reads. */
export const format = (members: ReadonlyArray<Member>): string =>
  members.map((member) => `${member.id}=${formatAddress(member)}`).join(",")

export const addressesOf = (members: ReadonlyArray<Member>): Readonly<Record<NodeId, string>> =>
  Object.fromEntries(members.map((member) => [member.id, formatAddress(member)]))

export const toNew = (member: Member): NewMember => ({
  id: member.id,
  address: formatAddress(member)
})

/** Why nodes with empty logs elect no leader (raft/election/Election.ts), and what to do. */
export const NEEDS_FOUNDERS =
  "A new cluster needs all its members for its first election, so start them all with the same " +
  "--peers. If the cluster is not new, data folders are missing: see " +
  "docs/recovery.md#a-lost-data-folder. If it has never served a request and a member or its " +
  "folder is lost, start all nodes with empty folders"
