/** Translates error codes of the operating system into the errors of this program. */
import { Predicate } from "effect"
import { statfsSync } from "node:fs"
import { dirname } from "node:path"
import { DiskError } from "../service/Disk.ts"

/** The code of an error of LostFile.ts. The system has none for it. */
export const REPLACED = "ERR_REPLACED"

export const codeOf = (cause: unknown): string | undefined =>
  Predicate.hasProperty(cause, "code") && typeof cause.code === "string" ? cause.code : undefined

export const toDisk = (
  operation: DiskError["operation"],
  file: string,
  cause: unknown
): DiskError => {
  const code = codeOf(cause)
  // Only a call that names a path can create a file. A lock is a socket in the folder `file`.
  const { address, path = address && file } = Object(cause)
  const reason = code === "ENOSPC" && path && lacksInodes(path) ? "NoInodes" : reasonOf(code)
  return new DiskError({ operation, file, reason, cause })
}

/** `path` need not exist. A file system without a fixed number of inodes reports 0 of 0. */
const lacksInodes = (path: string): boolean => {
  try {
    const { ffree, files } = statfsSync(path)
    return files > 0 && ffree === 0
  } catch {
    return path !== dirname(path) && lacksInodes(dirname(path))
  }
}

const reasonOf = (code: string | undefined): DiskError["reason"] => {
  switch (code) {
    case "ENOENT":
      return "NotFound"
    case REPLACED:
      return "Replaced"
    case "ENOTDIR":
    case "EEXIST":
      return "NotFolder"
    case "EMFILE":
    case "ENFILE":
      return "TooManyFiles"
    case "ENOSPC":
    case "EDQUOT":
      return "NoSpace"
    case "EROFS":
    case "EACCES":
    case "EPERM":
      return "ReadOnly"
    default:
      return "Failed"
  }
}
