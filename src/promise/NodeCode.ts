/** Loads the code of a node at its first use, so that a process with only a client never does. */
import type * as Code from "./embedded/index.ts"

const NOT_LOADED = "raftcache cannot load the code of a node. If the package was updated while " +
  "this process ran, restart the process. Otherwise check that all of dist/bundle is deployed"

let code: typeof Code | undefined

export const load = async (): Promise<typeof Code> =>
  code ??= await import("./embedded/index.ts").catch((cause: unknown) => {
    throw new Error(NOT_LOADED, { cause })
  })

/** How deeply options are nested, as in `redis.tls.cert`. */
const OPTIONS_DEPTH = 3

/** Copies arrays and plain objects, also those of another realm. */
const copyOf = (given: unknown, depth: number): unknown => {
  if (depth === 0 || typeof given !== "object" || given === null) return given
  if (Array.isArray(given)) return given.map((item) => copyOf(item, depth - 1))
  const prototype: object | null = Object.getPrototypeOf(given)
  if (prototype !== null && Object.getPrototypeOf(prototype) !== null) return given
  const fields = Object.entries(given).map(([name, value]) => [name, copyOf(value, depth - 1)])
  // The prototype supplies the fields that are not enumerable.
  return Object.setPrototypeOf(Object.fromEntries(fields), given)
}

/**
 * Calls `open` with the options as they are now, because the caller may change them for its next
 * node while the code is loading.
 */
export const use = async <Options, A>(
  given: Options,
  open: (code: typeof Code, options: Options) => Promise<A>
): Promise<A> => {
  if (code !== undefined) return await open(code, given)
  const options = copyOf(given, OPTIONS_DEPTH) as Options
  return await open(await load(), options)
}
