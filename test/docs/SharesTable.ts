/** The table of shares in docs/limits.md. */
import * as MemoryShares from "../../src/base/MemoryShares.js"
import { row } from "./LimitsTable.js"

const MIB = 1024 * 1024

/** The machine and its heap, in MiB. */
const SIZES = [[256, 128], [512, 256], [1024, 512], [4096, 2048], [16_384, 4096]] as const

type Share = Exclude<keyof MemoryShares.Shares, keyof MemoryShares.Sizes>

const holders: Readonly<Record<Share, readonly [string, string]>> = {
  keysBytes: ["keys", "keys are evicted, or writes are refused with `-OOM`"],
  queueBytes: ["each queue of writes", "writes are refused with `-TRYAGAIN`, or wait"],
  logBytes: ["latest entries of the log", "older ones are read from the disk"],
  windowsBytes: ["bytes on their way to all followers", "the leader waits; each may have 1 MiB"],
  snapshotBufferBytes: ["each of two buffers of a snapshot", "the snapshot waits for the disk"],
  clientsBytes: ["all connections together", "the largest may be closed"],
  replyBytes: ["one reply, beyond the size of the keys", "it is [dropped](#large-replies)"],
  viewsBytes: ["views of long reads that wait", "further ones are refused"],
  trackingBytes: [
    "keys tracked for Redis clients, and as much for near caches",
    "some keys are invalidated"
  ],
  messagesBytes: ["latest messages", "the oldest are dropped"],
  slowLogBytes: ["slow log", "the older half is dropped"]
}

const columns = SIZES.map(([machine, heap]) =>
  MemoryShares.of({ machineBytes: machine * MIB, heapBytes: heap * MIB })
)

export const shares = (): string =>
  [
    row("machine / heap", ...SIZES.map((sizes) => sizes.join(" / ")), "above the share"),
    row("---", ...SIZES.map(() => "--:"), "---"),
    ...Object.entries(holders).map(([name, [what, above]]) =>
      row(
        what,
        ...columns.map((each) => `${Math.floor(each[name as keyof typeof each] / MIB)}`),
        above
      )
    )
  ].join("\n")
