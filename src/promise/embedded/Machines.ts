/** Opens a state machine of an application without Effect (machine/). */
import { Layer, Struct } from "effect"
import * as MachineLayers from "../../machine/MachineLayers.ts"
import * as Opening from "../Opening.ts"
import type { MemoryOptions, Waiting } from "../OpenOptions.ts"
import type { MachineDefinition, MachineOptions, OpenMachine } from "../PromiseMachine.ts"
import { machineOf, start } from "./MachineCalls.ts"
import * as NodeLayers from "./NodeLayers.ts"

export const openMachine = async <State, Command, Answer, Part>(
  definition: MachineDefinition<State, Command, Answer, Part>,
  options: MachineOptions,
  waiting?: Waiting
): Promise<OpenMachine<State, Command, Answer>> => {
  const signal = Opening.signalOf(waiting)
  const machine = machineOf(definition)
  const { options: checked, peers } = NodeLayers.validate(options, "openMachine")
  const { log, wait, ...all } = checked
  const own = Struct.omit(all, ["maxMemoryBytes", "maxMemoryPolicy", "scriptTimeLimit"])
  const layer = Layer.provideMerge(
    MachineLayers.layer(machine, { ...own, peers }),
    Opening.logTo(log)
  )
  const opened = await start(machine, layer, signal)
  if (wait === false) return opened
  return Opening.whenReady(opened, () => opened.read(() => {}, { reads: "linearizable", signal }))
}

export const openMemoryMachine = async <State, Command, Answer, Part>(
  definition: MachineDefinition<State, Command, Answer, Part>,
  options: MemoryOptions = {}
): Promise<OpenMachine<State, Command, Answer>> => {
  const machine = machineOf(definition)
  const layer = MachineLayers.layerMemory(machine)
  return start(machine, NodeLayers.memoryLayer(options, "openMemoryMachine", layer))
}
