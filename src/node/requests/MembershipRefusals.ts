/** Messages for operators that say why a change of the members was refused. */
import type { MembershipRefusal } from "../../raft/Action.js"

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
