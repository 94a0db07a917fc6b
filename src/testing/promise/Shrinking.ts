/** Reduces a failed run to the faults that it needs. */
import { inspect, stripVTControlCharacters } from "node:util"
import { isOfRaftcache, linesOf } from "../RealWaits.ts"

export interface Failed {
  readonly error: unknown
  /** The names of its faults (RandomFaults.ts). */
  readonly faults: ReadonlyArray<string>
}

export const messageOf = (error: unknown): string => {
  const { message = error } = Object(error)
  return typeof message === "string" ? message : inspect(message)
}

/** Random identifiers, such as UUIDs, change with the faults. */
const IDENTIFIER = /\b(?=[\d-]*[a-f])[\da-f][\da-f-]{7,}\b/g
const FIGURE = /\d+(\.\d+)?/g

/** Indented lines of a message are context, such as the equal parts of two values. */
const CONTEXT = /\n {2}.*/g

/**
 * What two errors have in common if they are the same failure: the class, the lines of the program,
 * and the message. Fewer faults do less harm, so its figures may change, but not their order: "5 is
 * not 2" is like "3 is not 2", and unlike "1 is not 2".
 */
const traitsOf = (error: unknown): string => {
  const { code, name, stack } = Object(error)
  const message = stripVTControlCharacters(messageOf(error))
    .replaceAll(CONTEXT, "").replaceAll(IDENTIFIER, "")
  const figures = Array.from(message.match(FIGURE) ?? [], Number)
  const order = figures.map((figure, at) => Math.sign(figure - (figures[at - 1] ?? figure)))
  const places = linesOf(String(stack)).filter((line) =>
    /^(at|the test waits) /.test(line) && !isOfRaftcache(line) && !line.includes("node_modules")
  )
  return [name, code, message.replaceAll(FIGURE, ""), order, places].map(String).join("\n")
}

/**
 * Leaves out ever smaller groups of faults, the last ones first, in at most `runs` attempts. `run`
 * runs the seed with these faults only. Its failure counts if it has the traits of the first one.
 */
export const shrink = async <A extends Failed>(
  first: A,
  runs: number,
  run: (only: ReadonlyArray<string>) => Promise<A | undefined>
): Promise<A> => {
  const [traits, tried] = [traitsOf(first.error), new Set<string>()]
  let best = first
  for (let size = best.faults.length; size > 0;) {
    const before = best
    for (let to = best.faults.length; to > 0; to = Math.min(to - size, best.faults.length)) {
      const only = best.faults.filter((_, at) => at < to - size || at >= to)
      if (tried.has(only.join())) continue
      if (tried.add(only.join()).size > runs) return best
      const failed = await run(only)
      if (failed !== undefined && traitsOf(failed.error) === traits) best = failed
    }
    size = size > 1 ? Math.ceil(size / 2) : best === before ? 0 : 1
  }
  return best
}
