/** The process and the machine of a node, as its metrics and replies describe them. */
import * as Measurements from "../Measurements.ts"

export interface System
  extends Pick<typeof Measurements, "cpuUsage" | "memoryUsage" | "processBytes" | "systemBytes">
{
  readonly nodeVersion: string
  readonly os: string
  readonly pid: number
}

export const real: System = {
  ...Measurements,
  nodeVersion: process.versions.node,
  os: `${process.platform} ${process.arch}`,
  pid: process.pid
}

const SIMULATED_PROCESS_BYTES = 2 ** 27
const SIMULATED_SYSTEM_BYTES = 2 ** 33

/** Constants, so that a seed gives the same run on every machine. */
export const simulated: System = {
  cpuUsage: () => ({ system: 0, user: 0 }),
  memoryUsage: () => ({
    arrayBuffers: 0,
    external: 0,
    heapUsed: SIMULATED_PROCESS_BYTES,
    rss: SIMULATED_PROCESS_BYTES
  }),
  processBytes: () => SIMULATED_PROCESS_BYTES,
  systemBytes: () => SIMULATED_SYSTEM_BYTES,
  nodeVersion: "0.0.0",
  os: "simulated",
  pid: 1
}
