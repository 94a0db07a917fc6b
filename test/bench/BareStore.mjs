/** A store without a node, for benchmarks of its memory and its commands. */
import { build } from "esbuild"
import { join } from "node:path"

const src = join(import.meta.dirname, "../../src")

/** Bundles the store and the needed encodings into one module. */
export const load = async () => {
  const { outputFiles } = await build({
    stdin: {
      contents: `export * as Command from "./contract/Command.js"
        export * as EncodedReply from "./contract/replies/EncodedReply.js"
        export * as CommandTable from "./kv/CommandTable.js"
        export * as Machine from "./kv/Machine.js"
        export * as FeatureLevel from "./raft/FeatureLevel.js"
        export * as Proposal from "./wire/Proposal.js"
        export { Store } from "./kv/store/Store.js"`,
      resolveDir: src
    },
    bundle: true,
    format: "esm",
    platform: "node",
    write: false
  })
  return import(
    `data:text/javascript;base64,${Buffer.from(outputFiles[0].text).toString("base64")}`
  )
}

/** Needs `--expose-gc`. */
export const used = () => {
  for (let round = 0; round < 4; round++) globalThis.gc()
  const { arrayBuffers, heapUsed, rss } = process.memoryUsage()
  return { counted: heapUsed + arrayBuffers, rss }
}
