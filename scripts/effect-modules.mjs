/**
 * Imports each module of Effect by its own path. esbuild keeps all of a module that is reached
 * through `export * as`, as in the index of `effect`, and makes each call of it pass a getter.
 */
import { readFileSync } from "node:fs"

const importOf = (item, fromIndex) => {
  const [name, local = name] = item.trim().split(" as ")
  if (fromIndex.has(name)) {
    return `import * as index${local} from "effect"; const ${local} = index${local}.${name};`
  }
  return /^[a-z]/.test(name)
    ? `import { ${name} as ${local} } from "effect/Function";`
    : `import * as ${local} from "effect/${name}";`
}

/** `fromIndex` has the names of the exceptions. */
export const effectModules = (fromIndex = new Set()) => ({
  name: "effect-modules",
  setup: ({ initialOptions: { absWorkingDir }, onLoad }) =>
    onLoad(
      { filter: /\.js$/, namespace: "file" },
      ({ path }) =>
        !path.startsWith(absWorkingDir) ? undefined : {
          contents: readFileSync(path, "utf8").replace(
            /^import \{([^}]*)\} from "effect";/gm,
            (_, items) =>
              items.split(",").filter((item) => item.trim()).map((item) =>
                importOf(item, fromIndex)
              ).join("")
          )
        }
    )
})
