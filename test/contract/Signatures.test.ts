import { expect, it } from "@effect/vitest"
import * as Signatures from "../../src/contract/Signatures.ts"
import * as CommandTable from "../../src/kv/CommandTable.ts"

const byName = (all: ReadonlyArray<{ readonly name: string }>) =>
  Object.fromEntries(all.map((each) => [each.name, each]))

it("contract/SignatureTable.ts says the same as the definitions of the commands", () => {
  const defined = CommandTable.all.map(({ arity, group, keys, kind, movableKeys, name }) => {
    const changesNoKey = kind === "Timed" || group === "pubsub"
    return { name, arity, keys, movableKeys, kind: changesNoKey ? "Logged" : kind }
  })
  expect(byName(Signatures.all)).toEqual(byName(defined))
})
