/**
 * Imports each module of Effect by its own path. esbuild keeps all of a module that is reached
 * through `export * as`, as in the index of `effect`, and makes each call of it pass a getter.
 */
import { readFileSync } from "node:fs"

const importOf = (item) => {
  const [name, local = name] = item.trim().split(" as ")
  return /^[a-z]/.test(name)
    ? `import { ${name} as ${local} } from "effect/Function";`
    : `import * as ${local} from "effect/${name}";`
}

export const effectModules = {
  name: "effect-modules",
  setup: ({ initialOptions: { absWorkingDir }, onLoad }) =>
    onLoad(
      { filter: /\.js$/, namespace: "file" },
      ({ path }) =>
        !path.startsWith(absWorkingDir) ? undefined : {
          contents: readFileSync(path, "utf8").replace(
            /^import \{([^}]*)\} from "effect";/gm,
            (_, items) => items.split(",").filter((item) => item.trim()).map(importOf).join("")
          )
        }
    )
}
