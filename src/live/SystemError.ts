/** Translates error codes of the operating system into the errors of this program. */
import { Predicate } from "effect"
import { DiskError } from "../service/Disk.js"

export const codeOf = (cause: unknown): string | undefined =>
  Predicate.hasProperty(cause, "code") && typeof cause.code === "string" ? cause.code : undefined

export const toDisk = (
  operation: DiskError["operation"],
  file: string,
  cause: unknown
): DiskError => new DiskError({ operation, file, reason: reasonOf(codeOf(cause)), cause })

const reasonOf = (code: string | undefined): DiskError["reason"] => {
  switch (code) {
    case "ENOENT":
      return "NotFound"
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
