/**
 * The service of a state machine on a simulated node of another copy of this package
 * (cache/Simulated.ts). The node runs the definition that the test was given.
 */
import { Effect, Layer } from "effect"
import type * as NodeOptions from "../live/NodeOptions.js"
import type { Node } from "../node/Node.js"
import type { Rules } from "./Definition.js"
import * as MachineService from "./MachineService.js"
import { Replica } from "./Replica.js"
import type { Replicated } from "./Replicated.js"
import { tagOf } from "./Replicated.js"

export interface Parts<State, Command, Answer> {
  readonly node: Node["Service"]
  readonly replica: Replica<State, Command, Answer>
}

export const layer =
  <State, Command, Answer>(machine: Rules<State, Command, Answer>) =>
  (
    { node, replica }: Parts<State, Command, Answer>,
    { reads }: NodeOptions.Valid
  ): Layer.Layer<Replicated<string>> =>
    Layer.effect(
      tagOf<string, State, Command, Answer>(machine.name),
      // Only this copy's schema knows the classes of this copy's commands.
      MachineService.make({ ...node, stopped: Effect.never }, replica, reads, new Replica(machine))
    )
