/**
 * The first import of each entry point that runs on the application's Effect (effect-version.mjs).
 * The range of the peer cannot say this, because `raftcache/promise` works beside any Effect.
 */
import * as Context from "effect/Context"

const installed = () => {
  try {
    const require = process.getBuiltinModule("module").createRequire(import.meta.url)
    return `version ${require("effect/package.json").version}`
  } catch {
    return "an older version"
  }
}

// Effect exports no version, and a bundle has no package.json. This function is stable since 4.2.0.
if (Context.isServiceNotFoundError === undefined) {
  throw new Error(
    `raftcache needs Effect 4.2 or later, but this application has ${installed()}. ` +
      "Upgrade Effect, or import raftcache/promise, which works beside every version. " +
      "You can also keep the client of raftcache 0.12.0, which works with new nodes."
  )
}
