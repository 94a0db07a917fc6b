/** Tells whether a build is current. Times of files cannot: Git and copies change them. */
import { createHash } from "node:crypto"
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs"
import { join } from "node:path"

const FOLDERS = ["src", "scripts"]

/** The last one lists the packages that are installed. */
const FILES = ["package.json", "tsconfig.json", "node_modules/.package-lock.json"]

/** A hash of all that the build reads in the project at `root`. */
export const fingerprintOf = (root) => {
  const inFolders = FOLDERS.flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true }).map((name) => join(folder, name))
  )
  const hash = createHash("sha256")
  for (const name of [...inFolders.sort(), ...FILES]) {
    const path = join(root, name)
    if (existsSync(path) && statSync(path).isFile()) hash.update(name).update(readFileSync(path))
  }
  return hash.digest("hex")
}
