/**
 * The first import of each entry point that runs on the application's Effect (effect-version.mjs).
 * The range of the peer cannot say this, because `raftcache/promise` works beside any Effect.
 */
import * as index from "effect"

/** Effect 3 has no module `Version`, and a bundled application has no package.json of Effect. */
const ofManifest = () => {
  try {
    const require = process.getBuiltinModule("module").createRequire(import.meta.url)
    return require("effect/package.json").version
  } catch {
    return "3"
  }
}

const version = index.Version?.getCurrentVersion() ?? ofManifest()

if (/^(3|4\.[01])\b/.test(version)) {
  throw new Error(
    `raftcache needs Effect 4.2 or later, but this application has version ${version}. ` +
      "Upgrade Effect, or import raftcache/promise, which works beside every version. " +
      "You can also keep the client of raftcache 0.12.0, which works with new nodes."
  )
}
