// BUILD names the cache, `ours` or `own`, and the model, `classic` or `components`.
import { resolve } from "node:path"

const { BUILD } = process.env
const cacheComponents = BUILD.endsWith("components")

const handler = resolve("cache.mjs")

export default {
  ...BUILD.startsWith("ours") &&
    { cacheHandler: handler, cacheHandlers: { default: handler, remote: handler } },
  serverExternalPackages: ["raftcache"],

  distDir: `.next-${BUILD}`,
  env: { BUILD },
  agentRules: false,
  outputFileTracingRoot: resolve(".."),
  cacheComponents,
  experimental: { agentUpgrade: false, cpus: 1, ...!cacheComponents && { useCache: true } }
}
