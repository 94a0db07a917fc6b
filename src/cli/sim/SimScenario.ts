/**
 * Describes a scenario in a compact text: the random settings of a seed, and every fault with its
 * time.
 */
import * as FaultText from "../../sim/faults/FaultText.ts"
import type {
  ClockConditions,
  Delay,
  DiskConditions,
  Fault,
  LeaseUser,
  NetworkConditions,
  Operation,
  Scenario,
  Schedule
} from "../../sim/faults/Scenario.ts"
import { nodeId } from "../../sim/faults/Scenario.ts"
import * as TimeoutText from "../../sim/faults/TimeoutText.ts"
import { count, micros, plural } from "./SimText.ts"

/** Formats a delay: its minimum, and the average of the random delay on top of it. */
const delay = ({ leastMicros, meanMicros }: Delay): string =>
  `${micros(leastMicros)}+${micros(meanMicros)}`

const share = (perMille: number): string => `${perMille / 10}%`

const signed = (value: number): string => value < 0 ? String(value) : `+${value}`

const list = (parts: ReadonlyArray<string | undefined>): string =>
  parts.filter((part) => part !== undefined).join(", ")

const schedule = (self: Schedule): string => {
  switch (self._tag) {
    case "Fifo":
      return "first come, first served"
    case "Random":
      return "in random order"
    case "Pct":
      return `scheduled by random priorities, changed ${self.depth - 1} times in ${
        count(self.steps)
      } steps`
  }
}

const network = (self: NetworkConditions): string =>
  list([
    `delay ${delay(self.delay)}`,
    self.bytesPerSecond === undefined ? undefined : `${self.bytesPerSecond} bytes a second`,
    self.dropPerMille === 0 ? undefined : `${share(self.dropPerMille)} lost`,
    self.duplicatePerMille === 0 ? undefined : `${share(self.duplicatePerMille)} duplicated`,
    self.reorderPerMille === 0
      ? undefined
      : `${share(self.reorderPerMille)} held back ${delay(self.heldBack)}`,
    self.isUnordered ? "unordered" : undefined,
    self.tellsUnreachable ? "reports unreachable nodes" : undefined,
    self.tellsUnreachable && self.refusal !== undefined ? "reports refusals" : undefined
  ])

const disk = (self: DiskConditions): string =>
  list([
    `write ${delay(self.write)}`,
    `sync ${delay(self.sync)}`,
    self.bytesPerSecond === undefined ? undefined : `${self.bytesPerSecond} bytes a second`,
    self.stallPerMille === 0
      ? undefined
      : `${share(self.stallPerMille)} of syncs stall ${delay(self.stall)}`,
    `a power cut keeps ${SURVIVAL[self.survival]}`
  ])

/** Each text completes the sentence "a power cut keeps ...". */
const SURVIVAL: Readonly<Record<DiskConditions["survival"], string>> = {
  none: "no unsynced data",
  prefix: "a prefix of the unsynced data",
  sectors: "random sectors of the unsynced data"
}

const clock = ({ driftPartsPerMillion, skewMillis }: ClockConditions, node: number): string =>
  `${nodeId(node)} ${signed(skewMillis)} ms ${signed(driftPartsPerMillion)} ppm`

const fault = ({ atMicros, forMicros, trouble }: Fault): string =>
  `    ${micros(atMicros).padStart(12)}  for ${micros(forMicros).padEnd(12)}  ` +
  FaultText.describe(trouble)

const operations = (all: ReadonlyArray<Operation>): string => {
  const clients = new Set(all.map(({ client }) => client)).size
  const reads = all.filter(({ request }) => request.kind === "read").length
  const patient = all.filter(({ patienceMicros }) => patienceMicros === undefined).length
  return `${count(all.length)} by ${plural(clients, "client")} (${plural(reads, "read")}, ` +
    `${count(patient)} without a time limit), the last at ${micros(all.at(-1)?.atMicros ?? 0)}`
}

const leaseUsers = (all: ReadonlyArray<LeaseUser>): string =>
  all.length === 0
    ? "none"
    : all.map(({ name, node, ttlMillis, work }) =>
      `${nodeId(node)} ${work} ${name} (${ttlMillis} ms)`
    ).join(", ")

/** Describes a scenario in several lines, without a line break at the end. */
export const describe = (self: Scenario): string => {
  const limits = Object.entries({ ...self.limits, ...self.bounds, ...self.batches })
    .map(([name, value]) => `${name} ${count(value)}`)
  return [
    `seed ${self.seed}${self.application === undefined ? "" : ` of ${self.application}`}: ` +
    plural(self.nodes, "node") +
    (self.spares === 0 ? "" : `; the last ${self.spares} are not members at first`),
    `  fibers     ${schedule(self.schedule)}`,
    `  time       in steps of ${micros(self.granularityMicros)}, ` +
    `events within ${micros(self.windowMicros)} may swap; faults end at ` +
    micros(self.safetyMicros),
    `  timeouts   election ${TimeoutText.describe(self)}, ` +
    `heartbeat ${self.heartbeatMillis} ms, request ${self.requestTimeoutMillis} ms`,
    `  limits     ${limits.join(", ")}, segmentBytes ${count(self.segmentLimitBytes)}`,
    `  network    ${network(self.network)}`,
    `  disk       ${disk(self.disk)}`,
    `  clocks     ${self.clocks.map(clock).join(", ")}`,
    ...self.applyMicros === undefined
      ? []
      : [`  applying   by node, an entry takes ${self.applyMicros.map(micros).join(", ")}`],
    `  requests   ${operations(self.operations)}`,
    `  leases     ${leaseUsers(self.leaseUsers ?? [])}`,
    ...self.queueUsers === undefined
      ? []
      : [`  queues     ${plural(self.queueUsers, "program")} on each node`],
    ...self.redisClients === undefined
      ? []
      : [`  redis      ${plural(self.redisClients, "client")}`],
    ...self.loadUsers ? [`  cached     ${plural(self.loadUsers, "program")} in a process`] : [],
    ...self.clientProcesses === undefined
      ? []
      : [`  clients    ${plural(self.clientProcesses, "machine")} without a node`],
    `  faults     ${self.faults.length === 0 ? "none" : count(self.faults.length)}`,
    ...self.faults.map(fault)
  ].join("\n")
}
