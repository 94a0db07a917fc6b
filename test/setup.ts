/**
 * Runs before each test file. Seeds the property tests, and lets the event loop run between two
 * synchronous tests, which vitest does not do itself.
 */
import * as fc from "fast-check"
import { afterEach } from "vitest"
import { IS_LONG } from "./Long.ts"
import { turn } from "./Turn.ts"

// `npm test` tries the same cases in every run. `npm run test:long` draws new ones.
if (!IS_LONG) fc.configureGlobal({ seed: 1 })

afterEach(turn)
