/** Reduces a failed run to the faults that it needs. */
import { linesOf, programLine } from "../RealWaits.js"

export interface Failed {
  readonly error: unknown
  /** The names of its faults (RandomFaults.ts). */
  readonly faults: ReadonlyArray<string>
}

/** The message without its figures, and the line that has thrown. */
const traitsOf = (error: unknown): ReadonlyArray<string | undefined> => [
  String(Object(error).message ?? error).split("\n")[0]!.replaceAll(/\d+/g, ""),
  /.*:\d+:\d+/.exec(programLine(linesOf(String(Object(error).stack))))?.[0]
]

/**
 * Leaves out ever smaller groups of faults, the last ones first, in at most so many runs. `run`
 * runs the seed with these faults only. Its failure counts if it has a trait of the first one.
 */
export const shrink = async <A extends Failed>(
  first: A,
  runs: number,
  run: (only: ReadonlyArray<string>) => Promise<A | undefined>
): Promise<A> => {
  const [traits, tried] = [traitsOf(first.error), new Set<string>()]
  const isAlike = ({ error }: A) => traitsOf(error).some((own, at) => own && own === traits[at])
  let best = first
  for (let size = best.faults.length; size > 0;) {
    const before = best
    for (let to = best.faults.length; to > 0; to = Math.min(to - size, best.faults.length)) {
      const only = best.faults.filter((_, at) => at < to - size || at >= to)
      if (tried.has(only.join())) continue
      if (tried.add(only.join()).size > runs) return best
      const failed = await run(only)
      if (failed !== undefined && isAlike(failed)) best = failed
    }
    size = size > 1 ? Math.ceil(size / 2) : best === before ? 0 : 1
  }
  return best
}
