/**
 * Lets the simulated cluster of a test replicate an application's own state machine instead of the
 * cache. With each command, the rules for state machines are checked (MachineApplication.ts).
 */
import { Context, Effect } from "effect"
import * as MachineService from "../machine/MachineService.js"
import type { Replica } from "../machine/Replica.js"
import type { StateMachine } from "../machine/StateMachine.js"
import type { Machine } from "../sim/Application.js"
import * as MachineApplication from "./MachineApplication.js"
import type { Replicas } from "./Replicas.js"
import { SETTINGS } from "./Replicas.js"

export const make = <Name extends string, State, Command, Answer>(
  { definition, name }: StateMachine<Name, State, Command, Answer>
): Replicas => {
  const replicas = new WeakMap<Machine, Replica<State, Command, Answer>>()
  const machine = (): Machine => {
    const machine = MachineApplication.makeChecked(definition)
    replicas.set(machine, machine.replica)
    return machine
  }
  return {
    machine: name,
    application: { ...MachineApplication.make(definition, { invariants: {} }), machine },
    provide: (node, machine, { reads } = SETTINGS) =>
      Effect.map(
        MachineService.make(name, node, replicas.get(machine)!, reads),
        (service) => Context.make(MachineService.tagOf<Name, State, Command, Answer>(name), service)
      ),
    isAwake: () => false
  }
}
