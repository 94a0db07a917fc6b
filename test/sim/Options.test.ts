import { expect, it } from "vitest"
import * as Check from "../../src/sim/Check.ts"
import * as Simulation from "../../src/sim/Simulation.ts"

it("the simulator refuses an unknown option, and names the nearest", () => {
  expect(() => Simulation.simulate({ sead: 7 } as never)).toThrow(/no option sead.*"seed"/)
  expect(() => Check.check({ seeds: 1, node: 5 } as never)).toThrow(/no option node.*"nodes"/)
})
