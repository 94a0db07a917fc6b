/**
 * Client sessions, which apply each command exactly once and in order even if it is sent several
 * times (thesis 6.3). The clients are the nodes, not the Redis clients. A client numbers its
 * commands 1, 2, 3 and so on within an epoch, and resends a command under the same number until it
 * knows that the command was applied. Each start of a node begins a new epoch.
 *
 * The session table is part of the replicated state. It accepts each number once and in sequence.
 * It is modified in place, as the store is, because no code reads an earlier version of it.
 */
import * as FixedIntegers from "./bytes/FixedIntegers.ts"
import * as Latin1 from "./bytes/Latin1.ts"

/**
 * Identifies a command by its client, the client's epoch, and the command's sequence number in that
 * epoch. The first sequence number is 1.
 */
export interface Position {
  /** The client's id: 16 hex digits. */
  readonly client: string
  /** A positive safe integer. A greater epoch starts a new sequence and ends all smaller epochs. */
  readonly epoch: number
  readonly sequence: number
}

/**
 * What `admit` decides about a command:
 *
 * - `Apply`: the command is next in sequence, and now counts as applied.
 * - `Duplicate`: the command was already applied.
 * - `Gap`: an earlier command of the client is missing. This command must not be applied; the
 *   client resends its commands from the missing one on.
 * - `Stale`: the client has begun a newer epoch, so nobody waits for the reply.
 */
export type Verdict = "Apply" | "Duplicate" | "Gap" | "Stale"

interface Row {
  epoch: number
  /** The last applied sequence number of the epoch, 0 before the first. */
  last: number
}

/** One row for each client that ever sent a command. Only `admit` and `withdraw` write to it. */
export interface Table {
  readonly rows: ReadonlyMap<string, Readonly<Row>>
}

export const make = (): Table => ({ rows: new Map() })

/**
 * Decides whether to apply a command. Must be called for every command, in log order. The command
 * may be applied only if the result is `Apply`.
 */
export const admit = (self: Table, { client, epoch, sequence }: Position): Verdict => {
  const rows = self.rows as Map<string, Row>
  let row = rows.get(client)
  if (row === undefined) {
    row = { epoch, last: 0 }
    rows.set(client, row)
  } else if (epoch > row.epoch) {
    row.epoch = epoch
    row.last = 0
  } else if (epoch < row.epoch) {
    return "Stale"
  }
  if (sequence <= row.last) return "Duplicate"
  if (sequence > row.last + 1) return "Gap"
  row.last = sequence
  return "Apply"
}

/**
 * Undoes `admit` for a command and for the client's later commands in the same epoch. The leader
 * checks each command with `admit` before it appends the command to the log, and calls this
 * function if the command was not appended (node/requests/OwnProposals.ts).
 */
export const withdraw = (self: Table, { client, epoch, sequence }: Position): void => {
  const row = (self.rows as Map<string, Row>).get(client)
  if (row?.epoch === epoch) row.last = Math.min(row.last, sequence - 1)
}

export const copy = ({ rows }: Table): Table => ({
  rows: new Map(Array.from(rows, ([client, row]) => [client, { ...row }]))
})

/**
 * Size of a row in a snapshot: 16 bytes for the client, 8 for the epoch, 8 for the last sequence
 * number.
 */
const CLIENT_BYTES = 16
const ROW_BYTES = CLIENT_BYTES + 2 * FixedIntegers.INTEGER_BYTES

export const encode = ({ rows }: Table): Uint8Array => {
  const bytes = new Uint8Array(rows.size * ROW_BYTES)
  let at = 0
  for (const [client, { epoch, last }] of rows) {
    Latin1.write(client, bytes, at)
    FixedIntegers.writeInteger(epoch, bytes, at + CLIENT_BYTES)
    FixedIntegers.writeInteger(last, bytes, at + CLIENT_BYTES + FixedIntegers.INTEGER_BYTES)
    at += ROW_BYTES
  }
  return bytes
}

export const decode = (bytes: Uint8Array): Table => {
  const rows = new Map<string, Row>()
  for (let at = 0; at < bytes.length; at += ROW_BYTES) {
    const client = Latin1.decode(bytes, at, at + CLIENT_BYTES)
    const epoch = FixedIntegers.readInteger(bytes, at + CLIENT_BYTES)
    const last = FixedIntegers.readInteger(bytes, at + CLIENT_BYTES + FixedIntegers.INTEGER_BYTES)
    rows.set(client, { epoch, last })
  }
  return { rows }
}

/** The first client that ever sent a command; "" if there is none. */
export const firstClient = ({ rows }: Table): string => rows.keys().next().value ?? ""

/** The last applied sequence number in this epoch of the client; 0 if there is none. */
export const lastOf = ({ rows }: Table, client: string, epoch: number): number => {
  const row = rows.get(client)
  return row?.epoch === epoch ? row.last : 0
}
