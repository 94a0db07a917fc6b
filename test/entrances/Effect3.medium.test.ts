import { it } from "@effect/vitest"
import * as Calls from "./Calls.js"
import { layerCache } from "./Connected.js"
import { withEntrance } from "./Effect3Entrance.js"

it("the entrance for Effect 3 returns what all entrances return", () =>
  withEntrance(Calls.check, layerCache))
