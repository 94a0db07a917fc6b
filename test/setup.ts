/**
 * Runs before each test file. Seeds the property tests, and lets the event loop run between two
 * synchronous tests, which vitest does not do itself.
 */
import * as fc from "fast-check"
import { afterEach } from "vitest"
import { turn } from "./Turn.ts"

// `npm test` tries the same cases in every run. `.ci/long properties` sets a new seed.
fc.configureGlobal({ seed: Number(process.env["RAFTCACHE_PROPERTY_SEED"] ?? 1) })

afterEach(turn)
