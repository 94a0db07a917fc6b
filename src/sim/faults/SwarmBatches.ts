/**
 * In some runs, stores work in tiny batches, and keys and fields expire together. So commands meet
 * data that has expired but is not yet removed, which takes over 1,000 keys in production.
 */
import * as Command from "../../contract/Command.ts"
import type { Application, Request } from "../Application.ts"
import type { Rng } from "../engine/Rng.ts"
import { takesBatches } from "../types/TypesApplication.ts"
import type { Scenario } from "./Scenario.ts"

const PRESENT_PER_MILLE = 250

/** Share of the writes of such a run that are replaced. */
const EXPIRING_PER_MILLE = 150

/** Keys that the other requests use (types/TypesWords.ts). */
const STRINGS = ["k1", "k2", "c1"]
const OTHERS = ["l1", "s1", "z1", "g1", "p1", "x1", "h2"]

/** Keys that are removed first, because of their names. The other keys wait for them. */
const FIRST = Array.from({ length: 12 }, (_, at) => `a${at}`)

export const tune = (rng: Rng, scenario: Scenario, application: Application): Scenario => {
  if (!takesBatches(application) || !rng.chance(PRESENT_PER_MILLE)) return scenario
  const size = (): number => rng.oneOf([1, 1, 2])
  return {
    ...scenario,
    batches: { removals: size(), evictions: size(), settledAtOnce: size() },
    operations: scenario.operations.map((each) =>
      each.request.kind === "write" && rng.chance(EXPIRING_PER_MILLE)
        ? { ...each, request: expiring(rng, each.id) }
        : each
    )
  }
}

/** Edits strings, most of them too long to be packed, and gives one TTL to many keys and fields. */
const expiring = (rng: Rng, id: number): Request => {
  const millis = rng.oneOf([1, 1, 20, 200])
  const calls = [
    ...FIRST.map((key) => `set ${key} 1 px ${millis}`),
    ...STRINGS.map((key) => `setrange ${key} ${rng.between(40, 90)} v${id}`),
    ...[...STRINGS, ...OTHERS].map((key) => `pexpire ${key} ${millis}`),
    "hset h1 f1 1 f2 2 f3 3 f4 4",
    `hpexpire h1 ${millis} fields 3 f1 f2 f3`
  ].map((call) => Command.words(...call.split(" ")))
  return { kind: "write", bytes: Command.encode({ _tag: "Transaction", watched: [], calls }) }
}
