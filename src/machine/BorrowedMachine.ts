/**
 * The service of a state machine on a simulated node of another copy of this package
 * (cache/Simulated.ts). The node runs the definition that the test was given.
 */
import { Effect, Layer } from "effect"
import type * as NodeOptions from "../live/NodeOptions.ts"
import type { Node } from "../node/Node.ts"
import type { Rules } from "./Definition.ts"
import * as MachineService from "./MachineService.ts"
import { Replica } from "./Replica.ts"
import type { Replicated } from "./Replicated.ts"
import { tagOf } from "./Replicated.ts"

export interface Dependencies<State, Command, Answer> {
  readonly node: Node["Service"]
  readonly replica: Replica<State, Command, Answer>
}

export const layer =
  <State, Command, Answer>(machine: Rules<State, Command, Answer>) =>
  (
    { node, replica }: Dependencies<State, Command, Answer>,
    { reads }: NodeOptions.Valid
  ): Layer.Layer<Replicated<string>> =>
    Layer.effect(
      tagOf<string, State, Command, Answer>(machine.name),
      // Only this copy's schema knows the classes of this copy's commands.
      MachineService.make({ ...node, stopped: Effect.never }, replica, reads, new Replica(machine))
    )
