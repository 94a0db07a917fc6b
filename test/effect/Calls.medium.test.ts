import { Clock, Effect, Layer } from "effect"
import { it } from "vitest"
import { RaftCache } from "../../src/index.ts"
import * as Calls from "../entrypoints/Calls.ts"
import { connects, serve } from "../entrypoints/Connected.ts"
import { withEntryPoint } from "./EntryPoint.ts"

const layerClient = Layer.unwrap(Clock.clockWith((clock) =>
  Effect.map(
    Effect.promise(() => serve(() => clock.currentTimeMillisUnsafe())),
    (at) => Layer.orDie(RaftCache.layerClient({ at }))
  )
))

it("the entry point for Effect 4 returns what all entry points return", () =>
  withEntryPoint(Calls.check, connects() ? layerClient : RaftCache.layerMemory))
