/**
 * Five kinds of tests, some files of each at once. Those of `test/process` start real processes
 * with real ports, files and time, and wait for most of it: they run last, when nothing else takes
 * their cores. Files whose names end with `.slow.test.ts` take several seconds each, and so do the
 * tests of examples, which use the built package: `npm run test:slow` runs them. Those of
 * `test/libraries` need packages of their own: `npm run test:libraries` installs them. The project
 * `client` runs tests of the embedded API again, through `connect` (test/entrances/Connected.ts).
 */
import { availableParallelism } from "node:os"
import { defineConfig } from "vitest/config"
import { pageBundle } from "./scripts/page.mjs"

const PROCESS_TESTS = "test/process/**/*.test.ts"
const SLOW_TESTS = "test/**/*.slow.test.ts"
const LIBRARY_TESTS = "test/libraries/*.test.mjs"
const CLIENT_TESTS = [
  "test/{adapters,entrances}/*.test.ts",
  "test/effect4/Calls.test.ts",
  "test/promise/Lifetimes.slow.test.ts"
]
const OTHERS_FILES = "**/node_modules/**"
const EXAMPLE_TESTS = "docs/examples/**/*.test.mjs"

/** One more than cores: processes are waited for, and files are loaded, while another runs. */
const WORKERS = availableParallelism() + 1

/** Loads the module that the build generates: unit tests run the sources without a build. */
const page = {
  name: "page",
  load: (id: string) => id.endsWith("/src/sim/report/PageBundle.ts") ? pageBundle() : undefined
}

export default defineConfig({
  test: {
    maxWorkers: WORKERS,
    // Vitest must not end idle workers: it may do so twice, which ends the whole run.
    minWorkers: WORKERS,
    // A worker loads Effect and the sources once, not for each file. Tests restore what they change.
    isolate: false,
    globalSetup: "test/Installed.ts",
    projects: [
      {
        plugins: [page],
        test: {
          name: "unit",
          include: ["test/**/*.test.ts"],
          exclude: [PROCESS_TESTS, SLOW_TESTS, "test/bench/**", OTHERS_FILES],
          setupFiles: ["test/setup.ts"],
          // Every file loads Effect anew: as one module, which takes less than hundreds do.
          deps: {
            optimizer: { ssr: { enabled: true, include: ["effect", "@effect/vitest"] } }
          },
          // Generous: a slow machine is not a defect.
          testTimeout: 60_000,
          hookTimeout: 60_000
        }
      },
      {
        test: {
          name: "process",
          include: [PROCESS_TESTS],
          exclude: [SLOW_TESTS],
          sequence: { groupOrder: 1 },
          testTimeout: 120_000,
          hookTimeout: 120_000
        }
      },
      {
        plugins: [page],
        test: {
          name: "slow",
          include: [SLOW_TESTS, EXAMPLE_TESTS],
          exclude: [OTHERS_FILES],
          setupFiles: ["test/setup.ts"],
          sequence: { groupOrder: 2 },
          testTimeout: 120_000,
          hookTimeout: 120_000
        }
      },
      {
        plugins: [page],
        test: {
          name: "client",
          include: CLIENT_TESTS,
          provide: { connects: true },
          setupFiles: ["test/setup.ts"],
          sequence: { groupOrder: 1 },
          testTimeout: 60_000,
          hookTimeout: 60_000
        }
      },
      {
        test: {
          name: "libraries",
          include: [LIBRARY_TESTS],
          sequence: { groupOrder: 3 },
          testTimeout: 120_000,
          hookTimeout: 120_000
        }
      }
    ]
  }
})
