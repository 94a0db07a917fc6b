/** What an import tells its user, whatever its source is, and from which its exit code follows. */
import { Effect, Number as Numbers } from "effect"
import { CommandError } from "../CommandError.ts"
import * as ProgressBar from "../ProgressBar.ts"
import * as ProbeKeys from "./ProbeKeys.ts"
import * as Server from "./Server.ts"

export interface ImportReport {
  readonly say: (line: string) => void
  /** Does not change the exit code. */
  readonly warn: (warning: string) => void
  /** Call it with a description of each thing that was not copied. */
  readonly omit: (omission: string) => void
  /** What is known to differ from the source, besides the omissions. */
  readonly doubts: Set<string>
  /** Prints the result. Fails if there are omissions or doubts. */
  readonly close: (source: string) => Effect.Effect<void, CommandError>
}

export const print = (stream: NodeJS.WriteStream, line: string): void => {
  ProgressBar.status(process.stderr).show("")
  stream.write(`${line}\n`)
}

const NOT_A_NODE =
  "--at is not a node of raftcache. Check it. For a proxy, give one node of each " +
  "cluster behind it with --clusters"

const notANodeAt = (position: number): string =>
  `address ${position + 1} of --clusters is not a node of raftcache. List one node of each ` +
  "cluster in the ring"

/** Call it before the first write, with a node of each cluster that is filled. */
export const open = (
  clusters: ReadonlyArray<Server.Server>,
  isRing: boolean
): Effect.Effect<ImportReport, CommandError> =>
  Effect.gen(function*() {
    const total = (count: typeof Server.evictionsOf) =>
      Effect.map(Effect.forEach(clusters, count), Numbers.sumAll)
    const ids = yield* Effect.forEach(clusters, Server.clusterIdOf)
    const foreign = ids.findIndex(Server.isUnknownCommand)
    if (foreign >= 0) {
      return yield* new CommandError({ message: isRing ? notANodeAt(foreign) : NOT_A_NODE })
    }
    const evictions = yield* total(Server.evictionsOf)
    const noun = isRing ? "ring" : "cluster"
    const doubts = new Set<string>()
    const say = (line: string): void => print(process.stderr, line)
    const warn = (warning: string): void => say(`warning: ${warning}`)
    const omit = (omission: string): void => {
      doubts.add(`what is listed as "not imported" is missing`)
      say(`not imported: ${omission}`)
    }
    const close = (source: string) =>
      Effect.gen(function*() {
        const size = yield* total(ProbeKeys.countOthers)
        const evicted = (yield* total(Server.evictionsOf)) - evictions
        if (evicted > 0) {
          doubts.add(`the ${noun} has evicted ${evicted} keys. Raise its --max-memory`)
        }
        print(process.stdout, `Imported ${source}. The ${noun} has ${size} keys.`)
        if (doubts.size > 0) return yield* new CommandError({ message: [...doubts].join("; ") })
      })
    return { say, warn, omit, doubts, close }
  })
