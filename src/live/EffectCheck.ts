/** An embedded node runs on the Effect of its application, which may be newer than this package. */
import { Effect, Layer, Version } from "effect"
import * as Tasks from "../service/Tasks.ts"
import { VERSION } from "./Version.ts"

const refusal = (): Error =>
  new Error(
    `raftcache ${VERSION} cannot run a node on Effect ${Version.getCurrentVersion()}, because ` +
      "that release continues a fiber without asking its scheduler. Update raftcache, or return " +
      "to the previous release of Effect. Clients and raftcache/promise are not affected"
  )

/** Dies before it builds `node`, unless no fiber can continue inside a turn (service/Tasks.ts). */
export const before = <A, E, R>(node: Layer.Layer<A, E, R>): Layer.Layer<A, E, R> =>
  Layer.suspend(() => Tasks.holdsBackFibers() ? node : Layer.unwrap(Effect.die(refusal())))
