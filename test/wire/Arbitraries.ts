/**
 * Random values of the core's types that messages and records contain.
 */
import * as fc from "fast-check"
import type { Configuration } from "../../src/raft/Configuration.ts"
import * as Entry from "../../src/raft/Entry.ts"
import type { Index } from "../../src/raft/EntryId.ts"

const ids = fc.array(fc.string(), { maxLength: 3 })

const addresses = fc.dictionary(fc.string(), fc.string(), { maxKeys: 3, noNullPrototype: true })

/** None of the settings, or a feature level, or that and a sync mode. */
const settings = fc.constantFrom<Pick<Configuration, "featureLevel" | "sync">>(
  {},
  { featureLevel: 2 },
  { featureLevel: 5, sync: "everysec" }
)

const membership = fc.record({
  index: fc.maxSafeNat(),
  voters: ids,
  outgoing: ids,
  learners: ids,
  leaving: ids,
  addresses
})

export const configuration: fc.Arbitrary<Configuration> = fc.tuple(membership, settings)
  .map(([members, settings]) => ({ ...members, ...settings }))

/** An entry of any kind. The caller provides its index. */
export const entryAt: fc.Arbitrary<(index: Index) => Entry.Entry> = fc.oneof(
  fc.maxSafeNat().map((term) => (index: Index) => Entry.noop(term, index)),
  fc.tuple(fc.maxSafeNat(), fc.uint8Array({ minLength: 1, maxLength: 40 }))
    .map(([term, bytes]) => (index: Index) => Entry.command(term, index, bytes)),
  fc.tuple(fc.maxSafeNat(), configuration)
    .map(([term, configuration]) => (index: Index) =>
      Entry.configuration(term, index, configuration)
    )
)
