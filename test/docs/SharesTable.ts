/** The table of shares in docs/reference/limits.md. */
import * as MemoryShares from "../../src/base/MemoryShares.ts"
import { row } from "./LimitsTable.ts"

const MIB = 1024 * 1024

/** The machine and its heap, in MiB. */
const SIZES = [[256, 128], [512, 256], [1024, 512], [4096, 2048], [16_384, 4096]] as const

type Share = Exclude<keyof MemoryShares.Shares, keyof MemoryShares.Sizes>

const holders: Readonly<Record<Share, readonly [string, string]>> = {
  keysBytes: ["keys and values", "keys are evicted, or writes are refused with `-OOM`"],
  queueBytes: ["each queue of writes", "writes are refused with `-TRYAGAIN`, or wait"],
  logBytes: [
    "latest entries of the log",
    "older entries are read from the disk. If all [wait for a slow disk](consistency.md#a-slow-or-hung-disk), requests wait"
  ],
  windowsBytes: [
    "data in flight to all followers",
    "the leader waits, but may always have 1 MiB in flight to each follower"
  ],
  snapshotBufferBytes: [
    "each of the two write buffers of a snapshot",
    "the snapshot waits for the disk"
  ],
  clientsBytes: [
    "all connections together",
    "the connections that use the most memory may be closed"
  ],
  replyBytes: [
    "amount by which one reply may exceed the size of all data",
    "the reply is [replaced by an error](#large-replies)"
  ],
  viewsBytes: [
    "[views](#large-replies) held by long reads",
    "further reads that need a view are refused"
  ],
  trackingBytes: [
    "keys tracked for Redis clients. Near caches have a separate share of the same size",
    "some keys are invalidated"
  ],
  messagesBytes: ["recent pub/sub messages", "the oldest messages are dropped"],
  slowLogBytes: ["slow log", "the older half of the entries is dropped"]
}

const columns = SIZES.map(([machine, heap]) =>
  MemoryShares.of({ machineBytes: machine * MIB, heapBytes: heap * MIB })
)

export const shares = (): string =>
  [
    row("machine / heap", ...SIZES.map((sizes) => sizes.join(" / ")), "when the share is exceeded"),
    row("---", ...SIZES.map(() => "--:"), "---"),
    ...Object.entries(holders).map(([name, [what, above]]) =>
      row(
        what,
        ...columns.map((each) => `${Math.floor(each[name as keyof typeof each] / MIB)}`),
        above
      )
    )
  ].join("\n")
