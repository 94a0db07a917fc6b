/**
 * The path of a data folder that is created if it is missing. A misread path would make a node
 * start empty beside its data, so a doubtful name is never created.
 */
import { existsSync } from "node:fs"
import * as Path from "node:path"
import * as DataFolder from "../../node/log/DataFolder.ts"
import * as Flag from "./Flag.ts"
import type { Kind } from "./OptionCheck.ts"
import * as Kinds from "./OptionKinds.ts"
import * as TypedText from "./TypedText.ts"

/** The folders that have to be created, each as a path within the last parent that exists. */
const missingIn = (path: string): ReadonlyArray<string> => {
  if (existsSync(path) || Path.dirname(path) === path) return []
  const parents = missingIn(Path.dirname(path))
  return [...parents, Path.join(parents.at(-1) ?? "", Path.basename(path))]
}

const hasData = (path: string): boolean => existsSync(Path.join(path, DataFolder.FILE))

const problemOf = (path: string): string | undefined => {
  const [shown, meant] = [JSON.stringify(path), TypedText.clean(path)]
  // A start script may have created the misread folder.
  if (hasData(meant) && !hasData(path)) {
    return `${shown} has no data, but ${meant} has. Remove the quotes, spaces or comment`
  }
  const doubt = missingIn(path).map(TypedText.doubtAboutName).findLast((each) => each !== undefined)
  return doubt && `${shown} does not exist, and is not created, because a name in it ${doubt}. ` +
      "Correct the path. If it is meant as it stands, create the folder first"
}

export const syntax: Flag.Syntax<string> = Flag.verbatim("FOLDER", problemOf)

export const kind: Kind<string> = { ...Kinds.without(Kinds.place, problemOf), syntax }
