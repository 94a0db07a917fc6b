/** The settings of TestRunner.ts: those of `npm test`, in one process and without a report. */
import { mergeConfig } from "vitest/config"
import { quick } from "../../vitest.config.ts"

export default mergeConfig(quick, {
  // The cache of modules goes by the file on disk, so it would hide an edit, or keep it.
  test: { fsModuleCache: false, isolate: false, fileParallelism: false, reporters: [{}] }
})
