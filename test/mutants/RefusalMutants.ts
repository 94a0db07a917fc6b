/** Replies that say "no effect" for a request that has had one. */
import type { Mutant, NamedTest } from "./Mutant.js"

const when = (ending: string): NamedTest => ({
  file: "redis/server/NoEffect.medium.test.ts",
  name: `is refused only without an effect, if its node hears no other node and ${ending}`
})

export const mutants: ReadonlyArray<Mutant> = [
  {
    id: "NE01",
    title: "A server that closes refuses a blocking command whose pop is in the log",
    source: "analysis",
    application: "redis",
    file: "redis/server/UnansweredRequests.ts",
    find: "request.kind !== \"Local\" && request.kind !== \"Read\"",
    replace: "request.kind !== \"Local\" && request.kind !== \"Read\" && request.kind !== \"Wait\"",
    test: when("closes its server")
  },
  {
    id: "NE02",
    title: "A connection that is sent away refuses a blocking command whose pop is in the log",
    source: "analysis",
    application: "redis",
    file: "redis/server/UnansweredRequests.ts",
    find: "if (each.isRead && each",
    replace: "if ((each.isRead || each.request.kind === \"Wait\") && each",
    test: when("sends its clients away")
  },
  {
    id: "NE03",
    title: "A node that stops refuses a transfer that it has sent to the leader",
    source: "analysis",
    file: "node/requests/Transfers.ts",
    find: "answer(isSent ?",
    replace: "answer(isSent && reason !== \"Stopping\" ?",
    test: when("stops")
  },
  {
    id: "NE04",
    title: "A node that stops refuses a change of the members that it has sent to the leader",
    source: "analysis",
    file: "node/requests/Memberships.ts",
    find: "own.isInDoubt || own.sentTo !== undefined",
    replace: "own.isInDoubt || (own.sentTo !== undefined && reason !== \"Stopping\")",
    test: when("stops")
  }
]
