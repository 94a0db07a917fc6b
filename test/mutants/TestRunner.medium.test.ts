import { expect, it } from "@effect/vitest"
import { join } from "node:path"
import { mutants } from "./Mutants.ts"
import { withTestRunner } from "./TestRunner.ts"

const root = join(import.meta.dirname, "../..")

it("a named test fails only if it has run, and only while the edit is applied", () =>
  withTestRunner(root, async (run) => {
    const mutant = mutants.find(({ id }) => id === "V14")!
    const test = mutant.test!
    expect(await run([test], mutant)).toMatchObject([{ _tag: "Failed" }])
    expect(await run([test], { ...mutant, replace: "(" })).toMatchObject([{ _tag: "NotRun" }])
    const others = [{ ...test, name: "no such name" }, { ...test, file: "NoSuchFile.test.ts" }]
    const results = await run([test, ...others])
    expect(results.map(({ _tag }) => _tag)).toEqual(["Passed", "NotRun", "NotRun"])
  }))
