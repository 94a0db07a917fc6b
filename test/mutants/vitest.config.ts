/** The settings of TestRunner.ts: those of `npm test`, in one process and without a report. */
import { mergeConfig } from "vitest/config"
import { quick } from "../../vitest.config.js"

export default mergeConfig(quick, {
  test: { isolate: false, fileParallelism: false, reporters: [{}] }
})
