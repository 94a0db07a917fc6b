// Build 1 is a classic one, and standalone. Build 2 has cacheComponents.
import { fileURLToPath } from "node:url"

const { BUILD = "1", PEER } = process.env

const pathOf = (file) => fileURLToPath(new URL(file, import.meta.url))

const [pages, useCache] = PEER
  ? ["../peer/pages.cjs", "../peer/use-cache.cjs"].map(pathOf)
  : ["cache.mjs", "cache.mjs"].map(pathOf)

export default {
  cacheHandler: pages,
  cacheHandlers: { default: useCache, remote: useCache },
  serverExternalPackages: ["raftcache"],

  distDir: `.next-${BUILD}`,
  env: { BUILD },
  agentRules: false,
  compress: false,
  images: { customCacheHandler: true },
  outputFileTracingRoot: pathOf(".."),
  cacheComponents: BUILD === "2",
  experimental: { agentUpgrade: false, cpus: 1, ...BUILD !== "2" && { useCache: true } },
  ...BUILD === "1" && { output: "standalone" }
}
