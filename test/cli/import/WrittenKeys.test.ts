import { assert, it } from "@effect/vitest"
import * as PseudoRandom from "../../../src/base/PseudoRandom.ts"
import { WrittenKeys } from "../../../src/cli/import/WrittenKeys.ts"

it("the keys that an import has written behave like a set", () => {
  const [keys, model, draw] = [new WrittenKeys(), new Set<string>(), PseudoRandom.from(1)]
  const names = Array.from({ length: 5_000 }, (_, at) => `key${at}`)
  for (let step = 0; step < 30_000; step++) {
    const [name, change] = [names[draw(names.length)]!, draw(3) === 0 ? "delete" : "add"] as const
    for (const set of [keys, model]) set[change](name)
  }
  assert.sameMembers(names.filter((name) => keys.has(name)), [...model])
})
