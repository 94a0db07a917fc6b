/** What is reported and recorded of the hunt for a mutant. */
import type { Outcome } from "./Hunt.js"

export const seedOf = ({ result }: Outcome): number | undefined =>
  result._tag === "Found" ? result.finding.seed : undefined

/** Describes an outcome in one line. */
export const tell = ({ result, seconds }: Outcome): string => {
  const took = `${seconds.toFixed(1)} s`
  switch (result._tag) {
    case "Found": {
      const { finding: { events, message, oracle, seed }, shrunk } = result
      const length = shrunk === undefined ? "" : `, shrunk to ${shrunk.length}`
      return `${oracle}, seed ${seed}, ${events} events${length}, ${took}: ${
        message.split("\n")[0]
      }`
    }
    case "Clean":
      return `alive: no seed violated an invariant, ${took}`
    case "BoundExceeded":
      return `alive after ${took}`
    case "Threw":
      return `the simulator failed: ${result.message}`
  }
}
