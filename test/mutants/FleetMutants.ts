/**
 * Bugs in the table of clients, the client and `cached`. They show in the application "clients".
 */
import type { Mutant } from "./Mutant.ts"

const own = (id: string, title: string, file: string, find: string, replace: string): Mutant => ({
  id,
  title,
  source: "analysis",
  application: "clients",
  file,
  find,
  replace
})

export const mutants: ReadonlyArray<Mutant> = [
  own(
    "E01",
    "The last write of a client is applied again when it is repeated",
    "kv/clients/ClientEntry.ts",
    "if (write.sequence <= row.sequence) {",
    "if (write.sequence < row.sequence) {"
  ),
  own(
    "E02",
    "A repeated write gets the outcome of the client's latest write",
    "kv/clients/ClientEntry.ts",
    "row.outcomes.get(write.sequence)",
    "row.outcomes.get(row.sequence)"
  ),
  own(
    "E03",
    "The row of a vanished client stays while it keeps an outcome",
    "kv/clients/ClientEntry.ts",
    "if (row?.lastIndex === lastIndex && ",
    "if (row?.lastIndex === lastIndex && row.outcomes.size === 0 && "
  ),
  own(
    "E04",
    "A snapshot does not restore the sequence number of a client",
    "kv/clients/ClientTable.ts",
    "{ id, secret, idleMillis, lastIndex, sequence, answered, outcomes }",
    "{ id, secret, idleMillis, lastIndex, sequence: answered, answered, outcomes }"
  ),
  own(
    "E05",
    "A write that was sent is reported as refused at its deadline",
    "connect/client/Writes.ts",
    "write.copies === 0 ? outcome : UNKNOWN",
    "outcome"
  ),
  own(
    "E07",
    "A client forgets the highest index that it has seen",
    "connect/client/Failover.ts",
    "if (this.#isReady && index > this.#seen) this.#seen = index",
    "this.#seen = 0"
  ),
  own(
    "E08",
    "A client waits for ever for a node that is silent",
    "connect/client/Connection.ts",
    "lasted.silent >= silenceLimitMillis || lasted.stalled >= 2 * silenceLimitMillis",
    "false"
  ),
  own(
    "E06",
    "A client counts on its leases for longer than their TTL",
    "connect/client/Session.ts",
    "this.#failover.welcome?.clockDriftPercent ?? 0",
    "-75"
  ),
  own(
    "E10",
    "A near cache counts the age of a proof from its arrival",
    "connect/client/NearCache.ts",
    "this.#proof = { ...sent, nodeMillis }",
    "this.#proof = { millis: this.#deps.nowMillis(), wallMillis: this.#deps.wallMillis(), nodeMillis }"
  ),
  own(
    "E11",
    "A near cache answers without a recent proof",
    "connect/client/NearCache.ts",
    "    if (ageMillis > this.#maxAgeMillis) return undefined\n",
    ""
  ),
  own(
    "E14",
    "Invalidations wait for the next fetch",
    "connect/server/Invalidations.ts",
    "    this.#keys.push(key)\n    this.#trackers.due.add(this)\n",
    "    this.#keys.push(key)\n"
  ),
  own(
    "E15",
    "A resumed subscription repeats the messages of its last entry",
    "kv/store/MessageHistory.ts",
    ".slice(count)",
    ""
  ),
  own(
    "E16",
    "A node that has loaded a snapshot claims to have all messages",
    "kv/store/MessageHistory.ts",
    "    if (index <= this.#forgottenIndex) return undefined\n",
    ""
  ),
  own(
    "E17",
    "A subscription advances its position before the node has sent what it missed",
    "connect/client/Subscriptions.ts",
    "if (isLive && index >",
    "if ((isLive || position) && index >"
  ),
  own(
    "E30",
    "A value is stored although its tag was invalidated during the load",
    "kv/commands/Filling.ts",
    "leases.deletedTags.hasSince(tag, token, featureLevel)",
    "leases.deletedTags.hasSince(tag, Infinity, featureLevel)"
  ),
  own(
    "E31",
    "The latest claim misses the invalidation of a tag",
    "kv/leases/Tags.ts",
    "?? 0) >= token",
    "?? 0) > token"
  ),
  own(
    "E32",
    "A value with tags is stored although its key was invalidated",
    "kv/commands/Filling.ts",
    "leases.isHeld(claimOf(key), token) &&\n",
    ""
  ),
  own(
    "E34",
    "A value whose tag is missing counts as a hit",
    "contract/Envelope.ts",
    "if (tag === undefined) return false",
    "if (tag === undefined) return true"
  ),
  own(
    "E35",
    "A direct hit ignores its tags",
    "cache/cached/loader/Lookups.ts",
    " && Envelope.isValid(envelope, tags)",
    ""
  ),
  own(
    "E36",
    "A value that was not stored goes to callers that came during its load",
    "cache/cached/loader/Flights.ts",
    "isCurrent ? asked.arrival : began",
    "isCurrent ? asked.arrival : this.arrivals"
  ),
  own(
    "E37",
    "A snapshot does not restore the tags that were invalidated during loads",
    "kv/leases/LeaseSnapshot.ts",
    "    leases.deletedTags.load(reader)\n",
    ""
  ),
  own(
    "E38",
    "The callers that a load cannot serve get no other",
    "cache/cached/loader/Flights.ts",
    "    this.#provideAll(queue)\n    this.#review([queue])\n",
    "    this.#review([queue])\n"
  ),
  own(
    "E39",
    "The tags that are read with a value are not tracked for a near cache",
    "connect/server/ClientConnection.ts",
    "keys.concat(tags.map(({ key }) => key))",
    "keys"
  ),
  own(
    "E40",
    "A process takes hits that its unsent invalidations concern",
    "cache/cached/loader/Lookups.ts",
    "this.#cluster.unsent.concerns(prefix, key, head.tags)",
    "false"
  ),
  own(
    "E41",
    "An invalidation counts as delivered when its repetition fails",
    "cache/cached/loader/Unsent.ts",
    `result.failure._tag !== "Invalid"`,
    "false"
  ),
  own(
    "E43",
    "A cache is cleared, but its running loads are stored",
    "cache/keys/PrefixKeys.ts",
    `Command.encode({ _tag: "EndClaims", prefix })`,
    `Command.encode({ _tag: "EndClaims", prefix: "none" })`
  ),
  own(
    "E44",
    "A refresh takes the result of a load that began before it",
    "cache/cached/loader/CallerQueues.ts",
    "caller.call.isRefresh ? isRefreshed(caller, flight) : caller.arrival <= arrival",
    "caller.arrival <= arrival"
  ),
  own(
    "E45",
    "The result of an aborted load is stored",
    "cache/cached/loader/Loads.ts",
    `if (!this.#end(load, "Abandoned")) return`,
    "if (load.abort !== undefined) return load.abort()"
  ),
  {
    id: "E09",
    title: "A client sends all its unanswered writes to each new node",
    source: "analysis",
    file: "connect/client/Writes.ts",
    find: "this.#congestionWindow = Math.ceil(this.#sent / 2)",
    replace: "this.#congestionWindow = ClientCommand.UNANSWERED_LIMIT",
    test: {
      file: "connect/client/Session.test.ts",
      name: "go to the next node by halves at first, and in full when it has answered"
    }
  },
  {
    id: "E19",
    title: "A client sends a new row the writes that the old one may have applied",
    source: "analysis",
    file: "connect/client/Writes.ts",
    find: "copies === 0 && command !== NO_COMMAND",
    replace: "command !== NO_COMMAND",
    test: {
      file: "connect/client/Session.test.ts",
      name: "are not repeated in a new row if the old one may have applied them"
    }
  },
  own(
    "E46",
    "A load in a database transaction is shared and stored",
    "cache/cached/loader/Flights.ts",
    "const place = caller.call.isPrivate",
    "const place = false"
  ),
  {
    id: "E47",
    title: "A refresh leaves the old value if the cluster is unavailable",
    source: "analysis",
    file: "cache/cached/loader/Flight.ts",
    find: "...late, ...invalidation(state), serve",
    replace: "...late, serve",
    test: {
      file: "promise/RefreshRemoval.medium.test.ts",
      name: "if the cluster goes down before its load, with ifUnavailable: load"
    }
  },
  {
    id: "E48",
    title: "close releases a lease while its work still runs",
    source: "raftcache 9fb5ae20",
    file: "cache/locks/Lease.ts",
    find: "leaseWork.begin(held)",
    replace: "",
    test: {
      file: "promise/ClosingWork.medium.test.ts",
      name: "a singleton never runs twice while its processes are replaced"
    }
  }
]
