/** Tells the errors of a cache apart. They are made in another bundle, so no class does. */
import type { RaftCacheError } from "../promise/RaftCacheError.ts"

const detailsOf = (error: unknown): Partial<RaftCacheError> => Object(error)

/** The request itself is wrong, too long or forbidden. */
export const isInvalid = (error: unknown): boolean => detailsOf(error).code === "Invalid"

export const isFull = (error: unknown): boolean => detailsOf(error).reason === "OutOfMemory"

/** The cluster has not served the request, and would not have served another one. */
export const isOutage = (error: unknown): boolean => {
  const { code } = detailsOf(error)
  return code === "UnknownOutcome" || (code === "Unavailable" && !isFull(error))
}
