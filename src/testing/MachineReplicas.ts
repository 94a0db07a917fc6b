/**
 * Lets the simulated cluster of a test replicate an application's own state machine instead of the
 * cache. With each command, the rules for state machines are checked (MachineApplication.ts).
 */
import { Context, Effect } from "effect"
import type { Rules } from "../machine/Definition.ts"
import * as MachineService from "../machine/MachineService.ts"
import type { Replica } from "../machine/Replica.ts"
import { tagOf } from "../machine/Replicated.ts"
import type { Machine } from "../sim/Application.ts"
import * as MachineApplication from "./MachineApplication.ts"
import type { Replicas } from "./Replicas.ts"
import { SETTINGS } from "./Replicas.ts"

/** Has the `Dependencies` of machine/BorrowedMachine.ts, for another copy of this package. */
export class Lendable extends Context.Service<Lendable, object>()("raftcache/Lendable") {}

export const make = <State, Command, Answer>(
  definition: Rules<State, Command, Answer>
): Replicas => {
  const { name } = definition
  const replicas = new WeakMap<Machine, Replica<State, Command, Answer>>()
  const machine = (): Machine => {
    const machine = MachineApplication.makeChecked(definition)
    replicas.set(machine, machine.replica)
    return machine
  }
  return {
    machine: name,
    application: { ...MachineApplication.make(definition, { invariants: {} }), machine },
    provide: (node, machine, { reads } = SETTINGS) => {
      const replica = replicas.get(machine)!
      return Effect.map(
        MachineService.make(node, replica, reads),
        (service) =>
          Context.make(tagOf<string, State, Command, Answer>(name), service).pipe(
            Context.add(Lendable, { node, replica })
          )
      )
    },
    isAwake: () => false
  }
}
