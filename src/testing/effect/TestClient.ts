/**
 * A machine of a test that has no node. Its programs get `RaftCache` from a client, as with
 * `RaftCache.layerClient`.
 */
import { Clock, Effect, Layer, Logger, Schedule } from "effect"
import * as ClientService from "../../cache/ClientService.js"
import { ClientNetwork } from "../../service/ClientNetwork.js"
import { ClientHost } from "../../sim/clients/ClientHost.js"
import type { SimClientNetwork } from "../../sim/clients/SimClientNetwork.js"
import { NO_NODE } from "../../sim/engine/Timeline.js"
import type { World } from "../../sim/engine/World.js"
import { SETTINGS } from "../Replicas.js"
import { EXACT_CLOCK } from "../TestScenario.js"
import type { Programs, Setting } from "./Programs.js"

/** A process that could not connect tries again, as if a supervisor restarted it. */
const RECONNECTING = Schedule.spaced("1 second")

/** The first process starts with the simulation. */
export const make = (
  world: World,
  links: SimClientNetwork,
  number: number,
  programsOf: (setting: Setting) => Programs
): Programs => {
  const { clocks, nodes } = world.scenario
  const host: ClientHost = new ClientHost(number, world, clocks[number % nodes] ?? EXACT_CLOCK, {
    started: () => programs.processStarted(),
    ended: () => {
      links.clientEnded(host)
      programs.processEnded()
    }
  })
  const logger = Logger.make(({ message }) =>
    world.record({ _tag: "Log", node: host.id, text: String(message) })
  )
  const provide = () =>
    Layer.build(Layer.retry(ClientService.layer(SETTINGS), RECONNECTING)).pipe(
      Effect.orDie,
      Effect.provide(Logger.replace(Logger.defaultLogger, logger)),
      Effect.provideService(ClientNetwork, links.of(host)),
      // The client's own timers never end, and must not hide that a test is stuck.
      Effect.provideService(Clock.Clock, host.clock.service)
    )
  const programs = programsOf({ host, provide, hasTimers: () => false })
  world.timeline.at(0, NO_NODE, "start", () => host.start())
  return programs
}
