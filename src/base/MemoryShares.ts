/**
 * How a node divides its JavaScript heap and the memory of its machine or container
 * (docs/adr/0041-shares-of-memory.md). Nodes may differ in their shares, so a share never decides
 * what an entry of the log does.
 */

const MIB = 1024 * 1024

/** A process is expected to need `KEYS_FACTOR` times its keys, and `RESERVED_BYTES`. */
export const KEYS_FACTOR = 1.5
export const RESERVED_BYTES = 350_000_000

/** The keys' part of a machine that is too small for the rule. */
const KEYS_LEAST_FRACTION = 1 / 8

/** A queue always has room for the longest command. */
const QUEUE_LEAST_BYTES = 16 * MIB
const QUEUE_MOST_BYTES = 64 * MIB

const LOG_MOST_BYTES = 16 * MIB
const WINDOWS_MOST_BYTES = 32 * MIB
const SNAPSHOT_BUFFER_MOST_BYTES = 4 * MIB
const MESSAGES_MOST_BYTES = 16 * MIB

export interface Shares extends Sizes {
  /** All keys, as `maxmemory` counts them. */
  readonly keysBytes: number
  /** The tail of the log (raft/LogTail.ts). */
  readonly logBytes: number
  /**
   * Each queue that a write passes: waiting, forwarded, uncommitted, and unsent to a peer. They
   * mostly hold the same writes.
   */
  readonly queueBytes: number
  /** What is in flight to all followers (raft/replication/Window.ts). It fits into one queue. */
  readonly windowsBytes: number
  /** Each of the two buffers of a snapshot that is being written (node/log/WriteBehind.ts). */
  readonly snapshotBufferBytes: number
  /** All connections together, when memory is short (redis/state/ClientMemory.ts). */
  readonly clientsBytes: number
  /** The reply of one entry, beyond the size of the keys (kv/Entry.ts). */
  readonly replyBytes: number
  /** The frozen views of reads whose replies wait (kv/commands/BufferedReply.ts). */
  readonly viewsBytes: number
  /** Each table of tracked keys: that of Redis clients, and that of near caches. */
  readonly trackingBytes: number
  /** The latest published messages. */
  readonly messagesBytes: number
  readonly slowLogBytes: number
}

export interface Sizes {
  readonly heapBytes: number
  readonly machineBytes: number
}

export const of = ({ heapBytes, machineBytes }: Sizes): Shares => {
  const part = (ofMachine: number, ofHeap = Infinity): number =>
    Math.floor(Math.min(ofMachine * machineBytes, ofHeap * heapBytes))
  const byRuleBytes = Math.floor((machineBytes - RESERVED_BYTES) / KEYS_FACTOR)
  return {
    heapBytes,
    machineBytes,
    keysBytes: Math.max(byRuleBytes, part(KEYS_LEAST_FRACTION)),
    logBytes: Math.min(LOG_MOST_BYTES, part(1 / 64)),
    queueBytes: Math.min(QUEUE_MOST_BYTES, Math.max(QUEUE_LEAST_BYTES, part(1 / 16))),
    windowsBytes: Math.min(WINDOWS_MOST_BYTES, part(1 / 64, 1 / 16)),
    snapshotBufferBytes: Math.min(SNAPSHOT_BUFFER_MOST_BYTES, Math.ceil(machineBytes / 256)),
    clientsBytes: part(1 / 8, 1 / 4),
    replyBytes: part(1 / 8, 1),
    viewsBytes: part(1 / 8, 1 / 3),
    trackingBytes: part(1 / 32, 1 / 8),
    messagesBytes: Math.min(MESSAGES_MOST_BYTES, part(1 / 64, 1 / 16)),
    slowLogBytes: part(1 / 128, 1 / 32)
  }
}

/** The shares of a node that does not know its memory, such as a simulated one. */
export const ample: Shares = of({ heapBytes: Infinity, machineBytes: Infinity })
