/**
 * Searches the consensus core (Search.ts), as it is and with bugs in it.
 * RAFTCACHE_SEARCH_DEPARTURES is the most departures in a schedule.
 */
import { assert, describe, it } from "@effect/vitest"
import type { Plugin } from "esbuild"
import { build } from "esbuild"
import { createRequire } from "node:module"
import { join } from "node:path"
import { compileFunction } from "node:vm"
import { IS_LONG } from "../../Long.ts"
import type { Mutant } from "../../mutants/Mutant.ts"
import { edited } from "../../mutants/Mutant.ts"
import { mutants } from "../../mutants/Mutants.ts"
import { defined } from "../Insist.ts"
import { scenarios } from "./Scenarios.ts"
import type * as Searching from "./Search.ts"

const DEPARTURES = Number(process.env["RAFTCACHE_SEARCH_DEPARTURES"] ?? (IS_LONG ? 2 : 1))

/** The short form searches these; with more departures, all scenarios are searched. */
const SHORT: ReadonlyArray<string> = [
  "the first election",
  "a third voter joins",
  "writes with a read lease",
  "a transfer with a read lease",
  "a follower reads while the leader waives",
  "rounds of reads overlap while the leader is replaced",
  "a lease read ends a waiver",
  "old data reaches a leader that reads",
  "a long message reaches the holder of a read lease",
  "writes that wait for each disk",
  "a follower runs ahead of its disk, up to the bound",
  "a follower answers in a term that it cannot store",
  "a follower cannot store the term of a successor",
  "a transfer to a follower whose disk hangs",
  "a leader runs ahead of its disk"
] satisfies ReadonlyArray<keyof typeof scenarios>

const searched = Object.entries(scenarios).filter(([name]) =>
  DEPARTURES > 1 || SHORT.includes(name)
)

const root = join(import.meta.dirname, "../../..")

/** Makes esbuild bundle the sources with the edit. */
const mutation = (mutant: Mutant): Plugin => ({
  name: "mutation",
  setup: ({ onLoad }) =>
    onLoad({ filter: /\.ts$/ }, ({ path }) =>
      path === join(root, "src", mutant.file)
        ? { contents: edited(root, mutant), loader: "ts" }
        : undefined)
})

/** The search, bundled with the core. A bundle also runs faster than vitest's modules. */
const bundled = async (bug?: Mutant): Promise<typeof Searching> => {
  const { outputFiles } = await build({
    entryPoints: [join(import.meta.dirname, "Search.ts")],
    bundle: true,
    write: false,
    platform: "node",
    target: "node26",
    plugins: bug === undefined ? [] : [mutation(bug)]
  })
  const module = { exports: {} }
  const load = compileFunction(outputFiles[0]!.text, ["module", "require"])
  load(module, createRequire(import.meta.url))
  return module.exports as typeof Searching
}

const byId = (id: string): Mutant =>
  defined(mutants.find((mutant) => mutant.id === id), `there is no mutant ${id}`)

/** A mutant, the scenario and the departures that it takes to find it, and what goes wrong. */
const bugs: ReadonlyArray<readonly [Mutant, keyof typeof scenarios, number, string]> = [
  [byId("F21"), "writes with a read lease", 1, "a node with a lease has every committed entry"],
  [byId("F20"), "refused followers learn of a later term during a lease", 1, "during a lease"],
  [byId("M08"), "a third voter joins", 1, "no write is committed after the faults"],
  [byId("L05"), "a transfer", 1, "during a lease"],
  [byId("W11"), "one of five reads while the leader waives", 1, "a read is recent"],
  [byId("W16"), "a lease read ends a waiver", 1, "no majority is free to vote during a lease"],
  [byId("W20"), "a waiver follows a lease", 1, "no majority is free to vote during a lease"],
  [byId("CU01"), "rounds of reads overlap while the leader is replaced", 1, "a read is recent"],
  [byId("CG01"), "old data reaches a leader that reads", 1, "a read is recent"],
  [byId("CG02"), "old data reaches a leader that reads", 1, "during a lease"],
  [byId("CG03"), "a long message reaches the holder of a read lease", 1, "a lease"],
  [byId("AH02"), "a follower runs ahead of its disk, up to the bound", 1, "disks of a majority"],
  [byId("Z70"), "the leader leaves a single voter", 2, "during a lease"],
  [byId("L14"), "writes", 2, "no majority is free to vote during a lease"]
]

describe(`in all schedules with departures up to ${DEPARTURES}`, { timeout: 1e9 }, () => {
  const real = bundled()

  it.each(searched)(
    "the core is safe and recovers: %s",
    async (name, scenario) => {
      const { Search } = await real
      const states = await new Search(scenario).run(DEPARTURES)
      if (DEPARTURES > 1) console.log(`${name}: ${states} states`)
      assert.isAbove(states, 1_000)
    }
  )

  const inReach = bugs.filter(([, , departures]) => departures <= DEPARTURES)

  it.each(inReach.map((row) => [row[0].id, row] as const))(
    "the search finds mutant %s",
    async (_, [bug, name, departures, expected]) => {
      const { Search } = await bundled(bug)
      const outcome = await new Search(scenarios[name]).run(departures).catch(String)
      assert.include(String(outcome), expected)
    }
  )
})
