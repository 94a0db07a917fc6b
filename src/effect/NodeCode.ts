/** Loads the code of a node at its first use, so that a process with only a client never does. */
import { Effect, Layer } from "effect"
import type * as Code from "./embedded/index.ts"

const NOT_LOADED = "raftcache cannot load the code of a node. If the package was updated while " +
  "this process ran, restart the process. Otherwise check that all of dist/bundle is deployed"

let code: typeof Code | undefined

export const load = async (): Promise<typeof Code> =>
  code ??= await import("./embedded/index.ts").catch((cause: unknown) => {
    throw new Error(NOT_LOADED, { cause })
  })

export const layer = <A, E, R>(
  make: (code: typeof Code) => Layer.Layer<A, E, R>
): Layer.Layer<A, E, R> =>
  Layer.suspend(() =>
    code === undefined ? Layer.unwrap(Effect.map(Effect.promise(load), make)) : make(code)
  )
