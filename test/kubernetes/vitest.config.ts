/** The tests of `.ci/long kubernetes`. They run under control-plane.sh. */
import { defineConfig } from "vitest/config"

export default defineConfig({
  test: {
    include: ["test/kubernetes/*.kubernetes.ts"],
    reporters: "verbose",
    // The tests mostly wait for probes and controllers.
    maxWorkers: 4,
    testTimeout: 10 * 60_000,
    hookTimeout: 60_000,
    expect: { poll: { timeout: 3 * 60_000, interval: 500 } }
  }
})
