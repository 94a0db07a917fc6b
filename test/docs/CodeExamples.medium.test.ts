/** The docstrings of what applications import: an editor shows them. */
import { assert, it } from "@effect/vitest"
import * as CodeExamples from "./CodeExamples.ts"

/** The folders of `src` with these exports. */
const FOLDERS = [
  "adapters/effect",
  "adapters/keyv",
  "adapters/next",
  "adapters/session",
  "api",
  "cache",
  "cache/cached",
  "cache/commands",
  "effect",
  "live",
  "machine",
  "node",
  "promise",
  "raft",
  "raft/snapshots",
  "redis/server",
  "service",
  "sim",
  "sim/engine",
  "sim/faults",
  "sim/oracles",
  "sim/report",
  "testing",
  "testing/effect",
  "testing/promise",
  "testing/promise/entry"
]

it("all examples in docstrings compile", () => {
  const examples = CodeExamples.filesIn(...FOLDERS).flatMap(CodeExamples.examplesIn)
  assert.isNotEmpty(examples)
  assert.strictEqual(CodeExamples.compile(examples), "")
})
