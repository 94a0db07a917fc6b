/**
 * Processes one event of a simulation. Runs the next event that is due and all fibers that it
 * wakes, and then checks the nodes that the event may have changed (sim/oracles).
 */
import type { Application } from "../Application.ts"
import { NO_NODE } from "../engine/Timeline.ts"
import type { World } from "../engine/World.ts"
import { nodeId } from "../faults/Scenario.ts"
import type { Oracles } from "../oracles/Oracles.ts"
import type { Host } from "./Host.ts"

/** Maximum number of events in a run. A run that reaches it is reported as a livelock. */
export const EVENTS_LIMIT = 20_000_000

/** Processes the next event. Returns false if there is none. */
export const run = (world: World, hosts: ReadonlyArray<Host>, oracles: Oracles): boolean => {
  const timer = world.timeline.next()
  if (timer === undefined) return false
  const { recorder } = world
  recorder.begin(world.nowMicros, timer.owner)
  if (timer.owner !== NO_NODE && timer.why !== "message") {
    world.record({ _tag: "Ran", node: nodeId(timer.owner), why: timer.why })
  }
  const isAtRest = world.tasks.run(timer.run)
  if (!isAtRest) world.violate("livelock", `fibers run without end after "${timer.why}"`)
  if (timer.owner !== NO_NODE) oracles.observe(timer.owner)
  else for (const { number } of hosts) oracles.observe(number)
  recorder.end()
  if (recorder.events >= EVENTS_LIMIT) {
    world.violate("livelock", `the run has not ended after ${EVENTS_LIMIT} events`)
  }
  return true
}

/** Checks the application's own invariants on the replicas of all running nodes. */
export const checkInvariants = (
  world: World,
  hosts: ReadonlyArray<Host>,
  { invariants = [] }: Application
): void => {
  if (invariants.length === 0) return
  const machines = new Map(
    hosts.flatMap(({ id, replica }) => replica === undefined ? [] : [[id, replica.machine]])
  )
  for (const { check, name } of invariants) {
    const wrong = check(machines)
    if (wrong !== undefined) world.violate(name, wrong)
  }
}
