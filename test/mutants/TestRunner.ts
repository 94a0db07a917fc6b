/**
 * Runs the tests that mutants name, with or without an edit. One Vitest serves many runs, so that
 * it compiles only the edited file again. Each run has a new process.
 */
import { existsSync, mkdtempSync, rmSync } from "node:fs"
import { join } from "node:path"
import type { TestModule } from "vitest/node"
import { createVitest } from "vitest/node"
import type { Mutant, NamedTest } from "./Mutant.ts"
import { edited } from "./Mutant.ts"

export type Result =
  | { readonly _tag: "Passed" }
  | { readonly _tag: "Failed" | "NotRun"; readonly reason: string }

/** Resolves to one result for each test. Takes one call at a time. */
export type TestRunner = (
  tests: ReadonlyArray<NamedTest>,
  mutant?: Mutant
) => Promise<ReadonlyArray<Result>>

/** Vitest's own timeout cannot end a loop that an edit has made endless. */
const RUN_LIMIT_MILLIS = 600_000

export const withTestRunner = async <A>(
  root: string,
  use: (run: TestRunner) => Promise<A>
): Promise<A> => {
  const edits = new Map<string, string>()
  // Vitest bundles Effect into this folder, and the bundle imports other packages.
  const cacheDir = mkdtempSync(join(root, "node_modules/.mutants-"))
  const vitest = await createVitest(
    "test",
    { root, config: "test/mutants/vitest.config.ts", watch: false },
    { cacheDir, plugins: [{ name: "mutation", load: (path) => edits.get(path) }] }
  )
  const pathOf = ({ file }: NamedTest): string => join(root, "test", file)
  const invalidate = (): void => edits.forEach((_, path) => vitest.invalidateFile(path))
  const run: TestRunner = async (tests, mutant) => {
    invalidate()
    edits.clear()
    if (mutant) edits.set(join(root, "src", mutant.file), edited(root, mutant))
    invalidate()
    vitest.setGlobalTestNamePattern(`(^| )(${tests.map(({ name }) => patternOf(name)).join("|")})$`)
    const files = [...new Set(tests.map(pathOf))].filter(existsSync)
    // A run that breaks off would return the results of the previous one.
    vitest.state.filesMap.clear()
    const { testModules } = await withinLimit(
      mutant === undefined ? "the tests" : `the test of ${mutant.id}`,
      vitest.runTestSpecifications(
        files.map((file) => vitest.getRootProject().createSpecification(file))
      )
    )
    return tests.map((test) =>
      resultOf(test, testModules.find(({ moduleId }) => moduleId === pathOf(test)))
    )
  }
  try {
    return await use(run)
  } finally {
    await vitest.close()
    rmSync(cacheDir, { recursive: true, force: true })
  }
}

/** Vitest has " > " after the name of a suite, where a mutant has a space. */
const patternOf = (name: string): string => RegExp.escape(name).replaceAll("\\x20", "(?: > | )")

const withinLimit = <A>(what: string, running: Promise<A>): Promise<A> =>
  new Promise((resolve, reject) => {
    const endless = new Error(`${what} did not end within ${RUN_LIMIT_MILLIS / 1_000} s`)
    const timer = setTimeout(reject, RUN_LIMIT_MILLIS, endless)
    running.finally(() => clearTimeout(timer)).then(resolve, reject)
  })

const resultOf = ({ file, name }: NamedTest, module: TestModule | undefined): Result => {
  const [error] = module?.errors() ?? []
  if (error) return { _tag: "NotRun", reason: `${file} does not load: ${error.message}` }
  const matches = [...module?.children.allTests() ?? []].filter(({ fullName }) =>
    ` ${fullName.replaceAll(" > ", " ")}`.endsWith(` ${name}`)
  )
  if (matches.length !== 1) {
    return { _tag: "NotRun", reason: `${file} has ${matches.length} tests named "${name}"` }
  }
  const { errors, state } = matches[0]!.result()
  if (state === "passed") return { _tag: "Passed" }
  return state === "failed"
    ? { _tag: "Failed", reason: errors[0]!.message }
    : { _tag: "NotRun", reason: `it is ${state}` }
}
