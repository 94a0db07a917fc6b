/** Messages for operators that say why a change of the members was refused. */
import type { MembershipRefusal } from "../../raft/Action.ts"
import { MEMBERS_LIMIT } from "../../service/Members.ts"
import type { Membership } from "../Node.ts"
import type { Change } from "./Memberships.ts"

/** Whether the same request may succeed a moment later. */
export const isTemporary = (why: MembershipRefusal): boolean =>
  why === "NotReady" || why === "UnderWay"

/** The message for a refusal. `members` are the current members. */
export const describe = (why: MembershipRefusal, members: ReadonlyArray<string>): string =>
  texts[why](members.join(", "))

const texts: Readonly<Record<MembershipRefusal, (members: string) => string>> = {
  NotReady: () => "the leader is new, or is changing a setting of the cluster. Try again",
  UnderWay: () =>
    "another change of the members is not complete yet. Wait for it, or cancel it by removing " +
    "the members that it adds",
  NotExpected: () =>
    "the request expects an outdated list of members. List the members, and try again",
  AlreadyMember: (members) =>
    `a node to add is already a member, or is given twice: members are ${members}`,
  NotMember: (members) => `a node to remove is not a member: members are ${members}`,
  NoVoterLeft: () => "no voting member would be left. Keep at least one voter"
}

/**
 * Checks for mistakes that the Raft core does not detect, because it does not interpret addresses
 * and has no limit of members. Returns the message for a refusal, if any.
 */
export const mistakeIn = ({ add, remove }: Change, { members }: Membership): string | undefined => {
  const stay = members.filter(({ id }) => !remove.includes(id))
  for (const { address, id } of add) {
    const holder = stay.find((member) => member.address === address && member.id !== id)
    if (holder !== undefined) return `${address} is already the address of ${holder.id}`
  }
  const added = add.filter(({ id }) => !members.some((member) => member.id === id))
  const count = stay.length + added.length
  return count > MEMBERS_LIMIT && added.length > 0
    ? `${count} members are too many: the limit is ${MEMBERS_LIMIT}`
    : undefined
}
