/** Gives each caller a value of its own, by decoding it anew. */
import { identity, Result } from "effect"
import type { Contents } from "../../../contract/Envelope.ts"
import type { Definition } from "./Ports.ts"

export type Copy = () => unknown

/** Calls a function of the application. */
export const attempt = <A>(work: () => A): Result.Result<A, unknown> =>
  Result.try({ try: work, catch: identity })

/** Fails if the contents cannot be decoded. The value that has shown this is the first copy. */
export const copyOf = ({ unpack }: Definition, contents: Contents): Result.Result<Copy, unknown> =>
  attempt(() => {
    const spare = [unpack(contents)]
    return () => spare.length > 0 ? spare.pop() : unpack(contents)
  })
