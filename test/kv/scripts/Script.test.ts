import { expect, it } from "vitest"
import { COMPILED_BYTES } from "../../../src/kv/commands/ScriptBudget.ts"
import * as Script from "../../../src/kv/scripts/Script.ts"
import { OVERHEAD_BYTES } from "../../../src/kv/store/ScriptTable.ts"

it("a replica keeps only the programs that it has compiled last", () => {
  const cache = new Script.Cache()
  // Three fit. Without the overhead, which limits the number of short scripts, four would.
  const text = "return 1".padEnd(COMPILED_BYTES / 4 - OVERHEAD_BYTES + 1)
  const ids = ["a", "b", "c", "d", "e"]
  for (const id of ids) cache.add(id, text, Script.compile)
  expect(ids.filter((id) => cache.get(id) !== undefined)).toEqual(["c", "d", "e"])
})
