import { Clock, Effect, Layer } from "effect"
import { it } from "vitest"
import { RaftCache } from "../../src/index.ts"
import * as Calls from "../entrances/Calls.ts"
import { connects, serve } from "../entrances/Connected.ts"
import { withEntrance } from "./Entrance.ts"

const layerClient = Layer.unwrap(Clock.clockWith((clock) =>
  Effect.map(
    Effect.promise(() => serve(() => clock.currentTimeMillisUnsafe())),
    (at) => Layer.orDie(RaftCache.layerClient({ at }))
  )
))

it("the entrance for Effect 4 returns what all entrances return", () =>
  withEntrance(Calls.check, connects() ? layerClient : RaftCache.layerMemory))
