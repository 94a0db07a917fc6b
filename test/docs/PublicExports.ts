/** The exports of a module, read from its source. */
import { readFileSync } from "node:fs"
import { join } from "node:path"

const SOURCE = join(import.meta.dirname, "../../src")

const DECLARATION = /export (?:declare )?(?:const|function|class|interface|type) (\w+)/g
const LIST = /export (?:type )?\{([^}]*)\} from/g
const EVERYTHING = /export (?:type )?\* (?:as (\w+) )?from "(\.[^"]+)\.ts"/g

/** `module` is a path in `src`. A namespace, such as `Keys`, is one name. */
export const exportsOf = (module: string): ReadonlyArray<string> => {
  const text = readFileSync(join(SOURCE, `${module}.ts`), "utf8")
  const declared = Array.from(text.matchAll(DECLARATION), ([, name]) => name!)
  const listed = Array.from(
    text.matchAll(LIST),
    ([, names]) => names!.match(/\w+(?=\s*(?:,|$))/g) ?? []
  )
  const all = Array.from(
    text.matchAll(EVERYTHING),
    ([, namespace, path]) => namespace ?? exportsOf(join(module, "..", path!))
  )
  return [...new Set([...declared, ...listed.flat(), ...all.flat()])]
}
