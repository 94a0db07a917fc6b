/**
 * The name of a test file says when it runs (docs/contributing/README.md):
 *
 * - `*.test.ts` takes less than 3 s, or is the main test of a part: `npm test`.
 * - `*.medium.test.ts` takes longer, and still runs for every commit: `npm run test:medium`.
 * - `*.slow.test.ts` runs before a release, with the tests of the examples: `npm run test:slow`.
 *
 * The project `client` runs tests of the embedded API again, through `connect`
 * (test/entrypoints/Connected.ts). The project `restored` runs them, and those of the adapters,
 * with the log indexes of a restored cluster. Those of `test/libraries` need packages of their own,
 * which their commands install. The project `heap` gives a new worker to the tests that count all
 * objects on the heap, because a count is much slower in a worker that has run many other files.
 */
import { availableParallelism } from "node:os"
import { fileURLToPath } from "node:url"
import { defineConfig, type Plugin } from "vitest/config"
import { pageBundle } from "./scripts/page.mjs"

const MEDIUM_TESTS = "test/**/*.medium.test.ts"
const SLOW_TESTS = "test/**/*.slow.test.ts"
const HEAP_TESTS = "test/budgets/Retained.slow.test.ts"
const LIBRARY_TESTS = "test/libraries/*.test.mjs"
const ENVOY_TESTS = "test/libraries/Envoy.test.mjs"
const CLIENT_TESTS = [
  "test/{adapters/effect,entrypoints}/*.test.ts",
  "test/promise/Lifetimes.slow.test.ts"
]
const RESTORED_TESTS = [...CLIENT_TESTS, "test/adapters/{KeyvCost,Marks,Pages,Session}.test.ts"]
const OTHERS_FILES = "**/node_modules/**"
const EXAMPLE_TESTS = "docs/examples/**/*.test.mjs"

/** Each worker takes hundreds of megabytes, and loads all sources again. */
const WORKERS_LIMIT = 4

/** One more than cores: processes are waited for, and files are loaded, while another runs. */
const WORKERS = Math.min(availableParallelism() + 1, WORKERS_LIMIT)

const isPageBundle = (id: string): boolean => id.endsWith("/src/sim/report/PageBundle.ts")

/** Loads the module that the build generates: unit tests run the sources without a build. */
const page: Plugin = {
  name: "page",
  load: (id) => isPageBundle(id) ? pageBundle() : undefined,
  // The cache of modules would not notice a change of the page's sources.
  configureVitest: ({ defineCacheKeyGenerator }) =>
    defineCacheKeyGenerator(({ id }) => isPageBundle(id) ? false : undefined)
}

const restoredStorage = {
  name: "restored",
  enforce: "pre" as const,
  resolveId: (id: string, importer = "") =>
    id.endsWith("/EphemeralStorage.ts") && importer.endsWith("/MemoryNode.ts")
      ? fileURLToPath(new URL("test/entrypoints/RestoredStorage.ts", import.meta.url))
      : undefined
}

export const quick = {
  plugins: [page],
  test: {
    name: "quick",
    include: ["test/**/*.test.ts"],
    exclude: [MEDIUM_TESTS, SLOW_TESTS, "test/bench/**", OTHERS_FILES],
    setupFiles: ["test/setup.ts"],
    // Every file loads Effect anew: as one module, which takes less than hundreds do.
    deps: {
      optimizer: { ssr: { enabled: true, include: ["effect", "@effect/vitest"] } }
    },
    // Generous: a slow machine is not a defect. The first test or hook of a worker loads the node.
    testTimeout: 180_000,
    hookTimeout: 180_000
  }
}

const longer = (name: string, include: Array<string>, exclude: Array<string> = []) => ({
  plugins: [page],
  test: {
    name,
    include,
    exclude: [...exclude, OTHERS_FILES],
    setupFiles: ["test/setup.ts"],
    sequence: { groupOrder: 2 },
    testTimeout: 120_000,
    hookTimeout: 120_000
  }
})

const connected = (name: string, include: Array<string>, groupOrder: number) => ({
  name,
  include,
  provide: { connects: true },
  setupFiles: ["test/setup.ts"],
  sequence: { groupOrder },
  testTimeout: 60_000,
  hookTimeout: 60_000
})

const withLibraries = (name: string, files: string, exclude: Array<string> = []) => ({
  test: {
    name,
    include: [files],
    exclude,
    sequence: { groupOrder: 3 },
    testTimeout: 120_000,
    hookTimeout: 120_000
  }
})

export default defineConfig({
  test: {
    maxWorkers: WORKERS,
    // A worker loads Effect and the sources once, not for each file. Tests restore what they
    // change.
    isolate: false,
    // Nodes log much. Only a test that fails shows its logs.
    silent: "passed-only",
    globalSetup: "test/Installed.ts",
    projects: [
      quick,
      longer("medium", [MEDIUM_TESTS]),
      longer("slow", [SLOW_TESTS, EXAMPLE_TESTS], [HEAP_TESTS]),
      longer("heap", [HEAP_TESTS]),
      { plugins: [page], test: connected("client", CLIENT_TESTS, 1) },
      { plugins: [page, restoredStorage], test: connected("restored", RESTORED_TESTS, 4) },
      withLibraries("libraries", LIBRARY_TESTS, [ENVOY_TESTS]),
      withLibraries("envoy", ENVOY_TESTS)
    ]
  }
})
