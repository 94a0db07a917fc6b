/** Checks the options of `simulate`. */
import type { Fault } from "../../api/Faults.ts"
import { ALL_FAULTS, FAULTS } from "../../api/Faults.ts"
import * as Quantities from "../../live/options/Quantities.ts"
import type { Rules } from "../../machine/Definition.ts"
import * as MachineReplicas from "../MachineReplicas.ts"
import * as Replicas from "../Replicas.ts"
import * as TestOptions from "../TestOptions.ts"
import type { Options } from "./Api.ts"

export type Machine = Rules<unknown, unknown, unknown>

export interface Settings {
  readonly nodes: number
  readonly faults: ReadonlyArray<Fault>
  readonly twice: boolean
  readonly shrinkRuns: number
  /** The names of the faults that may happen (RandomFaults.ts). Default all. */
  readonly only?: ReadonlyArray<string> | undefined
  readonly port: number
  readonly limitMillis: number
  readonly machine: Machine | undefined
  readonly replicas: Replicas.Replicas
}

const NAMES: ReadonlyArray<keyof Options> = [
  "seeds",
  "seed",
  "nodes",
  "faults",
  "twice",
  "shrinkRuns",
  "port",
  "machine",
  "timeLimit"
]

const PORT = 6379
const PORT_LIMIT = 65_535

export const millisOf = (time: unknown): number => {
  const millis = Quantities.toMillis(time)
  if (millis >= 0) return millis
  throw new RangeError(
    `${String(time)} is not a duration. Pass milliseconds, or a text such as "10s"`
  )
}

const faultsOf = (given: Options["faults"] = false): ReadonlyArray<Fault> => {
  if (typeof given === "boolean") return given ? FAULTS : []
  if (Array.isArray(given) && given.every((kind) => ALL_FAULTS.includes(kind))) return given
  throw new RangeError(
    `faults is ${JSON.stringify(given)}. Pass true, or a list of: ${ALL_FAULTS.join(", ")}`
  )
}

export const of = (options: Options, machine: Machine | undefined): Settings => {
  TestOptions.checkNames("a simulation", options, NAMES)
  const { port = PORT, timeLimit = TestOptions.TIME_LIMIT_MILLIS } = options
  const { shrinkRuns = 0 } = options
  if (!Number.isSafeInteger(shrinkRuns) || shrinkRuns < 0) {
    throw new RangeError(`shrinkRuns is ${shrinkRuns}. Pass a number of runs, such as 30`)
  }
  const nodes = TestOptions.nodesOf(options.nodes)
  if (!Number.isInteger(port) || port < 1 || port + nodes > PORT_LIMIT) {
    throw new RangeError(`the port must be from 1 to ${PORT_LIMIT - nodes}, not ${port}`)
  }

  return {
    nodes,
    faults: faultsOf(options.faults),
    twice: TestOptions.isOn("twice", options.twice),
    shrinkRuns,
    port,
    limitMillis: millisOf(timeLimit),
    machine,
    replicas: machine === undefined ? Replicas.ofCache : MachineReplicas.make(machine)
  }
}
