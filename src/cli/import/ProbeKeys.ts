/** Short-lived keys by which an import finds out which cluster a connection leads to. */
import { Effect } from "effect"
import { randomUUID } from "node:crypto"
import { CommandError } from "../CommandError.ts"
import { NO_KEY } from "./Piece.ts"
import type { Server } from "./Server.ts"
import { PAGE_KEYS, scan } from "./Server.ts"
import * as SourceInfo from "./SourceInfo.ts"

const PREFIX = "raftcache:import:"

/** An import that fails or is interrupted leaves its marks to expire. */
const MARK_SECONDS = 60

const LOST = "a cluster has lost the marker key that identifies it during the import. The " +
  "cluster may be full, or be the source. Import into empty clusters, and keep clients away " +
  "from them"

/** PTTL goes through the log, so it sees the mark in any read mode. */
const has = ({ ask }: Server, mark: string): Effect.Effect<boolean, CommandError> =>
  Effect.map(ask("PTTL", mark), (ttl) => ttl !== NO_KEY)

/** Runs `look` while each cluster has the key `mark`, whose value is its position in the list. */
export const during = <A>(
  clusters: ReadonlyArray<Server>,
  look: (mark: string) => Effect.Effect<A, CommandError>
): Effect.Effect<A, CommandError> =>
  Effect.gen(function*() {
    const mark = PREFIX + randomUUID()
    for (const [at, { ask }] of clusters.entries()) {
      yield* ask("SET", mark, `${at}`, "EX", `${MARK_SECONDS}`)
    }
    const seen = yield* look(mark)
    // That a mark was not seen proves something only if it has been there all the time.
    const isKept = (yield* Effect.forEach(clusters, (cluster) => has(cluster, mark))).every(Boolean)
    for (const { ask } of clusters) yield* ask("DEL", mark)
    return isKept ? seen : yield* new CommandError({ message: LOST })
  })

export const isAmong = (
  source: Server,
  clusters: ReadonlyArray<Server>
): Effect.Effect<boolean, CommandError> => during(clusters, (mark) => has(source, mark))

/** The keys of all databases, without the marks that other imports have left. */
export const countOthers = (cluster: Server): Effect.Effect<number, CommandError> =>
  Effect.gen(function*() {
    const all = yield* SourceInfo.countKeys(cluster)
    // With more than a page of keys, a few marks decide nothing, and are not worth a scan.
    if (all === 0 || all > PAGE_KEYS) return all
    const names = new Set<unknown>()
    yield* scan(cluster, (page) => Effect.sync(() => page.forEach((name) => names.add(name))))
    const { length } = [...names].filter((name) => !String(name).startsWith(PREFIX))
    return length + (yield* SourceInfo.countBeyondFirst(cluster))
  })
