/**
 * Makes the entry points for Effect fail with the message of effect-check.mjs beside an old Effect.
 *
 * A runtime resolves all static imports before it evaluates any module, so the check gets its turn
 * only if each of them exists in every version that npm accepts. `npm run test:install` tries that.
 * A top-level `await` would break `require` of the entry points, and a `require` of Effect fails
 * while an `import()` of the same module is in flight.
 */
import { copyFileSync, readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"

/** Effect 3 lacks these modules, so the bundles take them from the index, which all versions have. */
export const NEW_MODULES = new Set([
  "Latch",
  "Pull",
  "References",
  "Result",
  "SchemaIssue",
  "SchemaTransformation",
  "Semaphore",
  "Version"
])

const CHECK = "effect-check.js"

/** Puts the check before all other imports of these bundles in `folder`. */
export const addCheck = (folder, names) => {
  copyFileSync(join(import.meta.dirname, "effect-check.mjs"), join(folder, CHECK))
  for (const file of names.map((name) => join(folder, name))) {
    writeFileSync(file, `import"./${CHECK}";${readFileSync(file, "utf8")}`)
  }
}

/**
 * `effect/cluster` is not in the index. This replaces the entry point `raftcache/cluster` with one
 * that imports it dynamically. So each of its exports must be a function that returns a layer.
 */
export const lateCluster = {
  name: "late-cluster",
  setup: ({ onLoad, onResolve }) => {
    const namespace = "late"
    onResolve(
      { filter: /effect.Cluster\.js$/ },
      ({ kind, path, resolveDir }) =>
        kind === "entry-point" ? { path: join(resolveDir, path), namespace } : undefined
    )
    onLoad({ filter: /./, namespace }, ({ path }) => ({
      resolveDir: join(path, ".."),
      contents: [
        `import * as Effect from "effect/Effect"`,
        `import * as Layer from "effect/Layer"`,
        // At once, so that no module is loaded in the middle of a simulation.
        `const loading = import("./Cluster.js")`,
        ...exportsOf(path).map((name) => `export const ${name} = (...all) =>
            Layer.unwrap(Effect.promise(async () => (await loading).${name}(...all)))`)
      ].join("\n")
    }))
  }
}

const exportsOf = (path) =>
  [...readFileSync(path, "utf8").matchAll(/^export \{(.*)\}/gm)]
    .flatMap(([, names]) => names.match(/\w+/g) ?? [])
