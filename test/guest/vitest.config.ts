/** The tests of `.ci/long machines`. GUEST_IMAGE is the folder that make-image.sh has filled. */
import { defineConfig } from "vitest/config"

const LIMIT_MILLIS = 30 * 60_000

export default defineConfig({
  test: {
    include: ["test/guest/*.guest.ts"],
    // A test builds on those before it.
    bail: 1,
    reporters: "verbose",
    // Each file has a guest of its own, which keeps a core busy.
    maxWorkers: 2,
    testTimeout: LIMIT_MILLIS,
    hookTimeout: LIMIT_MILLIS
  }
})
