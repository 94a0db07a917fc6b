/** The command `npm run mutants` (docs/mutants.md): hunts mutants, and reports each in a line. */
import { createHash } from "node:crypto"
import { existsSync } from "node:fs"
import { availableParallelism } from "node:os"
import { join } from "node:path"
import { parseArgs } from "node:util"
import { hunt, SEEDS } from "./Hunt.js"
import type { Options, Outcome } from "./Hunt.js"
import { replayFileOf, REPLAYS } from "./Mutant.js"
import type { Mutant } from "./Mutant.js"
import { mutants } from "./Mutants.js"
import { withSimulator } from "./Simulator.js"
import type { Run, Simulator } from "./Simulator.js"

type Verdict = Outcome["_tag"] | "Threw"

type Settings = Omit<Options, "original">

/** Returns the exit code. */
export const main = async (root: string, args: ReadonlyArray<string>): Promise<number> => {
  const { minutes, "no-search": noSearch, only, replays: needsFile, seeds, workers } = parseArgs({
    args: [...args],
    options: {
      "minutes": { type: "string" },
      "no-search": { type: "boolean", default: false },
      "only": { type: "string" },
      "replays": { type: "boolean", default: false },
      "seeds": { type: "string", default: String(SEEDS) },
      "workers": { type: "string", default: String(availableParallelism()) }
    }
  }).values
  const settings: Settings = {
    root,
    replays: join(root, REPLAYS),
    seeds: noSearch ? undefined : countOf("seeds", seeds),
    signal: minutes === undefined
      ? undefined
      : AbortSignal.timeout(60_000 * countOf("minutes", minutes))
  }
  const chosen = named(only).filter((mutant) =>
    !(needsFile || noSearch) || existsSync(replayFileOf(mutant, settings.replays))
  )
  const ordered = minutes === undefined ? chosen : shuffled(chosen, new Date())
  const verdicts = await huntAll(ordered, settings, countOf("workers", workers))
  return summarize(verdicts, chosen.length, noSearch)
}

const countOf = (flag: string, text: string): number => {
  if (/^[1-9]\d*$/.test(text)) return Number(text)
  throw new Error(`--${flag} takes a whole number above 0, not "${text}"`)
}

const named = (only: string | undefined): ReadonlyArray<Mutant> =>
  only === undefined ? mutants : [...new Set(only.split(","))].map((id) => {
    const mutant = mutants.find((each) => each.id === id)
    if (mutant === undefined) throw new Error(`there is no mutant "${id}" in test/mutants`)
    return mutant
  })

/** In an order that differs by the day, so that hunts with a time limit reach all mutants. */
export const shuffled = (all: ReadonlyArray<Mutant>, date: Date): ReadonlyArray<Mutant> => {
  const day = date.toISOString().split("T")[0]!
  const rankOf = ({ id }: Mutant): number =>
    createHash("sha256").update(day + id).digest().readUInt32BE()
  return all.toSorted((one, other) => rankOf(one) - rankOf(other))
}

/** Returns the verdicts by id. A hunt that the time limit has ended has none. */
const huntAll = async (
  chosen: ReadonlyArray<Mutant>,
  settings: Settings,
  workers: number
): Promise<ReadonlyMap<string, Verdict>> => {
  const verdicts = new Map<string, Verdict>()
  const waiting = chosen.values()
  const work = async (original: Simulator): Promise<void> => {
    for (const mutant of waiting) {
      const began = performance.now()
      let line: string
      try {
        const outcome = await hunt(mutant, { ...settings, original })
        verdicts.set(mutant.id, outcome._tag)
        line = describe(outcome)
      } catch (cause) {
        if (settings.signal?.aborted) return console.log(`${mutant.id}  the time is up`)
        verdicts.set(mutant.id, "Threw")
        line = `THE SIMULATOR FAILED: ${cause instanceof Error ? cause.stack : String(cause)}`
      }
      console.log(`${mutant.id}  ${((performance.now() - began) / 1_000).toFixed(1)} s  ${line}`)
    }
  }
  await Promise.all(Array.from({ length: workers }, () => withSimulator(settings, undefined, work)))
  return verdicts
}

const nameOf = (run: Run): string => {
  switch (run._tag) {
    case "Seed":
      return `seed ${run.seed} of ${run.application}`
    case "Replay":
      return "its replay file"
    case "Rescheduled":
      return `schedule ${run.seed} of its replay file`
  }
}

const describe = (outcome: Outcome): string => {
  if (outcome._tag === "NotFound") return "NOT FOUND"
  const { finding: { message, oracle }, run } = outcome
  const violation = `${oracle}: ${message.split("\n")[0]}`
  return outcome._tag === "OriginalFails"
    ? `THE PROGRAM WITHOUT AN EDIT FAILS ${nameOf(run)}: ${violation}`
    : `found by ${nameOf(run)}${outcome.isSaved ? ", and saved" : ""}: ${violation}`
}

/**
 * Returns the exit code. Only a search can show that a mutant is lost, so a stale file is no
 * failure. That nothing at all was found is one.
 */
export const summarize = (
  verdicts: ReadonlyMap<string, Verdict>,
  chosen: number,
  noSearch: boolean
): number => {
  const idsOf = (wanted: Verdict): ReadonlyArray<string> =>
    [...verdicts].flatMap(([id, verdict]) => verdict === wanted ? [id] : []).sort()
  const [found, lost] = [idsOf("Found"), idsOf("NotFound")]
  const failed = [...idsOf("OriginalFails"), ...idsOf("Threw")]
  console.log(`${found.length} of ${verdicts.size} mutants were found.`)
  if (verdicts.size < chosen) console.log(`The time was up before ${chosen - verdicts.size} more.`)
  if (failed.length > 0) console.log(`These hunts have failed: ${failed.join()}`)
  if (lost.length > 0) {
    const command = `npm run mutants -- --only ${lost.join()}`
    console.log(
      noSearch
        ? `Some replay files no longer find their bugs. Write them again: ${command}`
        : `Search longer for the others, or move them to not-found.md: ${command} --seeds N`
    )
  }
  return found.length > 0 && failed.length === 0 && (noSearch || lost.length === 0) ? 0 : 1
}
