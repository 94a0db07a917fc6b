/** Opens a state machine of an application without Effect (machine/StateMachine.ts). */
import { Struct } from "effect"
import * as StateMachine from "../machine/StateMachine.js"
import { machineOf, start } from "./MachineCalls.js"
import * as Opening from "./Opening.js"
import type { MemoryOptions, Waiting } from "./OpenOptions.js"
import type { MachineDefinition, MachineOptions, OpenMachine } from "./PromiseMachine.js"

/**
 * Starts a node that replicates a state machine of the application, and waits until a majority of
 * the members runs. The nodes of a state machine form a cluster of their own.
 *
 * ```ts
 * const peers = "n1=10.0.0.1:7301,n2=10.0.0.2:7301,n3=10.0.0.3:7301"
 * const counter = await openMachine(Counter, { id: "n1", peers, data: "./data/counter" })
 * const next = await counter.submit({ add: 1 })
 * ```
 */
export const openMachine = async <State, Command, Answer, Part>(
  definition: MachineDefinition<State, Command, Answer, Part>,
  options: MachineOptions,
  { signal }: Waiting = {}
): Promise<OpenMachine<State, Command, Answer>> => {
  const machine = machineOf(definition)
  const layer = Opening.nodeLayer(options, "openMachine", (valid) => {
    const own = Struct.omit(
      valid.options,
      "log",
      "maxMemoryBytes",
      "maxMemoryPolicy",
      "scriptTimeLimit"
    )
    return StateMachine.layer(machine, { ...own, peers: valid.peers })
  })
  const opened = await start(machine, layer, signal)
  return Opening.whenReady(opened, () => opened.read(() => {}, { reads: "linearizable", signal }))
}

/**
 * Opens a single replica without network or disk, for tests.
 *
 * ```ts
 * const counter = await openMemoryMachine(Counter)
 * ```
 */
export const openMemoryMachine = async <State, Command, Answer, Part>(
  definition: MachineDefinition<State, Command, Answer, Part>,
  options: MemoryOptions = {}
): Promise<OpenMachine<State, Command, Answer>> => {
  const machine = machineOf(definition)
  const layer = StateMachine.layerMemory(machine)
  return start(machine, Opening.memoryLayer(options, "openMemoryMachine", layer))
}
